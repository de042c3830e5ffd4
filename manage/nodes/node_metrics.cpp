// The metrics of the node: its identity, its health, its resources, and its part in the cluster.
#include <algorithm>
#include <iterator>

#include "amqp/emulated_release.hpp"
#include "manage/core/metric_labels.hpp"
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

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

template <auto Member>
double controller_value(const NodeStats& node) {
  return static_cast<double>(node.controller.*Member);
}

double last_index(const NodeStats& node) { return static_cast<double>(node.controller.last.index); }

double commit_latency_s(const NodeStats& node) { return static_cast<double>(node.controller.commit_latency_ms) / 1000; }

bool has_alarm(const NodeStats& node, std::string_view alarm) {
  return std::ranges::find(node.process.alarms, alarm) != node.process.alarms.end();
}

double sync_latency_s(const NodeStats& node) { return static_cast<double>(node.process.sync_latency_us) / 1'000'000; }

template <auto Part>
double stall_time_s(const NodeStats& node) {
  return static_cast<double>(node.process.stalls.times.*Part) / 1000;
}

double backup_age(const NodeStats& node) {
  return node.process.backups ? static_cast<double>(backup_age_s(node.process)) : kNoSample;
}

double backup_interval(const NodeStats& node) {
  return node.process.backups ? static_cast<double>(node.process.backups->interval_s) : kNoSample;
}

double health_level(const NodeStats& node) {
  return static_cast<double>(std::ranges::find(kHealthNames, node.process.health) - std::begin(kHealthNames));
}

}  // namespace

std::span<const Metric> info_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "build_info", untyped, "Version information for this node", none, build_labels},
      {"", "identity_info", untyped, "Names of this node and its cluster", none, identity_labels},
  };
  return kRows;
}

std::span<const Metric> health_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"node_persister_metrics", "msg_store_read_total", counter, "Messages read from disk", none,
       queue_host_counter<&broker::QueueHostCounts::disk_reads>},
      {"node_persister_metrics", "msg_store_write_total", counter, "Messages written to disk", none,
       queue_host_counter<&broker::QueueHostCounts::disk_writes>},

      {"", "alarms_memory_used_watermark", untyped, "1 if a memory alarm is in effect on this node", none,
       metric_source<NodeStats>([](const NodeStats& node) { return has_alarm(node, "memory"); })},
      {"", "alarms_free_disk_space_watermark", untyped, "1 if a free disk space alarm is in effect on this node", none,
       metric_source<NodeStats>([](const NodeStats& node) { return has_alarm(node, "disk"); })},
      {"", "alarms_file_descriptor_limit", untyped, "1 if no file descriptors are left for new clients", none,
       metric_source<NodeStats>([](const NodeStats& node) { return has_alarm(node, "file_descriptor_limit"); })},
      {"", "alarms_disk_failure", untyped, "1 if disk writes on this node are failing or hanging", none,
       metric_source<NodeStats>([](const NodeStats& node) { return has_alarm(node, "disk_failure"); })},
      {"", "alarms_raised_total", counter, "Alarms that this node has raised, however short", none,
       metric_source<NodeStats>([](const NodeStats& node) { return node.alarms_raised; })},
      {"", "connections_closed_for_limit_total", counter,
       "Connections that this node has closed because they exceeded a limit", none,
       churn_counter<&broker::ChurnCounts::closed_for_limit>},
      {"", "node_running", gauge, "1 if the broker is running, 0 if it is stopped or waiting for its cluster", none,
       process_value<&ProcessStatus::app_running>},
      {"", "node_draining", gauge, "1 if this node is in maintenance mode", none,
       process_value<&ProcessStatus::draining>},
      {"", "node_health", gauge, "Node health: 0 healthy, 1 partly reachable, 2 slow disk, 3 failed disk", none,
       health_level},
      {"", "queues_without_node", gauge, "Queues in the cluster whose node has rejoined without its data", none,
       metric_source<NodeStats>([](const NodeStats& node) { return node.queues_without_node; })},
      {"", "queues_suspended", gauge, "Queues suspended on this node by --suspend-queue", none,
       metric_source<NodeStats>([](const NodeStats& node) { return node.suspended_queues; })},
      {"", "disk_sync_latency_seconds", gauge, "Median fsync latency of recent small WAL writes; 0 if there were none",
       none, sync_latency_s},
      {"", "backup_age_seconds", gauge,
       "Age of the newest scheduled backup, or process uptime if there is none; absent without a schedule", none,
       backup_age},
      {"", "backup_interval_seconds", gauge, "Interval between scheduled backups; absent without a schedule", none,
       backup_interval},
      {"", "shard_stalls_total", counter, "Number of times a worker thread stalled for 250 ms or more", none,
       metric_source<NodeStats>([](const NodeStats& node) { return node.process.stalls.count; })},
      {"", "shard_stall_step_seconds_total", counter, "Time worker threads were stalled in long computations", none,
       stall_time_s<&StallTimes::step_ms>},
      {"", "shard_stall_file_seconds_total", counter, "Time worker threads were stalled in file operations", none,
       stall_time_s<&StallTimes::file_ms>},
      {"", "shard_stall_unscheduled_seconds_total", counter,
       "Time worker threads were stalled waiting for a CPU or paused", none, stall_time_s<&StallTimes::unscheduled_ms>},
  };
  return kRows;
}

std::span<const Metric> peer_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "unreachable_cluster_peers_count", gauge, "Cluster nodes that this node cannot reach", none,
       metric_source<NodeStats>(
           [](const NodeStats& node) { return std::ranges::count(node.peers, false, &PeerStats::is_reachable); })},
      {"", "definitions_stale", gauge,
       "1 while this node's definitions may be out of date, so that confirms and unroutable messages wait", none,
       metric_source<NodeStats>([](const NodeStats& node) { return node.has_stale_definitions ? 1 : 0; })},
      {"", "stalled_cluster_peers", gauge, "Reachable nodes that are not processing traffic from this node", none,
       metric_source<NodeStats>(
           [](const NodeStats& node) { return std::ranges::count(node.peers, true, &PeerStats::is_stalled); })},
      {"", "erlang_vm_dist_node_state", gauge, "State of the link to another node: 1 pending, 3 up", always,
       metric_source<PeerStats>([](const PeerStats& peer) { return peer.is_reachable ? 3 : 1; })},
  };
  return kRows;
}

std::span<const Metric> process_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"node_coarse_metrics", "process_open_fds", gauge, "Open file descriptors", none,
       process_value<&ProcessStatus::descriptors_used>},
      {"node_coarse_metrics", "process_open_tcp_sockets", gauge, "Open client sockets", none,
       process_value<&ProcessStatus::connections>},
      {"node_coarse_metrics", "process_resident_memory_bytes", gauge, "Resident memory of the process", none,
       process_value<&ProcessStatus::memory_resident_bytes>},
      {"node_coarse_metrics", "disk_space_available_bytes", gauge, "Free disk space for messages", none,
       process_value<&ProcessStatus::disk_free_bytes>},
      {"node_metrics", "process_max_fds", gauge, "File descriptor limit", none,
       process_value<&ProcessStatus::descriptors_limit>},
      {"node_metrics", "process_max_tcp_sockets", gauge, "Socket limit", none,
       process_value<&ProcessStatus::descriptors_limit>},
      {"node_metrics", "resident_memory_limit_bytes", gauge,
       "Memory high watermark, above which publishers are blocked", none,
       process_value<&ProcessStatus::memory_limit_bytes>},
      {"node_metrics", "disk_space_available_limit_bytes", gauge,
       "Free disk space limit, below which publishers are blocked", none,
       process_value<&ProcessStatus::disk_free_limit_bytes>},
      {"node_metrics", "erlang_uptime_seconds", gauge, "Node uptime", none, process_value<&ProcessStatus::uptime_s>},
  };
  return kRows;
}

std::span<const Metric> raft_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      // The Raft group that replicates the definitions, under the names of the releases 3.x and 4.x.
      {"ra_metrics", "raft_term_total", counter, "Current Raft term", none, controller_value<&raft::Status::term>},
      {"ra_metrics", "raft_log_commit_index", gauge, "Index of the last committed Raft log entry", none,
       controller_value<&raft::Status::commit>},
      {"ra_metrics", "raft_log_last_applied_index", gauge, "Index of the last applied Raft log entry", none,
       controller_value<&raft::Status::applied>},
      {"ra_metrics", "raft_log_last_written_index", gauge, "Index of the last Raft log entry", none, last_index},
      {"ra_metrics", "raft_log_snapshot_index", gauge, "Index of the last Raft log entry in the snapshot", none,
       controller_value<&raft::Status::snapshot>},
      {"ra_metrics", "raft_entry_commit_latency_seconds", gauge, "Time taken to commit a recent Raft log entry", none,
       commit_latency_s},
      {"ra_metrics", "raft_term", gauge, "Current Raft term", none, controller_value<&raft::Status::term>},
      {"ra_metrics", "raft_commit_index", gauge, "Index of the last committed Raft log entry", none,
       controller_value<&raft::Status::commit>},
      {"ra_metrics", "raft_last_applied", gauge, "Index of the last applied Raft log entry", none,
       controller_value<&raft::Status::applied>},
      {"ra_metrics", "raft_last_written_index", gauge, "Index of the last Raft log entry", none, last_index},
      {"ra_metrics", "raft_snapshot_index", gauge, "Index of the last Raft log entry in the snapshot", none,
       controller_value<&raft::Status::snapshot>},
      {"ra_metrics", "raft_commit_latency_seconds", gauge, "Time taken to commit a recent Raft log entry", none,
       commit_latency_s},
  };
  return kRows;
}

}  // namespace warren::manage
