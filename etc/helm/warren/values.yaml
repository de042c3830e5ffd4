# docs/guides/kubernetes.md explains these values. values.schema.json checks them.

# Nodes of the cluster. Three tolerate the loss of one. Before you lower the number, run `warrenctl decommission`.
replicas: 3

image:
  # Build the image with the Dockerfile, and push it to a registry of your own.
  repository: warren
  # Empty: the version of this chart.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets with the login for the registry.
  pullSecrets: []

auth:
  # A Secret that you create. It has the keys `cookie`, the secret of the cluster, and `password`. Empty: the name of the release.
  secretName: ""
  # The administrator of a new cluster. With definitions, neither this user nor its password is used.
  user: admin

# Threads of a node that serve clients and queues. One for every two cores of the pod is a good start.
shards: 1

# A node blocks publishers when it uses 60% of its memory limit.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}

# The volume of each node. Kubernetes does not let an upgrade change these values.
storage:
  size: 10Gi
  # Empty: the default class.
  className: ""

# Each node backs the whole cluster up to a second volume, which stays when the release and the data volumes are deleted.
backups:
  # Kubernetes does not let an upgrade change this, `size` or `className`. The guide has a way round that.
  enabled: false
  intervalSeconds: 86400
  # The volume needs room for one backup more than this.
  keep: 7
  size: 10Gi
  className: ""
  # A claim that all pods can mount (ReadWriteMany), in place of a volume for each. They then make one backup together.
  existingClaim: ""

restore:
  # A new installation begins with this backup from the volume of the first pod: its name, or `latest`.
  from: ""

# The type of a durable queue whose client names none. A quorum queue has three copies, a classic queue has one.
defaultQueueType: quorum

tls:
  # A Secret with the keys `tls.crt` and `tls.key`. For betweenNodes it also needs `ca.crt`.
  secretName: ""
  # AMQP on port 5671 instead of 5672.
  clients: false
  # The HTTP API and the web interface on port 15671 instead of 15672.
  http: false
  # To change this in an existing cluster, all pods must restart together.
  betweenNodes: false

definitions:
  # A Secret with the key `definitions.json`. Each node imports it at every start.
  secretName: ""

logins:
  # A Secret for OAuth 2, LDAP or an HTTP service. Each key is a file in /etc/rabbitmq-logins, such as a CA certificate. Those that end with
  # .conf are settings, such as a password.
  secretName: ""

zones:
  # Spreads the pods evenly over the zones. A pod waits if only a zone that has more than its share has room.
  spread: false
  # Sets the zone of each node, so that the copies of a queue go to different zones. Needs Kubernetes 1.35.
  fromPodLabel: false

service:
  type: ClusterIP
  annotations: {}

probes:
  # The process responds.
  startup: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150}
  liveness: {periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6}
  # The node reaches a majority, and accepts clients.
  readiness: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 3}

# Seconds for which a pod that must stop waits, if queues need it and no other pod is catching up.
stopWaitSeconds: 60
# The longest time for which a catch-up keeps its pod from being ready, and other pods from stopping.
catchUpWaitSeconds: 3600

# `helm upgrade` first checks the image, the settings and the Secrets in a Job.
checkBeforeUpgrade: true

# Only the pods of the release reach the cluster port. It has an effect only if the network of Kubernetes enforces policies.
networkPolicy:
  enabled: true
  # Who may use AMQP and HTTP, and who may read the metrics, as the `from` of a NetworkPolicy. Empty: everybody.
  clientsFrom: []
  metricsFrom: []
  # Further ports for clients, which you have opened with extraSettings.
  extraPorts: []

disruptionBudget:
  enabled: true
  maxUnavailable: 1

# Objects for the Prometheus Operator, which must be installed.
monitoring:
  podMonitor: false
  # The rules in alerts.yaml. They need the PodMonitor.
  alerts: false
  interval: 15s
  # The labels by which your Prometheus selects these objects.
  labels: {}

# The content of advanced.config, for example with the queries for LDAP.
advancedConfig: ""

# Further lines in the format of rabbitmq.conf. They override those of the chart.
extraSettings: ""

# These go into the pod as they are.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
