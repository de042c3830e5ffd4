// The results of cluster_status and status.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/features.hpp"
#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "base/text/json.hpp"
#include "broker/catalog/cluster_mode.hpp"
#include "cluster/controller/outlook.hpp"

namespace warren::manage {

struct Listener {
  std::string interface;  // the listening address, such as "[::]"
  std::uint16_t port = 0;
  std::string protocol;  // "amqp", "clustering", ...
  std::string purpose;
};

// The names of the broker::NodeHealth values, in order.
inline constexpr std::string_view kHealthNames[] = {"healthy", "partly_reachable", "slow_disk", "failed_disk"};
inline constexpr std::string_view kHealthy = kHealthNames[0];

// The duration of a stall, in which a shard's thread processed no input, broken down by cause.
struct StallTimes {
  std::int64_t step_ms = 0;         // time spent computing, or waiting for another thread
  std::int64_t file_ms = 0;         // time spent waiting for a disk
  std::int64_t unscheduled_ms = 0;  // time in which the thread was not scheduled, or the process was paused

  std::int64_t total_ms() const { return step_ms + file_ms + unscheduled_ms; }
  // Describes the main cause, as a phrase that follows "it was".
  std::string_view cause() const {
    if (unscheduled_ms >= step_ms && unscheduled_ms >= file_ms) return "not scheduled";
    return file_ms >= step_ms ? "in a file operation" : "busy processing";
  }
};

// The stalls of all shards of a node.
struct StallCounts {
  // The duration from which a stall counts as long. With default settings, such a stall almost causes a failover.
  static constexpr std::int64_t kLong_ms = 500;

  std::uint64_t count = 0;  // the number of stalls since the process started; `times` is cumulative too
  StallTimes times = {};
  std::optional<StallTimes> last_long = {};  // the last long stall; nullopt if there was none in the last five minutes
};

struct MemberStatus {
  std::string name;
  std::string kind;  // "disc", "ram", "witness"
  bool running = false;
  bool draining = false;
  std::string version;                  // the member's software version; empty if unknown
  std::vector<Listener> listeners;      // set only for running members whose listeners are known
  std::vector<std::string> alarms;      // the member's active alarms, such as "memory" or "disk"
  std::vector<std::string> cannot_see;  // running members without a connection to this one
  bool is_reachable = false;            // the responding node receives this member's heartbeats
  // The members whose heartbeats this member receives; empty if it is unreachable.
  std::vector<std::string> reaches = {};
  // Why this member and the responding node refuse to connect although both are running; otherwise empty.
  std::string refusal = {};
  std::string_view health = kHealthy;  // the member's health, as one of kHealthNames
  std::uint32_t sync_latency_us = 0;   // the median duration of the member's recent small WAL fsyncs; 0 if unknown
  bool is_awaited = false;             // the member is unreachable, but not considered failed yet
  cluster::Outlook outlook_without = cluster::Outlook::continues;  // what happens to the others if this member fails
};

struct ClusterStatus {
  std::string cluster_name;
  std::string node;    // the responding node
  std::string leader;  // the controller's leader, as far as the responding node knows; may be empty
  std::vector<MemberStatus> members;
  std::string waits_for = {};    // why the responding node does not serve clients yet; empty if it does
  std::string no_majority = {};  // describes the missing members; empty if the responding node reaches a majority
  // The reachable node on which force_boot would lose the least data; empty if no such node stores the definitions.
  std::string most_current = {};
  // The responding node's setting for the minimum number of members of a quorum queue.
  std::size_t target_group_size = 0;
  // The responding node is configured to restore missing queue members automatically (PlacementSettings::is_automatic).
  bool restores_members = true;
  FeatureLevel feature_level = kFirstFeatureLevel;  // the feature level that the cluster has committed
  // The members whose feature level is lower than another member's, which keeps the cluster's level from rising.
  std::vector<std::string> outdated_members = {};
  // What the responding node may currently do without its peers.
  broker::ClusterMode cluster_mode = broker::ClusterMode::majority;
  // What the responding node does if the unreachable nodes stay away.
  cluster::Outlook outlook = cluster::Outlook::continues;
  // The cluster has three or more nodes, and would have no majority of running voters without the responding node.
  bool is_needed_for_majority = false;
};

// Returns a message such as "Memory alarm on node w1@localhost".
std::string alarm_message(std::string_view resource, std::string_view node);

// Returns a map with the keys of `rabbitmqctl cluster_status --formatter json`, "leader", "health", "situation",
// "needed_for_majority" and those of add_feature_level().
JsonValue value_of(const ClusterStatus& status);

// Sets "feature_level" and "feature_level_waits_for".
void add_feature_level(JsonMap& cells, const ClusterStatus& status);
// Formats the cells from add_feature_level(), as in "Feature level: 1, waits for the upgrade of b@h". Returns an empty
// string if they are missing.
std::string feature_level_text(const JsonMap& cells);

struct CertificateExpiry {
  std::int64_t time_s = 0;  // Unix time
  std::string date;         // "2026-01-31 09:05:00", in UTC
};

// The certificates of a listener with TLS.
struct ListenerCertificates {
  Listener listener;
  std::string certificate_file;
  std::string ca_file;
  std::vector<CertificateExpiry> certificate_expiries;  // the expiry of each certificate in `certificate_file`
  std::vector<CertificateExpiry> ca_expiries;
  std::string reload_error = {};  // why the current files could not be loaded; empty if they are in use
};

// A log line that reports a persistent problem. Of several lines that differ only in numbers, the last one is kept.
struct LoggedProblem {
  LastingFault fault = LastingFault::none;
  std::string text;
  std::uint64_t count = 0;
};

// The cluster secrets that a process accepts, by their fingerprints.
struct SecretStatus {
  std::string first = {};
  std::string second = {};       // the second secret's fingerprint; empty if there is only one secret
  bool is_file_changed = false;  // the secret file is valid, but differs from the secrets in use
  std::string file_error = {};   // why the secret file is invalid; empty if it is valid
  bool is_short = false;         // one of the secrets is short enough to be guessed
};

// Settings of external backends that allow more than operators usually intend.
struct LoginRisks {
  std::vector<std::string> unprotected_backends = {};  // remote backends without TLS or certificate verification
  bool has_unrestricted_ldap = false;                  // every LDAP user has all permissions
};

// Facts about a process that only `doctor` needs.
struct ProcessFindings {
  std::vector<LoggedProblem> logged = {};
  std::string configuration_error = {};         // the error in the current configuration files; empty if they are valid
  std::set<std::string> loopback_users = {};    // the users who may log in only from the node's host
  std::vector<std::string> stalled_peers = {};  // reachable nodes that do not process what this one sends
  std::vector<std::string> seeds_elsewhere = {};  // seed nodes that are in another cluster
  SecretStatus secrets = {};
  std::uint64_t vhost_definition_bytes_max = 0;  // the memory limit for one vhost's definitions; 0 for no limit
  std::vector<QueueId> suspended_queues = {};
  LoginRisks login_risks = {};
};

// Damage to the stored messages of a shard or node. All fields but the first are cumulative since the process started.
struct DamageCounts {
  std::uint64_t damaged_replicas = 0;  // replicas that are currently known to lack messages
  std::uint64_t repaired_replicas = 0;
  // The number of times that a damaged chunk was found; a chunk that cannot be repaired counts again at each read.
  std::uint64_t damaged_chunks = 0;
  std::uint64_t repaired_chunks = 0;
  std::uint64_t scrub_passes = 0;  // completed passes; each shard scrubs separately
  std::uint64_t scrubbed_chunks = 0;

  DamageCounts& operator+=(const DamageCounts& more);
};

// The scheduled backups of one node.
struct BackupStatus {
  std::string directory;
  std::int64_t interval_s = 0;
  std::optional<std::int64_t> newest_s = {};  // Unix time at which this cluster's newest complete backup began
  std::string last_error = {};                // the error of the last attempt; empty if it succeeded
  std::string of_other_cluster = {};          // the name of the newest backup that belongs to another cluster, if any
};

// An external authentication backend, as one node sees it. The counters are cumulative since the process started.
struct BackendStatus {
  std::string name;
  std::uint64_t granted = 0;
  std::uint64_t refused = 0;
  std::uint64_t failed = 0;
  std::uint64_t dropped = 0;     // requests never sent, because they waited too long or too many were waiting
  std::uint64_t cache_hits = 0;  // requests answered from the cache
  std::uint64_t time_ms = 0;     // total response time
  std::uint64_t waiting = 0;     // requests currently queued or in progress
  std::string last_error = {};   // the backend's last error; empty if it has answered since
};

struct ProcessStatus {
  std::string node;
  std::string version;
  std::int64_t pid = 0;
  std::int64_t uptime_s = 0;
  bool app_running = false;
  std::string waits_for = {};  // why the node does not serve clients yet; empty if it does
  bool is_joining = false;     // the node has joined a cluster, but does not know its members yet
  bool paused = false;         // the node has stopped serving clients because of a network partition
  bool forces_boot = false;    // RABBITMQ_FORCE_BOOT is set
  bool draining = false;
  std::string data_directory;
  std::string config_file;  // the configuration file's path; empty if there is none
  std::string log_file;     // the log file's path; empty if the node logs to standard output
  std::vector<std::string> alarms;
  std::uint64_t memory_used_bytes = 0;  // memory used by messages
  // The process's resident memory, which the memory alarm compares with the limit.
  std::uint64_t memory_resident_bytes = 0;
  std::uint64_t memory_mapped_bytes = 0;  // the resident part that belongs to the binary, libraries and mapped files
  std::uint64_t memory_limit_bytes = 0;
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t disk_free_limit_bytes = 0;
  std::uint64_t descriptors_used = 0;
  std::uint64_t descriptors_limit = 0;
  std::uint64_t connections = 0;
  std::optional<std::uint32_t> connection_limit = {};  // the connection_max setting, if set
  std::uint64_t queues = 0;
  std::uint64_t vhosts = 0;
  std::uint64_t shards = 0;
  std::uint32_t target_cluster_size = 1;  // the target_cluster_size_hint setting
  std::vector<Listener> listeners;
  std::vector<ListenerCertificates> certificates = {};
  std::int64_t time_s = 0;  // Unix time of this status
  bool has_suspended_listeners = false;
  std::vector<std::string> auth_mechanisms = {};  // the SASL mechanisms offered to AMQP clients
  std::vector<BackendStatus> auth_backends = {};
  std::vector<std::string> setting_notices = {};  // startup notices about settings that have no effect, and why
  std::uint64_t password_hashes_waiting = 0;
  // Password hash requests dropped since the process started. The next two counters are cumulative too.
  std::uint64_t password_hashes_dropped = 0;
  std::uint64_t http_logins_failed = 0;
  std::uint64_t http_requests_rejected = 0;  // requests rejected by the per-user quota
  std::uint64_t http_requests_waiting = 0;
  std::uint64_t registry_connections = 0;
  // The maximum number of service registry connections; 0 if the registry is disabled.
  std::uint64_t registry_connection_limit = 0;
  std::string_view health = kHealthy;       // the node's health, as one of kHealthNames
  std::uint32_t sync_latency_us = 0;        // the median duration of recent small WAL fsyncs; 0 if there were none
  std::optional<DamageCounts> damage = {};  // the damage counts of all shards; nullopt unless every shard has reported
  StallCounts stalls = {};
  std::optional<BackupStatus> backups = {};  // the state of scheduled backups; nullopt if the node makes none
};

// The age of the newest scheduled backup, or of the process if there is none. Requires: `status.backups` is set.
inline std::int64_t backup_age_s(const ProcessStatus& status) {
  return status.backups->newest_s ? status.time_s - *status.backups->newest_s : status.uptime_s;
}

JsonValue value_of(const ProcessStatus& status);
// Adds "health", "sync_latency_us" and "damage", which `status` and the node's object in the HTTP API share.
void add_health_cells(JsonMap& cells, const ProcessStatus& status);

}  // namespace warren::manage
