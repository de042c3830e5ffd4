apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "warren.labels" . | nindent 4 }}
data:
  {{- include "warren.settingFiles" . | nindent 2 }}
  {{- with .Values.restore.from }}
  restoredFrom: {{ quote . }}
  installation: {{ include "warren.installation" $ | quote }}
  {{- else }}
  # Pods that were created during a restore may still mount this file.
  installation: ""
  {{- end }}
