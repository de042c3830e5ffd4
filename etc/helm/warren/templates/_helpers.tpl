{{- define "warren.selector" -}}
app.kubernetes.io/name: warren
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "warren.labels" -}}
{{ include "warren.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "warren.authSecret" -}}
{{ .Values.auth.secretName | default .Release.Name }}
{{- end }}

{{- define "warren.amqpPort" -}}
{{ ternary 5671 5672 .Values.tls.clients }}
{{- end }}

{{- define "warren.httpPort" -}}
{{ ternary 15671 15672 .Values.tls.http }}
{{- end }}

{{/* The name of the Secret with the certificate; empty if nothing uses TLS. */}}
{{- define "warren.tlsSecret" -}}
{{- with .Values.tls }}
{{- if or .clients .http .betweenNodes }}
{{- required "tls.secretName must name a Secret with tls.crt and tls.key, because TLS is enabled" .secretName }}
{{- else if .secretName }}
{{- fail "tls.secretName has no effect unless you also set tls.clients, tls.http or tls.betweenNodes" }}
{{- end }}
{{- end }}
{{- end }}

{{/* The `job` label of the metrics, which distinguishes the alerts of different releases. */}}
{{- define "warren.job" -}}
{{ .Release.Namespace }}/{{ .Release.Name }}
{{- end }}

{{/*
The contents of rabbitmq.conf. Changing them restarts all pods. The size hint is capped at 3, which is enough for a queue's
replicas, so that a cluster of three or more nodes can be scaled without a restart.
*/}}
{{- define "warren.settings" -}}
cluster_formation.peer_discovery_backend = k8s
cluster_formation.target_cluster_size_hint = {{ min .Values.replicas 3 }}
distribution.listener.port_range.min = 25672
default_queue_type = {{ .Values.defaultQueueType }}
prometheus.tcp.port = 15692
{{- if .Values.tls.clients }}
listeners.tcp = none
listeners.ssl.default = 5671
ssl_options.certfile = /etc/rabbitmq-tls/tls.crt
ssl_options.keyfile = /etc/rabbitmq-tls/tls.key
{{- end }}
{{- if .Values.tls.http }}
management.tcp.listener = none
management.ssl.port = 15671
management.ssl.certfile = /etc/rabbitmq-tls/tls.crt
management.ssl.keyfile = /etc/rabbitmq-tls/tls.key
{{- else }}
management.tcp.port = 15672
{{- end }}
{{- if .Values.tls.betweenNodes }}
cluster.ssl_options.cacertfile = /etc/rabbitmq-tls/ca.crt
cluster.ssl_options.certfile = /etc/rabbitmq-tls/tls.crt
cluster.ssl_options.keyfile = /etc/rabbitmq-tls/tls.key
{{- end }}
{{- if .Values.definitions.secretName }}
load_definitions = /etc/rabbitmq-definitions/definitions.json
{{- end }}
{{- if .Values.logins.secretName }}
include /etc/rabbitmq-logins/*.conf
{{- end }}
{{- if .Values.zones.fromPodLabel }}
zone = $(POD_ZONE)
{{- end }}
{{- if .Values.backups.enabled }}
backup.directory = /var/backups/warren
backup.interval = {{ int .Values.backups.intervalSeconds }}
backup.keep = {{ int .Values.backups.keep }}
{{- else if .Values.backups.existingClaim }}
{{- fail "backups.existingClaim has no effect without backups.enabled" }}
{{- end }}
{{- end }}

{{/* The files in /etc/rabbitmq, as ConfigMap data. */}}
{{- define "warren.settingFiles" -}}
rabbitmq.conf: |
  {{- include "warren.settings" . | nindent 2 }}
extra.conf: {{ .Values.extraSettings | quote }}
{{- with .Values.advancedConfig }}
advanced.config: {{ quote . }}
{{- end }}
{{- end }}

{{/* An ID that stays the same from `helm install` until `helm uninstall`. The pods restore a backup only once per ID. */}}
{{- define "warren.installation" -}}
{{- if not .Values.backups.enabled }}
{{- fail "restore.from requires backups.enabled, which mounts the backup volume" }}
{{- else if .Release.IsInstall }}
{{- uuidv4 }}
{{- else }}
{{- $present := lookup "v1" "ConfigMap" .Release.Namespace .Release.Name }}
{{- if ne (dig "data" "restoredFrom" "" $present) .Values.restore.from }}
{{- fail "restore.from can be used only in a new installation: see docs/guides/kubernetes-recovery.md" }}
{{- end }}
{{- $present.data.installation }}
{{- end }}
{{- end }}
