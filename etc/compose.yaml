# Three nodes on one machine, with AMQP on the ports 5672 to 5674 and the user admin. It needs Docker Compose 2.23.1 or later.
#
#   tools/package && docker build -t warren:0.3.0 build/package/container
#   printf 'WARREN_COOKIE=%s\nWARREN_PASSWORD=%s\n' "$(openssl rand -hex 24)" PASSWORD >~/warren.env
#   docker compose --env-file ~/warren.env -f etc/compose.yaml up --wait
name: warren

x-node: &node
  image: warren:0.3.0
  restart: unless-stopped
  stop_grace_period: 1m
  environment:
    RABBITMQ_ERLANG_COOKIE: ${WARREN_COOKIE:?the secret of the cluster}
    RABBITMQ_DEFAULT_USER: admin
    RABBITMQ_DEFAULT_PASS: ${WARREN_PASSWORD:?the password of admin}
  configs: [{source: settings, target: /etc/rabbitmq/rabbitmq.conf}]
  # A new node waits once for all three, because a queue that is declared earlier would have fewer copies.
  healthcheck:
    test:
      - CMD
      - sh
      - -ec
      - |
        test -e ~/formed || { warrenctl -q check_target_cluster_size; touch ~/formed; }
        warrenctl -q check_running
    interval: 2s
    start_period: 30s

services:
  warren1: {<<: *node, hostname: warren1, ports: ["5672:5672", "15672:15672"], volumes: ["data1:/var/lib/rabbitmq"]}
  warren2: {<<: *node, hostname: warren2, ports: ["5673:5672", "15673:15672"], volumes: ["data2:/var/lib/rabbitmq"]}
  warren3: {<<: *node, hostname: warren3, ports: ["5674:5672", "15674:15672"], volumes: ["data3:/var/lib/rabbitmq"]}

configs:
  settings:
    content: |
      cluster_formation.classic_config.nodes.1 = rabbit@warren1
      cluster_formation.classic_config.nodes.2 = rabbit@warren2
      cluster_formation.classic_config.nodes.3 = rabbit@warren3
      cluster_formation.target_cluster_size_hint = 3
      # A durable queue has a copy on each node, unless its client names another type.
      default_queue_type = quorum

volumes: {data1: {}, data2: {}, data3: {}}
