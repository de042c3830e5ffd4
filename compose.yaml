# A three-node cluster on one machine. Requires Docker Compose 2.23.1 or later.
#
#   docker compose up --wait
#
# AMQP listens on localhost ports 5672 to 5674, and the management UI on ports 15672 to 15674. The username and password are both
# guest. If other machines will connect to the cluster, set WARREN_ADDRESS, WARREN_USER, WARREN_PASSWORD and WARREN_HOST before the
# first start, for example in a .env file.
name: warren

x-node: &node
  image: warren:0.6.0
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 1m
  environment:
    # Unless WARREN_COOKIE is set, the first node creates a random cluster secret in a volume that all nodes share.
    RABBITMQ_ERLANG_COOKIE: ${WARREN_COOKIE:-}
    WARREN_SECRET_FILE: /var/lib/rabbitmq/secret/cookie
    # The nodes refuse to start with the default password unless this is a loopback address.
    WARREN_PUBLISHED_AT: ${WARREN_ADDRESS:-127.0.0.1}
    RABBITMQ_DEFAULT_USER: ${WARREN_USER:-guest}
    RABBITMQ_DEFAULT_PASS: ${WARREN_PASSWORD:-guest}
  configs: [{source: settings, target: /etc/rabbitmq/rabbitmq.conf}]

services:
  warren1:
    <<: *node
    build: .
    hostname: warren1
    ports: ["${WARREN_ADDRESS:-127.0.0.1}:5672:5672", "${WARREN_ADDRESS:-127.0.0.1}:15672:15672"]
    volumes: ["data1:/var/lib/rabbitmq", "secret:/var/lib/rabbitmq/secret", "backups:/var/backups/warren"]
  warren2:
    <<: *node
    hostname: warren2
    ports: ["${WARREN_ADDRESS:-127.0.0.1}:5673:5672", "${WARREN_ADDRESS:-127.0.0.1}:15673:15672"]
    volumes: ["data2:/var/lib/rabbitmq", "secret:/var/lib/rabbitmq/secret", "backups:/var/backups/warren"]
  warren3:
    <<: *node
    hostname: warren3
    ports: ["${WARREN_ADDRESS:-127.0.0.1}:5674:5672", "${WARREN_ADDRESS:-127.0.0.1}:15674:15672"]
    volumes: ["data3:/var/lib/rabbitmq", "secret:/var/lib/rabbitmq/secret", "backups:/var/backups/warren"]

configs:
  settings:
    content: |
      cluster_formation.classic_config.nodes.1 = rabbit@warren1
      cluster_formation.classic_config.nodes.2 = rabbit@warren2
      cluster_formation.classic_config.nodes.3 = rabbit@warren3
      cluster_formation.target_cluster_size_hint = 3
      # Durable queues are replicated to all three nodes, unless the client declares another queue type.
      default_queue_type = quorum
      # Protects the HTTP API against DNS rebinding. IP addresses and host names without a dot are always allowed.
      management.allowed_hosts.1 = ${WARREN_HOST:-localhost}

volumes: {data1: {}, data2: {}, data3: {}, secret: {}, backups: {}}
