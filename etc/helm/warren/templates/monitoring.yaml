{{- $labels := merge (include "warren.labels" . | fromYaml) .Values.monitoring.labels }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "warren.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ .Values.monitoring.interval }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ include "warren.job" . | quote }}}
        # The address of a pod changes with each restart, but its name stays.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.monitoring.alerts }}
{{- if not .Values.monitoring.podMonitor }}
{{- fail "monitoring.alerts needs monitoring.podMonitor, which collects the metrics for the rules" }}
{{- end }}
{{- $job := printf "job=%q" (include "warren.job" .) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- toYaml $labels | nindent 4 }}
spec: {{- .Files.Get "alerts.yaml" | replace "job=\"warren\"" $job | fromYaml | toYaml | nindent 2 }}
{{- end }}
