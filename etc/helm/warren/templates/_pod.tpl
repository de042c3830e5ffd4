{{/* Pod settings shared by the broker pods and the pre-upgrade check. */}}
{{- define "warren.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ $key }}: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Settings shared by all containers. */}}
{{- define "warren.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
env:
  - name: POD_NAME
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  - name: POD_NAMESPACE
    value: {{ quote .Release.Namespace }}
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
  {{- toYaml . | nindent 2 }}
  {{- end }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: data, mountPath: /var/lib/rabbitmq}
  # Without a persistent volume, backups would be lost with the pod. The read-only mount makes the backup command fail instead.
  - {name: backups, mountPath: /var/backups/warren, readOnly: {{ not .Values.backups.enabled }}}
  # This mount also hides the image's configuration file that allows the guest user to log in from other hosts.
  - {name: settings, mountPath: /etc/rabbitmq, readOnly: true}
  {{- if include "warren.tlsSecret" . }}
  - {name: tls, mountPath: /etc/rabbitmq-tls, readOnly: true}
  {{- end }}
  {{- if .Values.definitions.secretName }}
  - {name: definitions, mountPath: /etc/rabbitmq-definitions, readOnly: true}
  {{- end }}
  {{- if .Values.logins.secretName }}
  - {name: logins, mountPath: /etc/rabbitmq-logins, readOnly: true}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* The volumes that the user provides. */}}
{{- define "warren.givenVolumes" -}}
{{- with include "warren.tlsSecret" . }}
- name: tls
  secret: {secretName: {{ quote . }}, defaultMode: 0440}
{{- end }}
{{- with .Values.definitions.secretName }}
- name: definitions
  secret: {secretName: {{ quote . }}, defaultMode: 0440}
{{- end }}
{{- with .Values.logins.secretName }}
- name: logins
  secret: {secretName: {{ quote . }}, defaultMode: 0440}
{{- end }}
{{- with .Values.extraVolumes }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end }}

{{/* One entry of volumeClaimTemplates. The argument is a list: the claim's name, and a map with `size` and `className`. */}}
{{- define "warren.claim" -}}
- metadata:
    name: {{ first . }}
  spec:
    accessModes: [ReadWriteOnce]
    {{- with (last .).className }}
    storageClassName: {{ quote . }}
    {{- end }}
    resources:
      requests:
        storage: {{ (last .).size }}
{{- end }}
