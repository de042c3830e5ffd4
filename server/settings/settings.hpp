// Settings of a node. The command line overrides the environment, which overrides the configuration files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/session/session_settings.hpp"
#include "cluster/controller/proposals/definition_limits.hpp"
#include "manage/core/admin_rules.hpp"
#include "registry/settings.hpp"
#include "server/settings/backup_settings.hpp"
#include "server/settings/cluster_settings.hpp"
#include "server/settings/config_file.hpp"
#include "server/settings/listener_settings.hpp"
#include "server/settings/log_settings.hpp"
#include "server/settings/login_settings.hpp"
#include "shovel/definitions/uri.hpp"

namespace warren::server {

struct Settings {
  std::string name = "warren@localhost";
  bool name_given = false;  // the operator has set `name`; if not, the node keeps the name stored with its data
  // The node name that version 0.4.0 derived from the same variables, if it differs from `name`. A node whose data
  // directory uses this name keeps it.
  std::string former_name;
  std::string data_dir = "./var";
  std::string data_base_dir;  // RABBITMQ_MNESIA_BASE, which contains one data directory per node name; may be empty
  std::string listen_address = "::";
  std::uint16_t amqp_port = 5672;
  std::uint16_t shards = 0;        // the shard count; if 0, it is chosen from the CPU cores and the memory watermark
  int poll_time_us = 60;           // how long a shard polls for the next event before it sleeps
  bool has_shard_affinity = true;  // sessions move to the shards of their queues
  bool port_auto = false;          // if a port is taken, use a free one
  std::string config_file;
  std::string
      pid_file;  // RABBITMQ_PID_FILE, or a file in data_base_dir; if empty, only the run directory has a pid file
  bool checks_config = false;    // check the configuration and exit, without starting the node
  std::string definitions_file;  // the file or directory of definitions to import (load_definitions)
  bool skips_unchanged_definitions = false;
  std::uint64_t memory_total_bytes = 0;  // overrides the detected total memory, unless 0
  double memory_watermark_relative = 0.6;
  std::uint64_t memory_watermark_bytes = 0;
  bool memory_watermark_absolute = false;  // use memory_watermark_bytes instead of memory_watermark_relative
  std::uint64_t disk_free_limit_bytes = 50'000'000;
  // The free disk limit as a multiple of the host's memory. If 0, disk_free_limit_bytes applies.
  double disk_free_limit_relative = 0;
  std::uint64_t hot_messages_bytes = 32 << 20;  // the limit for ready messages kept in memory
  std::uint64_t catch_up_max_bytes_per_s = 0;   // the rate limit for mirror catch-up; 0 for none
  // The time between passes over the stored messages; 0 disables scrubbing.
  std::int64_t scrub_interval_ms = 86'400'000;
  std::uint64_t scrub_bytes_per_s = 4 << 20;  // the scrub's read rate for all shards together; never 0
  bool compact = false;                       // shrink the store at start
  std::set<QueueId> suspended_queues;         // these queues serve no clients, and change nothing by themselves
  AmqpListenerSettings amqp;
  shovel::TlsOptions link_tls;  // amqp_client.ssl_options: the defaults of shovels, federation and migrations
  HttpListenerSettings management;
  HttpListenerSettings prometheus;
  MetricsSettings metrics;
  RegistryListenerSettings registry_listeners;
  registry::Settings registry;
  bool keeps_history = true;  // keep the history of counters, for rates in the HTTP API
  LogSettings log;
  BackupSettings backups;
  ClusterSettings cluster;
  cluster::DefinitionLimits definition_limits;
  broker::session::SessionSettings session;
  LoginSettings logins;
  broker::FirstUser first_user;
  manage::AdminRules admin_rules;
  bool has_slow_password_hashes = false;  // every password hash that this node stores is converted to a slow hash
  std::vector<std::string> notices;       // messages for the operator about settings that have no effect
  // A hash of each configured setting's value, by setting name. The values are not kept, because they may be secrets.
  std::map<std::string, std::size_t> value_hashes;
};

std::string absolute_data_dir(const Settings& settings);

// Renames the node. Also renames the cluster, if the cluster still has its default name.
void set_node_name(Settings& settings, const std::string& name);

// Reads the command line (without the program's name), the environment and the configuration files. `default_name` is
// the node's name if none is given. The error may have several lines; for --check-config it ends with the notices.
Result<Settings, std::string> read_settings(const std::vector<std::string>& arguments, const SettingsSource& source,
                                            const std::string& default_name = "warren@localhost");

// The text for --help, which fits on a screen of 24 lines and 80 columns.
std::string usage();
// The text for --help-settings and the manual page: all options and all settings.
std::string settings_help();

// Whether the node runs in Warren's container image. Requires: the environment has been applied.
bool runs_in_image(const Settings& settings);

}  // namespace warren::server
