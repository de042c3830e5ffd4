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
  std::string interface;  // "[::]"
  std::uint16_t port = 0;
  std::string protocol;  // "amqp", "clustering", ...
  std::string purpose;
};

// The names of broker::NodeHealth, by its values.
inline constexpr std::string_view kHealthNames[] = {"healthy", "partly_reachable", "slow_disk", "failed_disk"};
inline constexpr std::string_view kHealthy = kHealthNames[0];

// A time in which the thread of a shard took no input, divided by what it did instead.
struct StallTimes {
  std::int64_t step_ms = 0;         // it computed, or waited for another thread
  std::int64_t file_ms = 0;         // it waited for a disk
  std::int64_t unscheduled_ms = 0;  // it had no core, or the process was paused

  std::int64_t total_ms() const { return step_ms + file_ms + unscheduled_ms; }
  // Names the largest part, in words that follow "it was".
  std::string_view cause() const {
    if (unscheduled_ms >= step_ms && unscheduled_ms >= file_ms) return "not scheduled";
    return file_ms >= step_ms ? "in a file operation" : "busy processing";
  }
};

// The stalls of all shards of a node.
struct StallCounts {
  // With default settings, a stall of this length comes close to a failover.
  static constexpr std::int64_t kLong_ms = 500;

  std::uint64_t count = 0;  // like the times, since the start
  StallTimes times = {};
  std::optional<StallTimes> last_long = {};  // none: there was no long one in the last five minutes
};

struct MemberStatus {
  std::string name;
  std::string kind;  // "disc", "ram", "witness"
  bool running = false;
  bool draining = false;
  std::string version;                    // empty: unknown
  std::vector<Listener> listeners;        // for running members whose listeners are known
  std::vector<std::string> alarms;        // "memory", "disk", ...
  std::vector<std::string> cannot_see;    // running members without a connection to this one
  bool is_reachable = false;              // the responding node receives its heartbeats
  std::vector<std::string> reaches = {};  // members whose heartbeats it receives; empty if it is unreachable
  std::string refusal = {};  // why it and the responding node refuse to connect, though both run; empty: they do not
  std::string_view health = kHealthy;                              // one of kHealthNames
  std::uint32_t sync_latency_us = 0;                               // see cluster::DiskStatus; zero: unknown
  bool is_awaited = false;                                         // it is unreachable, but not considered failed yet
  cluster::Outlook outlook_without = cluster::Outlook::continues;  // of the other members, if this one fails
};

struct ClusterStatus {
  std::string cluster_name;
  std::string node;    // the responding node
  std::string leader;  // of the controller, as far as the responding node knows; empty: none
  std::vector<MemberStatus> members;
  std::string waits_for = {};     // why the responding node does not serve clients yet; empty: it does
  std::string no_majority = {};   // missing members, as text; empty: the responding node reaches a majority
  std::string most_current = {};  // the reachable node on which force_boot loses least; empty: none has the definitions
  std::size_t target_group_size = 0;  // the setting of the responding node; see cluster::PlacementSettings
  bool restores_members = true;       // its setting is_automatic
  FeatureLevel feature_level = kFirstFeatureLevel;  // committed
  // The members whose level is below that of another one, and which therefore keep the cluster's from rising.
  std::vector<std::string> outdated_members = {};
  broker::ClusterMode cluster_mode = broker::ClusterMode::majority;  // of the responding node
  cluster::Outlook outlook = cluster::Outlook::continues;            // of the responding node
  bool is_needed_for_majority = false;  // the responding node; see ClusterShape::needs_for_majority()
};

// "Memory alarm on node w1@localhost"
std::string alarm_message(std::string_view resource, std::string_view node);

// Has the keys of `rabbitmqctl cluster_status --formatter json`, "leader", "health", "situation",
// "needed_for_majority" and those of add_feature_level().
JsonValue value_of(const ClusterStatus& status);

// Sets "feature_level" and "feature_level_waits_for".
void add_feature_level(JsonMap& cells, const ClusterStatus& status);
// Describes these two cells: "Feature level: 1, waits for the upgrade of b@h". Empty: they are missing.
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
  std::vector<CertificateExpiry> certificate_expiries;  // of all certificates in the file
  std::vector<CertificateExpiry> ca_expiries;
  std::string reload_error = {};  // why the files as they are now are not in use; empty: they are
};

// A line of the log that reports a lasting fault, or the last of several lines that differ only in numbers.
struct LoggedProblem {
  LastingFault fault = LastingFault::none;
  std::string text;
  std::uint64_t count = 0;
};

// The cluster secrets that a process accepts, by their fingerprints.
struct SecretStatus {
  std::string first = {};
  std::string second = {};       // empty: it has only one
  bool is_file_changed = false;  // the file is valid, and differs from these secrets
  std::string file_error = {};   // empty: the file is valid
  bool is_short = false;         // one of them has so few characters that it can be guessed
};

// Settings of external backends that allow more than operators usually intend.
struct LoginRisks {
  std::vector<std::string> unprotected_backends = {};  // on another host, without TLS or without a check of it
  bool has_unrestricted_ldap = false;                  // every user of the directory has all permissions
};

// Facts about a process that only `doctor` needs.
struct ProcessFindings {
  std::vector<LoggedProblem> logged = {};
  std::string configuration_error = {};           // of the files as they are now; empty: they are valid
  std::set<std::string> loopback_users = {};      // may log in only from the node's host
  std::vector<std::string> stalled_peers = {};    // reachable nodes that do not process what this one sends
  std::vector<std::string> seeds_elsewhere = {};  // seed nodes that are in another cluster
  SecretStatus secrets = {};
  std::uint64_t vhost_definition_bytes_max = 0;  // see cluster::DefinitionLimits; zero: no limit
  std::vector<QueueId> suspended_queues = {};
  LoginRisks login_risks = {};
};

// Damage to the stored messages of a shard or a node. All but the first count since the start of the process.
struct DamageCounts {
  std::uint64_t damaged_replicas = 0;  // copies of replicated queues that are known to lack messages now
  std::uint64_t repaired_replicas = 0;
  std::uint64_t damaged_chunks = 0;  // one that cannot be repaired counts again at a later read
  std::uint64_t repaired_chunks = 0;
  std::uint64_t scrub_passes = 0;  // complete ones; each shard makes its own
  std::uint64_t scrubbed_chunks = 0;

  DamageCounts& operator+=(const DamageCounts& more);
};

// The scheduled backups of one node.
struct BackupStatus {
  std::string directory;
  std::int64_t interval_s = 0;
  std::optional<std::int64_t> newest_s = {};  // Unix time at which the newest complete one of this cluster began
  std::string last_error = {};                // of the last attempt; empty: it has succeeded
  std::string of_other_cluster = {};          // the name of the newest backup of another cluster; empty: there is none
};

// An external backend for logins, as one node sees it. The numbers count since the start of the process.
struct BackendStatus {
  std::string name;
  std::uint64_t granted = 0;
  std::uint64_t refused = 0;
  std::uint64_t failed = 0;
  std::uint64_t dropped = 0;     // requests that it never got, because they waited too long or among too many
  std::uint64_t cache_hits = 0;  // likewise, because the cache had their answers
  std::uint64_t time_ms = 0;     // that its answers have taken together
  std::uint64_t waiting = 0;     // requests at present, with those in progress
  std::string last_error = {};   // empty: it has answered since
};

struct ProcessStatus {
  std::string node;
  std::string version;
  std::int64_t pid = 0;
  std::int64_t uptime_s = 0;
  bool app_running = false;
  std::string waits_for = {};  // why the node does not serve clients yet; empty: it does
  bool is_joining = false;     // see cluster::MembershipView
  bool paused = false;         // by pause-minority
  bool forces_boot = false;    // RABBITMQ_FORCE_BOOT is set
  bool draining = false;
  std::string data_directory;
  std::string config_file;  // empty: none
  std::string log_file;     // empty: standard output
  std::vector<std::string> alarms;
  std::uint64_t memory_used_bytes = 0;      // by messages
  std::uint64_t memory_resident_bytes = 0;  // of the process; the memory alarm compares it with the limit
  std::uint64_t memory_mapped_bytes = 0;    // the part of that which is the binary, libraries and mapped files
  std::uint64_t memory_limit_bytes = 0;
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t disk_free_limit_bytes = 0;
  std::uint64_t descriptors_used = 0;
  std::uint64_t descriptors_limit = 0;
  std::uint64_t connections = 0;
  std::optional<std::uint32_t> connection_limit = {};  // connection_max
  std::uint64_t queues = 0;
  std::uint64_t vhosts = 0;
  std::uint64_t shards = 0;
  std::uint32_t target_cluster_size = 1;  // target_cluster_size_hint
  std::vector<Listener> listeners;
  std::vector<ListenerCertificates> certificates = {};
  std::int64_t time_s = 0;  // Unix time of this status
  bool has_suspended_listeners = false;
  std::vector<std::string> auth_mechanisms = {};  // that AMQP clients may choose
  std::vector<BackendStatus> auth_backends = {};
  std::vector<std::string> setting_notices = {};  // of the start: what has no effect, and why
  std::uint64_t password_hashes_waiting = 0;
  std::uint64_t password_hashes_dropped = 0;  // like the next two, since the start
  std::uint64_t http_logins_failed = 0;
  std::uint64_t http_requests_rejected = 0;  // by the quota of their user
  std::uint64_t http_requests_waiting = 0;
  std::uint64_t registry_connections = 0;
  std::uint64_t registry_connection_limit = 0;  // zero: the registry is off
  std::string_view health = kHealthy;           // one of kHealthNames
  std::uint32_t sync_latency_us = 0;            // see cluster::DiskStatus; zero: there was no recent sync
  std::optional<DamageCounts> damage = {};      // none: not every shard has reported
  StallCounts stalls = {};
  std::optional<BackupStatus> backups = {};  // none: the node makes none by itself
};

// The age of the newest scheduled backup, or of the process if there is none. Requires: `status.backups` is set.
inline std::int64_t backup_age_s(const ProcessStatus& status) {
  return status.backups->newest_s ? status.time_s - *status.backups->newest_s : status.uptime_s;
}

JsonValue value_of(const ProcessStatus& status);
// Adds "health", "sync_latency_us" and "damage", which `status` and the node's object in the HTTP API share.
void add_health_cells(JsonMap& cells, const ProcessStatus& status);

}  // namespace warren::manage
