# Alert rules for Prometheus. docs/guides/alerts.md says which findings of `warrenctl doctor` they report.
# They read the path /metrics of every node, in a scrape job with the name "warren". The Helm chart replaces that name.
groups:
  - name: warren-critical
    rules:
      - alert: WarrenNodeUnreachable
        expr: count by (job, peer) (erlang_vm_dist_node_state{job="warren"} != 3)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.peer }} is down, or other nodes do not reach it."
          description: >-
            Queues that have no copy on another node are unavailable. Start the node. If it runs, repair the network to its
            cluster port, and check that all nodes have the same cluster secret and TLS settings.

      - alert: WarrenNoMajority
        # The unreachable peers are at least half of the cluster, which consists of all peers and the node itself.
        expr: >-
          2 * count by (job, instance) (erlang_vm_dist_node_state{job="warren"} != 3)
          >= count by (job, instance) (erlang_vm_dist_node_state{job="warren"}) + 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no majority of its cluster."
          description: >-
            Definitions cannot be changed, and queues do not fail over. Start the missing nodes, or repair the network.
            If they are lost for good, `warrenctl doctor` says how to continue without them.

      - alert: WarrenNodeNotRunning
        expr: rabbitmq_node_running{job="warren"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The process of {{ $labels.instance }} runs, but serves no clients."
          description: >-
            An operator has stopped its broker, or it waits for other nodes. `warrenctl doctor` on that node says which.
            Run `warrenctl start_app`, or start the nodes that it waits for.

      - alert: WarrenScrapeFailed
        expr: up{job="warren"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus gets no metrics from {{ $labels.instance }}."
          description: >-
            The node is down or hangs, or its port for metrics is not reachable. Start the node, or read its log.

      - alert: WarrenNoTargets
        expr: absent(up{job="warren"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus knows no node in the job {{ $labels.job }}."
          description: >-
            No other alert of this cluster can fire. Check that the nodes exist, and that the scrape job has this name.

      - alert: WarrenMemoryAlarm
        expr: rabbitmq_alarms_memory_used_watermark{job="warren"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has reached its memory limit. Publishers of all nodes are blocked."
          description: >-
            Give the node more memory, or raise vm_memory_high_watermark. Or delete queues and close connections that are not needed.

      - alert: WarrenDiskAlarm
        expr: rabbitmq_alarms_free_disk_space_watermark{job="warren"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full. Publishers of all nodes are blocked."
          description: Consume messages, free space on the disk of the data directory, or enlarge that disk.

      - alert: WarrenDiskFailed
        expr: rabbitmq_alarms_disk_failure{job="warren"} == 1 or rabbitmq_node_health{job="warren"} == 3
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The writes of {{ $labels.instance }} fail or hang."
          description: >-
            Publishers that need this disk are blocked. Repair the disk, or free space on it. The node then continues by itself.

      - alert: WarrenQueueWithoutMajority
        expr: max by (job) (rabbitmq_queue_without_majority{job="warren"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Quorum queues, streams or delayed exchanges neither confirm nor deliver.
          description: Most of their members are down. `warrenctl doctor` names the queues and the nodes. Start these nodes.

      - alert: WarrenQueueUnavailable
        expr: rabbitmq_queues_without_node{job="warren"} > 0 or rabbitmq_queues_suspended{job="warren"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows queues that serve no clients."
          description: Their node has returned without its data, or was started with --suspend-queue. `warrenctl doctor` names them.

      - alert: WarrenPeerStalled
        expr: rabbitmq_stalled_cluster_peers{job="warren"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A node does not process what {{ $labels.instance }} sends it. Publishes to its queues are rejected."
          description: '`warrenctl doctor` names the node. Check its load and its disk, and the network between the two.'

      - alert: WarrenLoginBackendDown
        expr: rabbitmq_auth_backend_up{job="warren"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gets no valid answer from the backend {{ $labels.backend }}. Its users may be refused."
          description: '`warrenctl doctor` has the last error. After the repair, one login ends this alert.'

  - name: warren-warning
    rules:
      - alert: WarrenMessagesLost
        expr: >-
          sum by (job, reason) (increase(
          rabbitmq_messages_removed_total{job="warren", reason=~"damaged|dead_letter_cycle|dead_letter_unconfirmed|queue_unavailable"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Messages were lost, for the reason {{ $labels.reason }}."
          description: The log names the queue. For five minutes after the loss, `warrenctl doctor` also says how to prevent the next one.

      - alert: WarrenMemberNotInSync
        expr: max by (job) (rabbitmq_queue_members{job="warren"} - rabbitmq_queue_members_in_sync{job="warren"}) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: Quorum queues, streams or delayed exchanges have members that are down or behind.
          description: >-
            They tolerate fewer failures than they should, so stop no other node. `warrenctl doctor` names the queues and the nodes.

      - alert: WarrenNodeUnhealthy
        expr: rabbitmq_node_health{job="warren"} == 1 or rabbitmq_node_health{job="warren"} == 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a slow disk, or reaches only some nodes."
          description: >-
            It gives up its replicated queues. `warrenctl doctor` names the cause. After the repair, run `warrenctl rebalance all`.

      - alert: WarrenDataDamaged
        expr: >-
          rabbitmq_damaged_copies{job="warren"} > 0
          or rabbitmq_damaged_chunks_total{job="warren"} > rabbitmq_repaired_chunks_total{job="warren"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has damaged messages that are not repaired."
          description: Check its disk, and start the nodes that have the other copies. The log names the queues.

      - alert: WarrenDivergentMessages
        expr: rabbitmq_divergent_messages{job="warren"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the only copy of messages that it accepted during a network partition."
          description: Keep its data directory until they are published again. `warrenctl doctor` names the queues that they wait for.

      - alert: WarrenNodeDraining
        expr: rabbitmq_node_draining{job="warren"} == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been in maintenance mode for an hour."
          description: It serves no clients. If the maintenance is over, run `warrenctl revive` on that node.

      - alert: WarrenFileDescriptorsLow
        # A node keeps up to a quarter of its descriptors for peers and files.
        expr: rabbitmq_process_open_fds{job="warren"} > 0.9 * 0.75 * rabbitmq_process_max_fds{job="warren"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has few file descriptors left for clients."
          description: Close connections that are not needed, or raise the limit of open files and restart the node.

      - alert: WarrenCertificateExpiring
        expr: min by (job, instance, file) (rabbitmq_certificate_expiry_timestamp_seconds{job="warren"}) - time() < 14 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: "A certificate in {{ $labels.file }} of {{ $labels.instance }} expires within 14 days, or has expired."
          description: Replace the file. The node reads it again by itself, and open connections stay.

      - alert: WarrenForwardingDown
        expr: max by (job, vhost, kind, name, upstream) (rabbitmq_link_up{job="warren"} == 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The shovel, federation link or migration {{ $labels.name }} in vhost {{ $labels.vhost }} moves no messages."
          description: It cannot connect, or its destination refuses messages. `warrenctl doctor` has the reason.

      - alert: WarrenDelayedMessagesOverdue
        expr: max by (job, vhost, exchange) (rabbitmq_exchange_delayed_overdue_seconds{job="warren"}) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Exchange {{ $labels.exchange }} in vhost {{ $labels.vhost }} holds messages that are overdue."
          description: Look for a bound queue that is full or down. Without one, more is due than the node can route.

      - alert: WarrenConsumersBehind
        expr: max by (job) (rabbitmq_queue_consumer_lag_seconds{job="warren"}) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A queue has consumers, but its oldest message has waited for more than five minutes.
          description: The consumers are too slow, or hang. The list of queues shows the age; `warrenctl doctor` names hanging connections.

      - alert: WarrenQueueGrowing
        expr: sum by (job) (rabbitmq_queue_growing{job="warren"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Messages have arrived in a queue faster than they have left it, for a quarter of an hour.
          description: Add consumers, or start them. `warrenctl doctor` names the queue.

      - alert: WarrenQueueFullSoon
        expr: min by (job) (rabbitmq_queue_time_to_full_seconds{job="warren"}) < 1800
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A queue has reached its length limit, or will within half an hour.
          description: It then rejects or drops messages. Add consumers, or raise the limit. `warrenctl doctor` names the queue.

      - alert: WarrenBackupOverdue
        expr: rabbitmq_backup_age_seconds{job="warren"} > rabbitmq_backup_interval_seconds{job="warren"} + 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The newest scheduled backup of {{ $labels.instance }} is too old."
          description: Its volume may be full, or a queue unavailable. `warrenctl doctor` has the reason.
