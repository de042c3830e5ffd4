#include "manage/core/metric_table.hpp"

#include <algorithm>
#include <iterator>
#include <type_traits>

#include "amqp/emulated_release.hpp"
#include "manage/core/metric_labels.hpp"

namespace warren::manage {
namespace {

using enum MetricType;
using enum MetricLabels;
using Counts = broker::MessageCounts;
using Churn = broker::ChurnCounts;
using broker::DeathReason;

// `Get`: a lambda without captures that takes the object and returns a number.
template <class Object, class Get>
constexpr MetricSource source(Get) {
  static_assert(std::is_empty_v<Get>, "a pointer to a function would be lost");
  return MetricValue<Object>([](const Object& object) { return static_cast<double>(Get{}(object)); });
}

// ---- info ----

std::string identity_labels(const NodeStats& node) {
  std::string labels;
  LabelWriter(labels)
      .add("rabbitmq_node", node.process.node)
      .add("rabbitmq_cluster", node.cluster_name)
      .add("rabbitmq_cluster_permanent_id", node.cluster_id)
      .add("rabbitmq_endpoint", node.endpoint);
  return labels;
}

std::string build_labels(const NodeStats& node) {
  std::string labels;
  LabelWriter(labels)
      .add("rabbitmq_version", kEmulatedRelease)
      .add("prometheus_plugin_version", kEmulatedRelease)
      .add("prometheus_client_version", "not used")
      .add("erlang_version", "not used")
      .add("product_name", "Warren")
      .add("product_version", node.process.version);
  return labels;
}

constexpr Metric kInfo[] = {
    {"", "build_info", untyped, "Versions of this node", none, build_labels},
    {"", "identity_info", untyped, "Names of this node and its cluster", none, identity_labels},
};

// ---- the node ----

template <auto Member>
double process(const NodeStats& node) {
  return static_cast<double>(node.process.*Member);
}

template <auto Member>
double controller(const NodeStats& node) {
  return static_cast<double>(node.controller.*Member);
}
double last_index(const NodeStats& node) { return static_cast<double>(node.controller.last.index); }
double commit_latency_s(const NodeStats& node) { return static_cast<double>(node.controller.commit_latency_ms) / 1000; }

template <auto Member>
double of_registry(const RegistryStats& stats) {
  return static_cast<double>(stats.*Member);
}

bool has_alarm(const NodeStats& node, std::string_view alarm) {
  return std::ranges::find(node.process.alarms, alarm) != node.process.alarms.end();
}

template <auto Member>
double message(const NodeStats& node) {
  return static_cast<double>(node.traffic.messages.*Member);
}
template <auto Member>
double socket(const NodeStats& node) {
  return static_cast<double>(node.traffic.sockets.*Member);
}
template <auto Member>
double churn(const NodeStats& node) {
  return static_cast<double>(node.traffic.churn.*Member);
}
template <auto Member>
double queue_host(const NodeStats& node) {
  return static_cast<double>(node.traffic.queues.*Member);
}
template <auto Member>
double damage_count(const NodeStats& node) {
  return static_cast<double>(node.traffic.damage.*Member);
}
double sync_latency_s(const NodeStats& node) { return static_cast<double>(node.process.sync_latency_us) / 1'000'000; }
double health_level(const NodeStats& node) {
  return static_cast<double>(std::ranges::find(kHealthNames, node.process.health) - std::begin(kHealthNames));
}
double logins(const NodeStats& node) {
  return static_cast<double>(node.traffic.churn.logins_accepted + node.traffic.churn.logins_refused);
}

template <auto Member>
double by_type(const QueueTypeStats& type) {
  return static_cast<double>(type.messages.*Member);
}
double delivered_by_type(const QueueTypeStats& type) { return static_cast<double>(type.messages.deliver_get()); }
template <broker::DeathReason Reason>
double dead(const DeadLetterStats& letters) {
  return static_cast<double>(letters.dead[static_cast<std::size_t>(Reason)]);
}

// ---- queues and connections ----

double count_in(const broker::Tracked<Counts>* counts, broker::MessageCounter counter) {
  return counts == nullptr ? 0 : static_cast<double>(counts->now.*counter);
}
template <auto Member>
double queue_count(const QueueListing& queue) {
  return queue.traffic == nullptr ? 0 : count_in(&queue.traffic->counts, Member);
}
template <auto Member>
double channel_count(const ChannelListing& channel) {
  return count_in(channel.channel.counts.get(), Member);
}
template <auto Member>
double connection_count(const SessionListing& connection) {
  return static_cast<double>(connection.session.session_state().sockets.now.*Member);
}
double publishers(const ChannelListing& channel) { return channel_count<&Counts::publish>(channel) > 0 ? 1 : 0; }

template <auto Member>
double stat(const QueueListing& queue) {
  return static_cast<double>(queue.stats->*Member);
}
double messages(const QueueListing& queue) { return static_cast<double>(queue.stats->ready + queue.stats->unacked); }

constexpr MetricSource kOneQueue =
    source<QueueListing>([](const QueueListing& one) { return one.definition.is_hidden() ? 0 : 1; });
constexpr MetricSource kOneConnection = source<SessionListing>([](const SessionListing&) { return 1; });
constexpr MetricSource kChannels =
    source<SessionListing>([](const SessionListing& one) { return one.session.channels(); });
constexpr MetricSource kConsumers =
    source<ChannelListing>([](const ChannelListing& one) { return one.channel.consumer_count(); });

constexpr Metric kMetrics[] = {
    {"", "connections", gauge, "Open connections", none, kOneConnection},
    {"", "channels", gauge, "Open channels", none, kChannels},
    {"", "consumers", gauge, "Consumers of the channels of this node", none, kConsumers},
    {"", "queues", gauge, "Queues whose owner is this node", none, kOneQueue},

    // Since the start of the node.
    {"", "global_publishers", gauge, "Channels that have published", protocol, publishers},
    {"", "global_consumers", gauge, "Consumers of the channels of this node", protocol, kConsumers},
    {"", "global_messages_received_total", counter, "Messages received from publishers", protocol,
     message<&Counts::publish>},
    {"", "global_messages_received_confirm_total", counter, "Messages received on channels that confirm", protocol,
     message<&Counts::publish_confirming>},
    {"", "global_messages_routed_total", counter, "Copies of messages sent to queues", protocol,
     message<&Counts::routed>},
    {"", "global_messages_unroutable_dropped_total", counter, "Messages without a queue that were dropped", protocol,
     message<&Counts::drop_unroutable>},
    {"", "global_messages_unroutable_returned_total", counter, "Messages without a queue that were returned", protocol,
     message<&Counts::return_unroutable>},
    {"", "global_messages_confirmed_total", counter, "Messages confirmed to their publishers", protocol,
     message<&Counts::confirm>},
    {"", "global_messages_delivered_total", counter, "Messages sent to clients", always, delivered_by_type},
    {"", "global_messages_delivered_consume_manual_ack_total", counter, "Messages sent to consumers that acknowledge",
     always, by_type<&Counts::deliver>},
    {"", "global_messages_delivered_consume_auto_ack_total", counter,
     "Messages sent to consumers that do not acknowledge", always, by_type<&Counts::deliver_no_ack>},
    {"", "global_messages_delivered_get_manual_ack_total", counter,
     "Messages fetched with basic.get, with acknowledgement", always, by_type<&Counts::get>},
    {"", "global_messages_delivered_get_auto_ack_total", counter,
     "Messages fetched with basic.get, without acknowledgement", always, by_type<&Counts::get_no_ack>},
    {"", "global_messages_get_empty_total", counter, "Calls of basic.get for an empty queue", always,
     by_type<&Counts::get_empty>},
    {"", "global_messages_redelivered_total", counter, "Messages sent to clients again", always,
     by_type<&Counts::redeliver>},
    {"", "global_messages_acknowledged_total", counter, "Messages acknowledged by clients", always,
     by_type<&Counts::ack>},
    {"", "global_messages_dead_lettered_expired_total", counter, "Messages that exceeded their time to live", always,
     dead<DeathReason::expired>},
    {"", "global_messages_dead_lettered_rejected_total", counter, "Messages that clients rejected", always,
     dead<DeathReason::rejected>},
    {"", "global_messages_dead_lettered_maxlen_total", counter, "Messages dropped because their queue was too long",
     always, dead<DeathReason::maxlen>},
    {"", "global_messages_dead_lettered_delivery_limit_total", counter, "Messages that exceeded their delivery limit",
     always, dead<DeathReason::delivery_limit>},
    {"", "global_messages_dead_lettered_confirmed_total", counter, "Dead letters that their target queues confirmed",
     always, source<DeadLetterStats>([](const DeadLetterStats& one) { return one.confirmed; })},
    {"", "message_size_bytes", histogram, "Sizes of the bodies from publishers", protocol,
     SizeHistogram([](const NodeStats& node) -> const broker::MessageSizes& { return node.traffic.sizes; })},

    {"auth_attempt_metrics", "auth_attempts_total", counter, "Logins", protocol, logins},
    {"auth_attempt_metrics", "auth_attempts_succeeded_total", counter, "Accepted logins", protocol,
     churn<&Churn::logins_accepted>},
    {"auth_attempt_metrics", "auth_attempts_failed_total", counter, "Refused logins", protocol,
     churn<&Churn::logins_refused>},
    {"connection_churn_metrics", "connections_opened_total", counter, "Connections that were opened", none,
     churn<&Churn::connection_created>},
    {"connection_churn_metrics", "connections_closed_total", counter, "Connections that were closed", none,
     churn<&Churn::connection_closed>},
    {"connection_churn_metrics", "channels_opened_total", counter, "Channels that were opened", none,
     churn<&Churn::channel_created>},
    {"connection_churn_metrics", "channels_closed_total", counter, "Channels that were closed", none,
     churn<&Churn::channel_closed>},
    {"connection_churn_metrics", "queues_declared_total", counter, "Declarations of queues, also of existing ones",
     none, churn<&Churn::queue_declared>},
    {"connection_churn_metrics", "queues_created_total", counter, "Queues that were created", none,
     churn<&Churn::queue_created>},
    {"connection_churn_metrics", "queues_deleted_total", counter, "Queues that were deleted", none,
     queue_host<&broker::QueueHostCounts::deleted>},
    {"node_persister_metrics", "msg_store_read_total", counter, "Messages read from disk", none,
     queue_host<&broker::QueueHostCounts::disk_reads>},
    {"node_persister_metrics", "msg_store_write_total", counter, "Messages written to disk", none,
     queue_host<&broker::QueueHostCounts::disk_writes>},

    {"", "alarms_memory_used_watermark", untyped, "1: the memory alarm of this node is in effect", none,
     source<NodeStats>([](const NodeStats& node) { return has_alarm(node, "memory"); })},
    {"", "alarms_free_disk_space_watermark", untyped, "1: the disk alarm of this node is in effect", none,
     source<NodeStats>([](const NodeStats& node) { return has_alarm(node, "disk"); })},
    {"", "alarms_file_descriptor_limit", untyped, "1: no file descriptors are left for new clients", none,
     source<NodeStats>([](const NodeStats& node) { return has_alarm(node, "file_descriptor_limit"); })},
    {"", "alarms_disk_failure", untyped, "1: the writes of this node fail or hang", none,
     source<NodeStats>([](const NodeStats& node) { return has_alarm(node, "disk_failure"); })},
    {"", "node_health", gauge, "0 healthy, 1 partly reachable, 2 slow disk, 3 failed disk", none, health_level},
    {"", "disk_sync_latency_seconds", gauge, "Median time of the recent small syncs of the WAL; 0: there were none",
     none, sync_latency_s},
    {"", "damaged_copies", gauge, "Copies of replicated queues on this node that are known to lack messages", none,
     damage_count<&DamageCounts::damaged_copies>},
    {"", "repaired_copies_total", counter, "Damaged copies that have caught up with their owners", none,
     damage_count<&DamageCounts::repaired_copies>},
    {"", "damaged_chunks_total", counter, "Reads that found a damaged chunk", none,
     damage_count<&DamageCounts::damaged_chunks>},
    {"", "repaired_chunks_total", counter, "Damaged chunks that were repaired from another copy", none,
     damage_count<&DamageCounts::repaired_chunks>},
    {"", "scrub_passes_total", counter, "Complete passes of the scrub, summed over the shards", none,
     damage_count<&DamageCounts::scrub_passes>},
    {"", "scrubbed_chunks_total", counter, "Chunks that the scrub has read", none,
     damage_count<&DamageCounts::scrubbed_chunks>},
    {"", "unreachable_cluster_peers_count", gauge, "Nodes of the cluster that this node does not reach", none,
     source<NodeStats>(
         [](const NodeStats& node) { return std::ranges::count(node.peers, false, &PeerStats::is_reachable); })},
    {"", "erlang_vm_dist_node_state", gauge, "State of the link to another node: 1 pending, 3 up", always,
     source<PeerStats>([](const PeerStats& peer) { return peer.is_reachable ? 3 : 1; })},
    {"", "messages_removed_total", counter, "Messages that are gone although no consumer has acked them", always,
     source<RemovalStats>([](const RemovalStats& removed) { return removed.messages; })},
    {"", "divergent_messages", gauge, "Messages from the losing side of a partition that are not republished yet", none,
     source<NodeStats>([](const NodeStats& node) { return node.traffic.divergent_messages; })},
    {"", "password_hashes_waiting", gauge, "Logins and changes of passwords that wait for a slow hash", none,
     process<&ProcessStatus::password_hashes_waiting>},
    {"", "password_hashes_dropped_total", counter, "Slow hashes that were not computed because too many waited", none,
     process<&ProcessStatus::password_hashes_dropped>},
    {"", "http_logins_failed_total", counter, "HTTP requests with a wrong name or password, or of a blocked user", none,
     process<&ProcessStatus::http_logins_failed>},
    {"", "http_requests_waiting", gauge, "HTTP requests that wait because too many are in progress", none,
     process<&ProcessStatus::http_requests_waiting>},
    {"", "http_requests_rejected_total", counter, "HTTP requests that ended because too many were in progress", none,
     process<&ProcessStatus::http_requests_rejected>},
    {"", "certificate_expiry_timestamp_seconds", gauge, "Time at which the first certificate of a file expires", always,
     source<CertificateStats>([](const CertificateStats& file) { return file.expires_at_s; })},

    {"", "registry_services", gauge, "Services in the registry", none, of_registry<&RegistryStats::services>},
    {"", "registry_instances", gauge, "Registered instances", none, of_registry<&RegistryStats::instances>},
    {"", "registry_configs", gauge, "Configuration values", none, of_registry<&RegistryStats::values>},
    {"", "registry_size_bytes", gauge, "Size of instances and values", none, of_registry<&RegistryStats::bytes>},
    {"", "registry_history_bytes", gauge, "Size of the history of values", none,
     of_registry<&RegistryStats::history_bytes>},
    {"", "registry_subscriptions", gauge, "Subscriptions to services at this node", none,
     of_registry<&RegistryStats::subscriptions>},
    {"", "registry_listeners", gauge, "Listeners of values at this node", none, of_registry<&RegistryStats::listeners>},
    {"", "registry_connections", gauge, "Registry clients of this node", none,
     of_registry<&RegistryStats::connections>},

    {"node_coarse_metrics", "process_open_fds", gauge, "Open file descriptors", none,
     process<&ProcessStatus::descriptors_used>},
    {"node_coarse_metrics", "process_open_tcp_sockets", gauge, "Sockets of clients", none,
     process<&ProcessStatus::connections>},
    {"node_coarse_metrics", "process_resident_memory_bytes", gauge, "Resident memory of the process", none,
     process<&ProcessStatus::memory_resident_bytes>},
    {"node_coarse_metrics", "disk_space_available_bytes", gauge, "Free disk space for messages", none,
     process<&ProcessStatus::disk_free_bytes>},
    {"node_metrics", "process_max_fds", gauge, "Limit of file descriptors", none,
     process<&ProcessStatus::descriptors_limit>},
    {"node_metrics", "process_max_tcp_sockets", gauge, "Limit of sockets", none,
     process<&ProcessStatus::descriptors_limit>},
    {"node_metrics", "resident_memory_limit_bytes", gauge, "Memory watermark, above which publishers are blocked", none,
     process<&ProcessStatus::memory_limit_bytes>},
    {"node_metrics", "disk_space_available_limit_bytes", gauge,
     "Limit of free disk space, below which publishers are blocked", none,
     process<&ProcessStatus::disk_free_limit_bytes>},
    {"node_metrics", "erlang_uptime_seconds", gauge, "Time since the start of the node", none,
     process<&ProcessStatus::uptime_s>},

    // The Raft group that replicates the definitions, under the names of the releases 3.x and 4.x.
    {"ra_metrics", "raft_term_total", counter, "Current Raft term", none, controller<&raft::Status::term>},
    {"ra_metrics", "raft_log_commit_index", gauge, "Last committed entry of the Raft log", none,
     controller<&raft::Status::commit>},
    {"ra_metrics", "raft_log_last_applied_index", gauge, "Last applied entry of the Raft log", none,
     controller<&raft::Status::applied>},
    {"ra_metrics", "raft_log_last_written_index", gauge, "Last entry of the Raft log", none, last_index},
    {"ra_metrics", "raft_log_snapshot_index", gauge, "Last entry of the Raft log that the snapshot contains", none,
     controller<&raft::Status::snapshot>},
    {"ra_metrics", "raft_entry_commit_latency_seconds", gauge, "Time in which a recent entry was committed", none,
     commit_latency_s},
    {"ra_metrics", "raft_term", gauge, "Current Raft term", none, controller<&raft::Status::term>},
    {"ra_metrics", "raft_commit_index", gauge, "Last committed entry of the Raft log", none,
     controller<&raft::Status::commit>},
    {"ra_metrics", "raft_last_applied", gauge, "Last applied entry of the Raft log", none,
     controller<&raft::Status::applied>},
    {"ra_metrics", "raft_last_written_index", gauge, "Last entry of the Raft log", none, last_index},
    {"ra_metrics", "raft_snapshot_index", gauge, "Last entry of the Raft log that the snapshot contains", none,
     controller<&raft::Status::snapshot>},
    {"ra_metrics", "raft_commit_latency_seconds", gauge, "Time in which a recent entry was committed", none,
     commit_latency_s},

    {"queue_coarse_metrics", "queue_messages_ready", gauge, "Messages that are ready for delivery", object,
     stat<&broker::QueueStats::ready>},
    {"queue_coarse_metrics", "queue_messages_unacked", gauge, "Messages that were delivered and not acknowledged yet",
     object, stat<&broker::QueueStats::unacked>},
    {"queue_coarse_metrics", "queue_messages", gauge, "Ready and unacknowledged messages", object, messages},
    {"queue_consumer_count", "queue_consumers", gauge, "Consumers of the queue", object,
     stat<&broker::QueueStats::consumers>},
    {"queue_metrics", "queue_consumers", gauge, "Consumers of the queue", object, stat<&broker::QueueStats::consumers>},
    {"queue_metrics", "queue_process_memory_bytes", gauge, "Memory of the queue and its messages", object,
     stat<&broker::QueueStats::footprint_bytes>},
    {"queue_metrics", "queue_messages_ready_bytes", gauge, "Size of the bodies that are ready for delivery", object,
     stat<&broker::QueueStats::ready_body_bytes>},
    {"queue_metrics", "queue_disk_reads_total", counter, "Messages of the queue read from disk", object,
     queue_count<&Counts::disk_reads>, queue_host<&broker::QueueHostCounts::disk_reads>},
    {"queue_metrics", "queue_disk_writes_total", counter, "Messages of the queue written to disk", object,
     queue_count<&Counts::disk_writes>, queue_host<&broker::QueueHostCounts::disk_writes>},
    {"queue_delivery_metrics", "queue_get_ack_total", counter, "Messages fetched with basic.get, with acknowledgement",
     object, queue_count<&Counts::get>, message<&Counts::get>},
    {"queue_delivery_metrics", "queue_get_total", counter, "Messages fetched with basic.get, without acknowledgement",
     object, queue_count<&Counts::get_no_ack>, message<&Counts::get_no_ack>},
    {"queue_delivery_metrics", "queue_messages_delivered_ack_total", counter,
     "Messages sent to consumers that acknowledge", object, queue_count<&Counts::deliver>, message<&Counts::deliver>},
    {"queue_delivery_metrics", "queue_messages_delivered_total", counter,
     "Messages sent to consumers that do not acknowledge", object, queue_count<&Counts::deliver_no_ack>,
     message<&Counts::deliver_no_ack>},
    {"queue_delivery_metrics", "queue_messages_redelivered_total", counter, "Messages sent to clients again", object,
     queue_count<&Counts::redeliver>, message<&Counts::redeliver>},
    {"queue_delivery_metrics", "queue_messages_acked_total", counter, "Messages acknowledged by clients", object,
     queue_count<&Counts::ack>, message<&Counts::ack>},
    {"queue_delivery_metrics", "queue_get_empty_total", counter, "Calls of basic.get for an empty queue", object,
     queue_count<&Counts::get_empty>, message<&Counts::get_empty>},
    {"channel_queue_exchange_metrics", "queue_messages_published_total", counter, "Messages sent to the queue", object,
     queue_count<&Counts::publish>, message<&Counts::routed>},

    {"connection_coarse_metrics", "connection_incoming_bytes_total", counter, "Bytes received from the client", object,
     connection_count<&broker::SocketCounts::recv_oct>, socket<&broker::SocketCounts::recv_oct>},
    {"connection_coarse_metrics", "connection_outgoing_bytes_total", counter, "Bytes sent to the client", object,
     connection_count<&broker::SocketCounts::send_oct>, socket<&broker::SocketCounts::send_oct>},
    {"connection_metrics", "connection_incoming_packets_total", counter, "Reads from the socket", object,
     connection_count<&broker::SocketCounts::recv_cnt>, socket<&broker::SocketCounts::recv_cnt>},
    {"connection_metrics", "connection_outgoing_packets_total", counter, "Writes to the socket", object,
     connection_count<&broker::SocketCounts::send_cnt>, socket<&broker::SocketCounts::send_cnt>},
    {"connection_metrics", "connection_channels", gauge, "Channels of the connection", object, kChannels},

    {"channel_metrics", "channel_consumers", gauge, "Consumers of the channel", object, kConsumers},
    {"channel_metrics", "channel_messages_unacked", gauge, "Messages that were delivered and not acknowledged yet",
     object, source<ChannelListing>([](const ChannelListing& one) { return one.channel.unacked.size(); })},
    {"channel_metrics", "channel_messages_unconfirmed", gauge, "Messages that were published and not confirmed yet",
     object, source<ChannelListing>([](const ChannelListing& one) { return one.channel.unconfirmed.open(); })},
    {"channel_metrics", "channel_messages_uncommitted", gauge, "Messages of a transaction that is not committed yet",
     object, source<ChannelListing>([](const ChannelListing& one) { return uncommitted_publishes(one.channel); })},
    {"channel_metrics", "channel_acks_uncommitted", gauge,
     "Acknowledgements of a transaction that is not committed yet", object,
     source<ChannelListing>([](const ChannelListing& one) { return uncommitted_acks(one.channel); })},
    {"channel_metrics", "consumer_prefetch", gauge, "Limit of unacknowledged messages for each new consumer", object,
     source<ChannelListing>([](const ChannelListing& one) { return one.channel.prefetch; })},
    {"channel_metrics", "channel_prefetch", gauge, "Limit of unacknowledged messages for the whole channel", object,
     source<ChannelListing>([](const ChannelListing& one) { return one.channel.shared_prefetch.limit; })},
    {"channel_exchange_metrics", "channel_messages_published_total", counter, "Messages received from the publisher",
     object, channel_count<&Counts::publish>, message<&Counts::publish>},
    {"channel_exchange_metrics", "channel_messages_confirmed_total", counter, "Messages confirmed to the publisher",
     object, channel_count<&Counts::confirm>, message<&Counts::confirm>},
    {"channel_exchange_metrics", "channel_messages_unroutable_returned_total", counter,
     "Messages without a queue that were returned", object, channel_count<&Counts::return_unroutable>,
     message<&Counts::return_unroutable>},
    {"channel_exchange_metrics", "channel_messages_unroutable_dropped_total", counter,
     "Messages without a queue that were dropped", object, channel_count<&Counts::drop_unroutable>,
     message<&Counts::drop_unroutable>},
    {"channel_queue_metrics", "channel_get_ack_total", counter, "Messages fetched with basic.get, with acknowledgement",
     object, channel_count<&Counts::get>, message<&Counts::get>},
    {"channel_queue_metrics", "channel_get_total", counter, "Messages fetched with basic.get, without acknowledgement",
     object, channel_count<&Counts::get_no_ack>, message<&Counts::get_no_ack>},
    {"channel_queue_metrics", "channel_messages_delivered_ack_total", counter,
     "Messages sent to consumers that acknowledge", object, channel_count<&Counts::deliver>, message<&Counts::deliver>},
    {"channel_queue_metrics", "channel_messages_delivered_total", counter,
     "Messages sent to consumers that do not acknowledge", object, channel_count<&Counts::deliver_no_ack>,
     message<&Counts::deliver_no_ack>},
    {"channel_queue_metrics", "channel_messages_redelivered_total", counter, "Messages sent to clients again", object,
     channel_count<&Counts::redeliver>, message<&Counts::redeliver>},
    {"channel_queue_metrics", "channel_messages_acked_total", counter, "Messages acknowledged by clients", object,
     channel_count<&Counts::ack>, message<&Counts::ack>},
    {"channel_queue_metrics", "channel_get_empty_total", counter, "Calls of basic.get for an empty queue", object,
     channel_count<&Counts::get_empty>, message<&Counts::get_empty>},
};

constexpr Metric kClusterMetrics[] = {
    {"vhost_status", "vhost_status", gauge, "1: the vhost is available", object,
     source<VhostStats>([](const VhostStats&) { return 1; })},
    {"exchange_names", "exchange_name", gauge, "Always 1, for the names of the exchanges", object,
     source<ExchangeStats>([](const ExchangeStats&) { return 1; })},
    {"exchange_bindings", "exchange_bindings", gauge, "Bindings with this exchange as their source", object,
     source<ExchangeStats>([](const ExchangeStats& one) { return one.exchange.outgoing_count; })},
};

}  // namespace

std::span<const Metric> info_metrics() { return kInfo; }
std::span<const Metric> metrics() { return kMetrics; }
std::span<const Metric> cluster_metrics() { return kClusterMetrics; }

}  // namespace warren::manage
