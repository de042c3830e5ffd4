"""Lines of the checklist that cannot be tested yet: number -> (promise, reason).

If a line is tested in part, its entry here is the untested part.
"""

LINES = {}

# Weaknesses of RabbitMQ's mirrored queues without a scenario of their number: (number, promise, the scenario that tests it).
WEAKNESSES = [
    (12, "a publish to a durable queue whose owner is down is nacked", "cluster owners.row_37_owner_down_durable"),
    (13, "a change of definitions fails if only ram nodes are running", "cluster definitions.row_36_ram_node_loses_no_message"),
    (14, "a change of node type that would destroy queues fails", "cluster kinds.row_21_type_change_keeps_messages"),
    (15, "forgetting a node whose queues would be lost needs --accept-loss", "cluster forgetting.row_14_forget_deletes_queues"),
    (20, "operations on a queue without an available owner fail at once", "promotion.row_60_queue_without_an_in_sync_mirror"),
    (23, "without a majority, a change of membership fails with an error", "cluster definitions.row_120_membership_in_a_minority"),
]

# Lines of the management checklist that other programs test: (number, promise, the test).
EXCHANGING = "operators exchanging.definitions_of_a_real_rabbitmq"
MANAGEMENT = [
    (66, "an export of RabbitMQ 3.10 is imported, and its users log in with their passwords", EXCHANGING),
    (104, "warrenctl works under the names of RabbitMQ's six tools", "cluster commands.names_of_the_tools"),
    (118, "every registry has one identity_info and one build_info with all labels", "clients metrics_client.identity"),
    (119, "the metrics of the overview dashboard exist from the start", "clients metrics_client.dashboards"),
    (120, "queues, connections and channels have their own series", "clients metrics_client.objects"),
    (121, "the detailed registry has only the requested families", "clients metrics_client.detailed"),
    (122, "the detailed registry has only the requested vhosts", "clients metrics_client.detailed"),
    (123, "counters never decrease, and the number of publishers returns to 0", "clients metrics_client.counters"),
    (124, "the histogram of message sizes has the buckets that the dashboards select", "clients metrics_client.sizes"),
    (125, "an unknown registry gets 404", "clients metrics_client.unknown"),
    (126, "the Accept headers of Prometheus 2 and 3 get the text format", "clients metrics_client.accepted"),
    (127, "promtool accepts all metrics, except RabbitMQ's name unreachable_cluster_peers_count", "clients metrics_client.lint"),
    (130, "the Nagios checks are OK on a healthy cluster and CRITICAL otherwise (also without any shovel)", "operators monitoring"),
    (135, "the metrics that the Grafana dashboards query exist (their names, not Grafana)", "clients metrics_client.dashboards"),
    (137, "RabbitMQ 3.10 imports an export of Warren", EXCHANGING),
]
