{{- with .Values.networkPolicy }}
{{- if .enabled }}
# Restricts only incoming connections. Shovels and federation links can still connect to any broker.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $.Release.Name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "warren.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "warren.selector" $ | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # Nodes can reach each other on all ports. The cluster port is closed to everyone else, because it gives full control to
    # anyone who knows the cookie.
    - from:
        - podSelector:
            matchLabels: {{- include "warren.selector" $ | nindent 14 }}
    - ports:
        - port: {{ include "warren.amqpPort" $ }}
        - port: {{ include "warren.httpPort" $ }}
        {{- range .extraPorts }}
        - port: {{ . }}
        {{- end }}
      {{- with .clientsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports:
        - port: 15692
      {{- with .metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- else if or .clientsFrom .metricsFrom }}
{{- fail "networkPolicy.clientsFrom and networkPolicy.metricsFrom have no effect without networkPolicy.enabled" }}
{{- end }}
{{- end }}
