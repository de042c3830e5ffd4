{{- $tlsSecret := include "warren.tlsSecret" . }}
{{- $wait := int .Values.stopWaitSeconds }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "warren.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # With OrderedReady the first pod would wait for the other ones: at the first start, and after a crash of all pods.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "warren.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "warren.labels" . | nindent 8 }}
      annotations:
        # Restarts the pods when their settings change.
        checksum/settings: {{ print (include "warren.settings" .) .Values.extraSettings | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The two waits of preStop, and 30 seconds in which the node hands its queues over.
      terminationGracePeriodSeconds: {{ add $wait $wait 30 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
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
      {{- range $key := list "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      containers:
        - name: warren
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # By default the number of shards follows the cores of the machine, whatever the share of the pod is.
          command: [rabbitmq-server, --shards, {{ quote .Values.shards }}]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: RABBITMQ_NODENAME
              value: rabbit@$(POD_NAME).{{ .Release.Name }}-nodes
            - name: RABBITMQ_ERLANG_COOKIE
              valueFrom: {secretKeyRef: {name: {{ include "warren.authSecret" . | quote }}, key: cookie}}
            {{- if not .Values.definitions.secretName }}
            - name: RABBITMQ_DEFAULT_USER
              value: {{ quote .Values.auth.user }}
            - name: RABBITMQ_DEFAULT_PASS
              valueFrom: {secretKeyRef: {name: {{ include "warren.authSecret" . | quote }}, key: password}}
            {{- end }}
            {{- if .Values.zones.fromPodLabel }}
            - name: POD_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: amqp, containerPort: {{ include "warren.amqpPort" . }}}
            - {name: http, containerPort: {{ include "warren.httpPort" . }}}
            - {name: metrics, containerPort: 15692}
            - {name: cluster, containerPort: 25672}
          # A restart does not help a node that waits for its peers, so these two probes only ask whether the process responds.
          startupProbe:
            exec: {command: [warrenctl, -q, ping]}
            {{- toYaml .Values.probes.startup | nindent 12 }}
          livenessProbe:
            exec: {command: [warrenctl, -q, ping]}
            {{- toYaml .Values.probes.liveness | nindent 12 }}
          # warren-ready, the health check of the image, needs a majority, but succeeds on a drained node.
          readinessProbe:
            exec: {command: [sh, -c, "warren-ready && warrenctl -q check_ready_for_clients"]}
            {{- toYaml .Values.probes.readiness | nindent 12 }}
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - warrenctl -t {{ $wait }} await_online_quorum_plus_one; warrenctl -t {{ $wait }} await_online_synchronized_mirror
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/rabbitmq}
            # This also hides the file of the image that lets the user guest log in from other hosts.
            - {name: settings, mountPath: /etc/rabbitmq, readOnly: true}
            {{- if $tlsSecret }}
            - {name: tls, mountPath: /etc/rabbitmq-tls, readOnly: true}
            {{- end }}
            {{- if .Values.definitions.secretName }}
            - {name: definitions, mountPath: /etc/rabbitmq-definitions, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: settings
          configMap:
            name: {{ .Release.Name }}
            items:
              - {key: rabbitmq.conf, path: rabbitmq.conf}
              - {key: extra.conf, path: conf.d/extra.conf}
        {{- with $tlsSecret }}
        - name: tls
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.definitions.secretName }}
        - name: definitions
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
