# Prometheus alerting rules. docs/guides/monitoring.md lists the `warrenctl doctor` findings that correspond to each alert. The rules
# expect a job named "warren" that scrapes /metrics on every node. The Helm chart substitutes its own job name.
groups:
  - name: warren-critical
    rules:
      - alert: WarrenNodeUnreachable
        expr: count by (job, peer) (erlang_vm_dist_node_state{job="warren"} != 3)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.peer }} is down or unreachable from other nodes."
          description: >-
            Queues without a replica on another node are unavailable. Start the node. If it is already running, check network
            connectivity to its cluster port, and that all nodes use the same cluster secret and TLS settings.

      - alert: WarrenNoMajority
        # Fires if the unreachable peers make up at least half of the cluster (all peers plus the node itself).
        expr: >-
          2 * count by (job, instance) (erlang_vm_dist_node_state{job="warren"} != 3)
          >= count by (job, instance) (erlang_vm_dist_node_state{job="warren"}) + 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a majority of the cluster."
          description: >-
            Definitions cannot be changed, and queues cannot fail over. Start the missing nodes, or restore network connectivity.
            If the nodes are permanently lost, `warrenctl doctor` explains how to continue without them.

      - alert: WarrenNodeNotRunning
        expr: rabbitmq_node_running{job="warren"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is running, but is not serving clients."
          description: >-
            Either an operator has stopped the broker, or the node is waiting for other nodes. Run `warrenctl doctor` on the node
            to find out which. Then run `warrenctl start_app`, or start the missing nodes.

      - alert: WarrenScrapeFailed
        expr: up{job="warren"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: >-
            The node is down or unresponsive, or its metrics port is unreachable. Start the node, or check its log.

      - alert: WarrenNoTargets
        expr: absent(up{job="warren"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The Prometheus job {{ $labels.job }} has no targets."
          description: >-
            No other alert can fire for this cluster. Check that the nodes exist and that the scrape job uses this name.

      - alert: WarrenMemoryAlarm
        expr: rabbitmq_alarms_memory_used_watermark{job="warren"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a memory alarm. Publishers are blocked on all nodes."
          description: >-
            Give the node more memory, or raise vm_memory_high_watermark. Alternatively, delete unneeded queues and close unneeded
            connections.

      - alert: WarrenDiskAlarm
        expr: rabbitmq_alarms_free_disk_space_watermark{job="warren"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is low on disk space. Publishers are blocked on all nodes."
          description: >-
            Consume messages, free up space on the disk that contains the data directory, or expand that disk.

      - alert: WarrenDiskFailed
        expr: rabbitmq_alarms_disk_failure{job="warren"} == 1 or rabbitmq_node_health{job="warren"} == 3
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Disk writes on {{ $labels.instance }} are failing or hanging."
          description: >-
            Publishers that need this disk are blocked. Repair the disk or free up space on it; the node then recovers
            automatically.

      - alert: WarrenQueueWithoutMajority
        expr: max by (job) (rabbitmq_queue_without_majority{job="warren"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Quorum queues, streams or delayed exchanges have lost their majority and cannot confirm or deliver messages."
          description: >-
            Too many of their replicas are down. Run `warrenctl doctor` to list the queues and the missing nodes, and start those
            nodes.

      - alert: WarrenQueueUnavailable
        expr: rabbitmq_queues_without_node{job="warren"} > 0 or rabbitmq_queues_suspended{job="warren"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports unavailable queues."
          description: >-
            Their node has rejoined without its data, or was started with --suspend-queue. Run `warrenctl doctor` to list the
            queues.

      - alert: WarrenPeerStalled
        expr: rabbitmq_stalled_cluster_peers{job="warren"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A node is not processing traffic from {{ $labels.instance }}, so publishes to its queues are rejected."
          description: >-
            Run `warrenctl doctor` to identify the stalled node. Check its load and disk, and the network between the two nodes.

      - alert: WarrenLoginBackendDown
        expr: rabbitmq_auth_backend_up{job="warren"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} received no valid response from the authentication backend {{ $labels.backend }}."
          description: >-
            Users of this backend may be unable to log in. Run `warrenctl doctor` to see the last error. Once the backend is
            fixed, the next login through it clears this alert.

  - name: warren-warning
    rules:
      - alert: WarrenMessagesLost
        expr: >-
          sum by (job, reason) (increase(
          rabbitmq_messages_removed_total{job="warren", reason=~"damaged|dead_letter_cycle|dead_letter_unconfirmed|queue_unavailable"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Messages have been lost (reason: {{ $labels.reason }})."
          description: >-
            The log identifies the queue. For five minutes after the loss, `warrenctl doctor` also suggests how to prevent further
            losses.

      - alert: WarrenRecentAlarm
        expr: increase(rabbitmq_alarms_raised_total{job="warren"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has raised an alarm in the last ten minutes."
          description: >-
            Clients were blocked while the alarm lasted. For an hour afterwards, `warrenctl doctor` shows which resource was short.

      - alert: WarrenConnectionClosedForLimit
        expr: increase(rabbitmq_connections_closed_for_limit_total{job="warren"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has closed a connection that exceeded a limit."
          description: >-
            For an hour afterwards, `warrenctl doctor` names the client and the limit. Fix the application, or raise the limit.

      - alert: WarrenMemberNotInSync
        expr: max by (job) (rabbitmq_queue_members{job="warren"} - rabbitmq_queue_members_in_sync{job="warren"}) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "Replicas of quorum queues, streams or delayed exchanges are down or lagging."
          description: >-
            Fault tolerance is reduced, so do not stop any other node. Run `warrenctl doctor` to list the affected queues and
            nodes.

      - alert: WarrenMirrorNotInSync
        expr: sum by (job, instance) (rabbitmq_queue_mirrors_unsynchronised{job="warren"}) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "Mirrors of classic queues on {{ $labels.instance }} are not in sync."
          description: >-
            A mirror that is not in sync does not take over if this node fails. Run `warrenctl doctor` for the queues, and for
            the commands that synchronize them.

      - alert: WarrenNodeUnhealthy
        expr: rabbitmq_node_health{job="warren"} == 1 or rabbitmq_node_health{job="warren"} == 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a slow disk, or can reach only some of the other nodes."
          description: >-
            The node is handing over ownership of its replicated queues. Run `warrenctl doctor` to find the cause. After fixing
            it, run `warrenctl rebalance all`.

      - alert: WarrenDataDamaged
        expr: >-
          rabbitmq_damaged_copies{job="warren"} > 0
          or rabbitmq_damaged_chunks_total{job="warren"} > rabbitmq_repaired_chunks_total{job="warren"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has damaged messages that have not been repaired."
          description: >-
            Check the node's disk, and start the nodes that hold the other replicas. The log lists the affected queues.

      - alert: WarrenDivergentMessages
        expr: rabbitmq_divergent_messages{job="warren"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} holds the only copy of messages that it accepted during a network partition."
          description: >-
            Keep the node's data directory until the messages have been republished. Run `warrenctl doctor` to list the queues
            that they are waiting for.

      - alert: WarrenNodeDraining
        expr: rabbitmq_node_draining{job="warren"} == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been in maintenance mode for an hour."
          description: >-
            The node is not serving clients. If maintenance is complete, run `warrenctl revive` on the node.

      - alert: WarrenFileDescriptorsLow
        # A node reserves up to a quarter of its file descriptors for peers and files.
        expr: rabbitmq_process_open_fds{job="warren"} > 0.9 * 0.75 * rabbitmq_process_max_fds{job="warren"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running out of file descriptors for client connections."
          description: >-
            Close unneeded connections, or raise the open file limit and restart the node.

      - alert: WarrenCertificateExpiring
        expr: min by (job, instance, file) (rabbitmq_certificate_expiry_timestamp_seconds{job="warren"}) - time() < 14 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: "A certificate in {{ $labels.file }} on {{ $labels.instance }} has expired or will expire within 14 days."
          description: >-
            Replace the file. The node reloads it automatically, and existing connections stay open.

      - alert: WarrenForwardingDown
        expr: max by (job, vhost, kind, name, upstream) (rabbitmq_link_up{job="warren"} == 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The shovel, federation link or migration {{ $labels.name }} in vhost {{ $labels.vhost }} is not forwarding messages."
          description: >-
            It cannot connect, or its destination is rejecting messages. Run `warrenctl doctor` to see the reason.

      - alert: WarrenDelayedMessagesOverdue
        expr: max by (job, vhost, exchange) (rabbitmq_exchange_delayed_overdue_seconds{job="warren"}) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Exchange {{ $labels.exchange }} in vhost {{ $labels.vhost }} holds overdue delayed messages."
          description: >-
            Check for a bound queue that is full or down. If there is none, messages are becoming due faster than the node can
            route them.

      - alert: WarrenConsumersBehind
        expr: max by (job) (rabbitmq_queue_consumer_lag_seconds{job="warren"}) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A queue has consumers, but its oldest message has been waiting for more than five minutes."
          description: >-
            The consumers are too slow or have stalled. The queue list shows the age of the oldest message, and `warrenctl doctor`
            lists stalled connections.

      - alert: WarrenQueueGrowing
        expr: sum by (job) (rabbitmq_queue_growing{job="warren"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A queue has been growing for 15 minutes."
          description: >-
            Messages are arriving faster than they are consumed. Run `warrenctl doctor` to identify the queue, then start or add
            consumers.

      - alert: WarrenQueueFullSoon
        expr: min by (job) (rabbitmq_queue_time_to_full_seconds{job="warren"}) < 1800
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A queue has reached its length limit, or will reach it within 30 minutes."
          description: >-
            A full queue rejects or drops messages. Run `warrenctl doctor` to identify the queue, then add consumers or raise the
            limit.

      - alert: WarrenBackupOverdue
        expr: rabbitmq_backup_age_seconds{job="warren"} > rabbitmq_backup_interval_seconds{job="warren"} + 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A scheduled backup on {{ $labels.instance }} is overdue."
          description: >-
            The backup volume may be full, or a queue may be unavailable. Run `warrenctl doctor` to see the reason.
