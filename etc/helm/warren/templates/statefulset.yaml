apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "warren.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # With OrderedReady, the first pod would wait forever for the others, both on the first start and after all pods have crashed.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "warren.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "warren.labels" . | nindent 8 }}
      annotations:
        # Restarts the pods when their settings change.
        checksum/settings: {{ print (include "warren.settings" .) .Values.extraSettings .Values.advancedConfig | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "warren.pod" . | nindent 6 }}
      # The maximum duration of the preStop hook, plus 30 seconds for the node to hand over its queues.
      terminationGracePeriodSeconds: {{ add .Values.catchUpWaitSeconds .Values.stopWaitSeconds 30 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "warren.selector" . | nindent 14 }}
        {{- if .Values.zones.spread }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "warren.selector" . | nindent 14 }}
        {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.restore.from }}
      initContainers:
        - name: restore
          {{- include "warren.container" $ | nindent 10 }}
          command: [sh, -c, 'warren-pod restore "$0" "$(cat /etc/rabbitmq/installation)"', {{ quote . }}]
          resources: {{- toYaml $.Values.resources | nindent 12 }}
      {{- end }}
      containers:
        - name: warren
          {{- include "warren.container" . | nindent 10 }}
          # The default number of shards depends on the host's CPU cores, regardless of the pod's CPU allocation.
          command: [warren-pod, start, --shards, {{ quote .Values.shards }}]
          ports:
            - {name: amqp, containerPort: {{ include "warren.amqpPort" . }}}
            - {name: http, containerPort: {{ include "warren.httpPort" . }}}
            - {name: metrics, containerPort: 15692}
            - {name: cluster, containerPort: 25672}
          # Restarting a node that is waiting for its peers does not help, so these two probes only check that the process
          # responds.
          startupProbe:
            exec: {command: [warrenctl, -q, ping]}
            terminationGracePeriodSeconds: 30
            {{- toYaml .Values.probes.startup | nindent 12 }}
          livenessProbe:
            exec: {command: [warrenctl, -q, ping]}
            terminationGracePeriodSeconds: 30
            {{- toYaml .Values.probes.liveness | nindent 12 }}
          readinessProbe:
            exec: {command: [warren-pod, ready, {{ int .Values.catchUpWaitSeconds | quote }}]}
            {{- toYaml .Values.probes.readiness | nindent 12 }}
          lifecycle:
            preStop:
              exec: {command: [warren-pod, stop, {{ int .Values.stopWaitSeconds | quote }}]}
          resources: {{- toYaml .Values.resources | nindent 12 }}
      volumes:
        - name: settings
          configMap:
            name: {{ .Release.Name }}
            items:
              - {key: rabbitmq.conf, path: rabbitmq.conf}
              - {key: extra.conf, path: conf.d/extra.conf}
              {{- if .Values.advancedConfig }}
              - {key: advanced.config, path: advanced.config}
              {{- end }}
              {{- if .Values.restore.from }}
              - {key: installation, path: installation}
              {{- end }}
        {{- if not .Values.backups.enabled }}
        - {name: backups, emptyDir: {}}
        {{- else if .Values.backups.existingClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote .Values.backups.existingClaim }}}
        {{- end }}
        {{- include "warren.givenVolumes" . | nindent 8 }}
  volumeClaimTemplates:
    {{- include "warren.claim" (list "data" .Values.storage) | nindent 4 }}
    {{- if and .Values.backups.enabled (not .Values.backups.existingClaim) }}
    {{- include "warren.claim" (list "backups" .Values.backups) | nindent 4 }}
    {{- end }}
