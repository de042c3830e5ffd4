# Unit tests for `promtool test rules`. A series has one value per minute: "1x9" is ten times 1.
# Each case compares all alerts that fire, so it also proves that the other rules are silent.
rule_files: [../../etc/helm/warren/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a dead node is reported once for all its peers, but not during a quick restart
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x9}
      - {series: 'up{job="warren", instance="c"}', values: 1 0 0 1 0x5}
      - {series: 'erlang_vm_dist_node_state{job="warren", instance="a", peer="b"}', values: 3x9}
      - {series: 'erlang_vm_dist_node_state{job="warren", instance="a", peer="c"}', values: 3 1 1 3 1x5}
      - {series: 'erlang_vm_dist_node_state{job="warren", instance="b", peer="a"}', values: 3x9}
      - {series: 'erlang_vm_dist_node_state{job="warren", instance="b", peer="c"}', values: 3 1 1 3 1x5}
    promql_expr_test:
      - {expr: &firing 'count by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 2m}
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="WarrenNodeUnreachable"}', value: 1}
          - {labels: '{alertname="WarrenScrapeFailed", instance="c"}', value: 1}
    alert_rule_test:
      - alertname: WarrenScrapeFailed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: warren, instance: c}
            exp_annotations:
              summary: Prometheus cannot scrape c.
              description: The node is down or unresponsive, or its metrics port is unreachable. Start the node, or check its log.

  - name: three of four nodes are a majority, and two are not
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x9}
      - {series: 'erlang_vm_dist_node_state{job="warren", instance="a", peer="b"}', values: 3x9}
      - {series: 'erlang_vm_dist_node_state{job="warren", instance="a", peer="c"}', values: 3x4 1x4}
      - {series: 'erlang_vm_dist_node_state{job="warren", instance="a", peer="d"}', values: 1x9}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="WarrenNodeUnreachable"}', value: 1}]}
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="WarrenNodeUnreachable"}', value: 2}
          - {labels: '{alertname="WarrenNoMajority", instance="a"}', value: 1}

  - name: the nodes of another job do not count
    interval: 1m
    input_series:
      - {series: 'up{job="rabbitmq", instance="a"}', values: 0x9}
      - {series: 'rabbitmq_alarms_memory_used_watermark{job="rabbitmq", instance="a"}', values: 1x9}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="WarrenNoTargets"}', value: 1}]}

  - name: alarms and stopped brokers are reported from their beginning to their end
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x9}
      - {series: 'rabbitmq_alarms_memory_used_watermark{job="warren", instance="a"}', values: 0 1x3 0x4}
      - {series: 'rabbitmq_alarms_free_disk_space_watermark{job="warren", instance="b"}', values: 0 1x3 0x4}
      - {series: 'rabbitmq_alarms_disk_failure{job="warren", instance="c"}', values: 0 1x3 0x4}
      - {series: 'rabbitmq_node_health{job="warren", instance="c"}', values: 0 3x3 0x4}
      - {series: 'rabbitmq_node_health{job="warren", instance="d"}', values: 0 3x3 0x4}
      - {series: 'rabbitmq_node_running{job="warren", instance="e"}', values: 1 0x3 1x4}
      - {series: 'rabbitmq_queue_without_majority{job="warren", instance="a"}', values: 0 7x3 0x4}
      - {series: 'rabbitmq_queue_without_majority{job="warren", instance="b"}', values: 0 2x3 0x4}
      - {series: 'rabbitmq_stalled_cluster_peers{job="warren", instance="a"}', values: 0 1x3 0x4}
      - {series: 'rabbitmq_auth_backend_up{job="warren", instance="a", backend="ldap"}', values: 1 0x3 1x4}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="WarrenMemoryAlarm", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenDiskAlarm", instance="b"}', value: 1}
          - {labels: '{alertname="WarrenDiskFailed", instance="c"}', value: 1}
          - {labels: '{alertname="WarrenDiskFailed", instance="d"}', value: 1}
          - {labels: '{alertname="WarrenNodeNotRunning", instance="e"}', value: 1}
          - {labels: '{alertname="WarrenQueueWithoutMajority"}', value: 1}
          - {labels: '{alertname="WarrenPeerStalled", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenLoginBackendDown", instance="a"}', value: 1}
      - {expr: *firing, eval_time: 9m}

  - name: queues that serve no clients are reported after five minutes
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x9}
      - {series: 'rabbitmq_queues_without_node{job="warren", instance="a"}', values: 2x9}
      - {series: 'rabbitmq_queues_suspended{job="warren", instance="b"}', values: 1x9}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="WarrenQueueUnavailable", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenQueueUnavailable", instance="b"}', value: 1}

  - name: a loss is reported for ten minutes, but neither expired messages nor the restart of a counter
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x20}
      - {series: 'rabbitmq_messages_removed_total{job="warren", instance="a", reason="expired"}', values: 0+5x20}
      - {series: 'rabbitmq_messages_removed_total{job="warren", instance="a", reason="dead_letter_cycle"}', values: 4 4 0x18}
      - {series: 'rabbitmq_messages_removed_total{job="warren", instance="a", reason="damaged"}', values: 0x4 1x15}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="WarrenMessagesLost"}', value: 1}]}
      - {expr: *firing, eval_time: 16m}

  - name: an alarm between two scrapes and a closed connection are reported for ten minutes
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x20}
      - {series: 'rabbitmq_alarms_raised_total{job="warren", instance="a"}', values: 0x4 1x15}
      - {series: 'rabbitmq_connections_closed_for_limit_total{job="warren", instance="a"}', values: 2x4 3x15}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="WarrenRecentAlarm", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenConnectionClosedForLimit", instance="a"}', value: 1}
      - {expr: *firing, eval_time: 16m}

  - name: a certificate is reported from 14 days before its end
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x9}
      # The clock begins at 0, so these are 14 days and five minutes.
      - {series: 'rabbitmq_certificate_expiry_timestamp_seconds{job="warren", instance="a", file="f", protocol="https"}', values: 1209900x9}
      - {series: 'rabbitmq_certificate_expiry_timestamp_seconds{job="warren", instance="a", file="f", protocol="amqp"}', values: 1209900x9}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="WarrenCertificateExpiring", instance="a"}', value: 1}]}

  - name: lasting problems of the nodes a and b cause warnings, and the values of node c do not
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x60}
      - {series: 'rabbitmq_node_health{job="warren", instance="a"}', values: 1x60}
      - {series: 'rabbitmq_node_health{job="warren", instance="b"}', values: 2x60}
      - {series: 'rabbitmq_node_health{job="warren", instance="c"}', values: 0x60}
      - {series: 'rabbitmq_damaged_copies{job="warren", instance="a"}', values: 1x60}
      - {series: 'rabbitmq_damaged_chunks_total{job="warren", instance="b"}', values: 3x60}
      - {series: 'rabbitmq_repaired_chunks_total{job="warren", instance="b"}', values: 2x60}
      - {series: 'rabbitmq_damaged_chunks_total{job="warren", instance="c"}', values: 3x60}
      - {series: 'rabbitmq_repaired_chunks_total{job="warren", instance="c"}', values: 3x60}
      - {series: 'rabbitmq_divergent_messages{job="warren", instance="a"}', values: 12x60}
      - {series: 'rabbitmq_node_draining{job="warren", instance="a"}', values: 1x60}
      - {series: 'rabbitmq_node_draining{job="warren", instance="c"}', values: 0x29 1x30}
      - {series: 'rabbitmq_process_open_fds{job="warren", instance="a"}', values: 680x60}
      - {series: 'rabbitmq_process_max_fds{job="warren", instance="a"}', values: 1000x60}
      - {series: 'rabbitmq_process_open_fds{job="warren", instance="c"}', values: 670x60}
      - {series: 'rabbitmq_process_max_fds{job="warren", instance="c"}', values: 1000x60}
      - {series: 'rabbitmq_queue_members{job="warren", instance="a"}', values: 6x60}
      - {series: 'rabbitmq_queue_members_in_sync{job="warren", instance="a"}', values: 5x60}
      - {series: 'rabbitmq_queue_mirrors_unsynchronised{job="warren", instance="a"}', values: 2x60}
      - {series: 'rabbitmq_queue_mirrors_unsynchronised{job="warren", instance="c"}', values: 0x60}
      - {series: 'rabbitmq_link_up{job="warren", instance="a", vhost="/", kind="shovel", name="down"}', values: 0x60}
      - {series: 'rabbitmq_link_up{job="warren", instance="c", vhost="/", kind="shovel", name="up"}', values: 1x60}
      - {series: 'rabbitmq_exchange_delayed_overdue_seconds{job="warren", instance="a", vhost="/", exchange="late"}', values: 11x60}
      - {series: 'rabbitmq_exchange_delayed_overdue_seconds{job="warren", instance="c", vhost="/", exchange="busy"}', values: 9x60}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 60m
        exp_samples:
          - {labels: '{alertname="WarrenNodeUnhealthy", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenNodeUnhealthy", instance="b"}', value: 1}
          - {labels: '{alertname="WarrenDataDamaged", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenDataDamaged", instance="b"}', value: 1}
          - {labels: '{alertname="WarrenDivergentMessages", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenNodeDraining", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenFileDescriptorsLow", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenMemberNotInSync"}', value: 1}
          - {labels: '{alertname="WarrenMirrorNotInSync", instance="a"}', value: 1}
          - {labels: '{alertname="WarrenForwardingDown"}', value: 1}
          - {labels: '{alertname="WarrenDelayedMessagesOverdue"}', value: 1}

  - name: backlogs and backups are reported when they last, and not after a burst
    interval: 1m
    input_series:
      - {series: 'up{job="warren", instance="a"}', values: 1x60}
      - {series: 'rabbitmq_queue_consumer_lag_seconds{job="warren", instance="a"}', values: 400x2 0x9 301x50}
      - {series: 'rabbitmq_queue_growing{job="warren", instance="a"}', values: 1x9 0x1 1x50}
      - {series: 'rabbitmq_queue_time_to_full_seconds{job="warren", instance="a"}', values: 10x2 1800x9 1799x50}
      - {series: 'rabbitmq_backup_age_seconds{job="warren", instance="a"}', values: 3600+60x60}
      - {series: 'rabbitmq_backup_interval_seconds{job="warren", instance="a"}', values: 3600x60}
    promql_expr_test:
      - {expr: *firing, eval_time: 17m}
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="WarrenConsumersBehind"}', value: 1}
          - {labels: '{alertname="WarrenQueueGrowing"}', value: 1}
          - {labels: '{alertname="WarrenQueueFullSoon"}', value: 1}
          - {labels: '{alertname="WarrenBackupOverdue", instance="a"}', value: 1}
