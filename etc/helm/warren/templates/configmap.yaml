apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "warren.labels" . | nindent 4 }}
data:
  rabbitmq.conf: |
    {{- include "warren.settings" . | nindent 4 }}
  extra.conf: {{ .Values.extraSettings | quote }}
