# See docs/guides/kubernetes.md for an explanation of these values. They are validated against values.schema.json.

# The number of cluster nodes. A three-node cluster tolerates the failure of one node. Before you scale down, run `warrenctl
# decommission` for each node that will be removed.
replicas: 3

image:
  # Build the image from the Dockerfile and push it to your own registry.
  repository: warren
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # The names of Secrets that contain registry credentials.
  pullSecrets: []

auth:
  # An existing Secret with the keys `cookie` (the cluster secret) and `password` (the administrator's password). Defaults to the
  # release name.
  secretName: ""
  # The administrator that is created in a new cluster. If definitions.secretName is set, this user and its password are ignored.
  user: admin

# The number of worker threads per node. A good starting point is one for every two CPU cores available to the pod.
shards: 1

# A node blocks publishers when it uses 60% of its memory limit.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}

# The data volume of each node. Kubernetes does not allow these values to change in an upgrade.
storage:
  size: 10Gi
  # Leave empty to use the default StorageClass.
  className: ""

# Scheduled backups. Each node backs up the whole cluster to a second volume, which is kept when the release and the data volumes
# are deleted.
backups:
  # Kubernetes does not allow `enabled`, `size` or `className` to change in an upgrade. See the guide for a workaround.
  enabled: false
  intervalSeconds: 86400
  # The number of backups to keep. The volume needs room for one additional backup.
  keep: 7
  size: 10Gi
  className: ""
  # An existing ReadWriteMany PersistentVolumeClaim to use instead of one volume per pod. The pods then write one shared backup.
  existingClaim: ""

restore:
  # The backup to restore into a new installation: the name of a backup on the first pod's backup volume, or `latest`.
  from: ""

# The type of durable queues that are declared without x-queue-type. A quorum queue has three replicas; a classic queue is not
# replicated by default.
defaultQueueType: quorum

tls:
  # A Secret with the keys `tls.crt` and `tls.key`. betweenNodes also requires `ca.crt`.
  secretName: ""
  # Serve AMQP over TLS on port 5671, instead of plain AMQP on 5672.
  clients: false
  # Serve the HTTP API and the management UI over HTTPS on port 15671, instead of HTTP on 15672.
  http: false
  # Require certificates for inter-node traffic, which is encrypted in any case. Changing this in an existing cluster
  # requires restarting all pods at the same time.
  betweenNodes: false

definitions:
  # A Secret with the key `definitions.json`. Each node imports these definitions every time it starts.
  secretName: ""

logins:
  # A Secret for OAuth 2, LDAP or HTTP authentication. Each key is mounted as a file in /etc/rabbitmq-logins, for example a CA
  # certificate. Files that end in .conf are read as configuration, and can contain settings such as a password.
  secretName: ""

zones:
  # Spread the pods evenly across availability zones. A pod stays pending if scheduling it would unbalance the zones.
  spread: false
  # Set each node's zone from its pod's label, so that a queue's replicas are placed in different zones. Requires Kubernetes 1.35.
  fromPodLabel: false

service:
  type: ClusterIP
  annotations: {}

probes:
  # The startup and liveness probes check that the process responds.
  startup: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150}
  liveness: {periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6}
  # The readiness probe checks that the node can reach a majority of the cluster and is accepting clients.
  readiness: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 3}

# How long a terminating pod waits while queues still depend on it and no other pod is catching up.
stopWaitSeconds: 60
# The maximum time that a pod which is catching up stays unready, and delays the termination of other pods.
catchUpWaitSeconds: 3600

# Run a Job that validates the image, the configuration and the Secrets before `helm upgrade` changes anything.
checkBeforeUpgrade: true

# Restrict the cluster port to the pods of this release. This requires a network plugin that enforces NetworkPolicies.
networkPolicy:
  enabled: true
  # The sources that may connect to the AMQP and HTTP ports, and to the metrics port, in the format of a NetworkPolicy's `from`
  # field. An empty list allows all sources.
  clientsFrom: []
  metricsFrom: []
  # Additional client ports that you have opened with extraSettings.
  extraPorts: []

disruptionBudget:
  enabled: true
  maxUnavailable: 1

# Resources for the Prometheus Operator, which must already be installed.
monitoring:
  podMonitor: false
  # Create a PrometheusRule with the rules in alerts.yaml. Requires podMonitor.
  alerts: false
  interval: 15s
  # The labels that your Prometheus uses to select these resources.
  labels: {}

# The contents of advanced.config, for example LDAP queries.
advancedConfig: ""

# Additional settings in rabbitmq.conf format. They override the settings that the chart generates.
extraSettings: ""

# These values are passed to the pod unchanged.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
