# Gives each pod the host name that is part of its node name.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "warren.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must reach each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "warren.selector" . | nindent 4 }}
  ports:
    - {name: cluster, port: 25672}
---
# The Service for clients. It omits the metrics port, which does not require authentication.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "warren.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "warren.selector" . | nindent 4 }}
  ports:
    - name: {{ ternary "amqps" "amqp" .Values.tls.clients }}
      port: {{ include "warren.amqpPort" . }}
    - name: {{ ternary "https" "http" .Values.tls.http }}
      port: {{ include "warren.httpPort" . }}
