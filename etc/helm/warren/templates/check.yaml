{{- if .Values.checkBeforeUpgrade }}
# Before an upgrade, this Job validates the new configuration and Secrets with the new image. If it fails, Helm changes nothing
# else. Without the check, the first upgraded pod would fail to start, and so would every other pod at its next restart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-check
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "warren.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  {{- include "warren.settingFiles" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-check
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "warren.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # The pod never starts if the image or a Secret is missing.
  activeDeadlineSeconds: 240
  template:
    metadata:
      # These labels differ from those of the broker pods, so that the Services and the disruption budget ignore this pod.
      labels:
        app.kubernetes.io/name: warren-check
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
    spec:
      {{- include "warren.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "warren.container" . | nindent 10 }}
          command: [warren-pod, check]
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 256Mi}
      volumes:
        - {name: data, emptyDir: {}}
        - {name: backups, emptyDir: {}}
        - name: settings
          configMap:
            name: {{ .Release.Name }}-check
            items:
              - {key: rabbitmq.conf, path: rabbitmq.conf}
              - {key: extra.conf, path: conf.d/extra.conf}
              {{- if .Values.advancedConfig }}
              - {key: advanced.config, path: advanced.config}
              {{- end }}
        {{- include "warren.givenVolumes" . | nindent 8 }}
{{- end }}
