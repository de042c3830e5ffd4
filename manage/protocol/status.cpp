#include "manage/protocol/status.hpp"

#include <fmt/core.h>

#include "amqp/emulated_release.hpp"
#include "manage/protocol/plugins.hpp"

namespace warren::manage {
namespace {

constexpr const char* kProduct = "Warren";

JsonValue value_of(const std::vector<std::string>& texts) {
  JsonList list;
  for (const std::string& text : texts) list.emplace_back(text);
  return list;
}

// The last error describes the node's network, so only doctor shows it, and only to administrators.
JsonValue value_of(const std::vector<BackendStatus>& backends) {
  JsonList list;
  for (const BackendStatus& one : backends)
    list.emplace_back(JsonMap{{"name", one.name},
                              {"is_up", one.last_error.empty()},
                              {"granted", one.granted},
                              {"refused", one.refused},
                              {"failed", one.failed},
                              {"waiting", one.waiting}});
  return list;
}

JsonValue value_of(const std::vector<Listener>& listeners, const std::string& node) {
  JsonList list;
  for (const Listener& listener : listeners)
    list.emplace_back(JsonMap{{"node", node},
                              {"protocol", listener.protocol},
                              {"interface", listener.interface},
                              {"port", listener.port},
                              {"purpose", listener.purpose}});
  return list;
}

JsonValue text_or_null(const std::string& text) { return text.empty() ? JsonValue() : JsonValue(text); }

JsonValue versions(const std::string& version) {
  return JsonMap{{"rabbitmq_name", kProduct}, {"rabbitmq_version", version}, {"erlang_version", nullptr}};
}

const char* maintenance(const MemberStatus& member) {
  return member.draining ? "marked for maintenance" : "not under maintenance";
}

JsonValue number_or_null(std::uint32_t number) { return number == 0 ? JsonValue() : JsonValue(number); }

JsonValue value_of(const DamageCounts& counts) {
  return JsonMap{{"damaged_copies", counts.damaged_replicas}, {"repaired_copies", counts.repaired_replicas},
                 {"damaged_chunks", counts.damaged_chunks},   {"repaired_chunks", counts.repaired_chunks},
                 {"scrub_passes", counts.scrub_passes},       {"scrubbed_chunks", counts.scrubbed_chunks}};
}

// The members of the cluster, sorted into the lists of rabbitmqctl's cluster_status.
struct MembersByState {
  JsonList disc, ram, witnesses, running, missing, alarms;
  JsonMap versions, maintenance, partitions, listeners, health;

  void add(const MemberStatus& member) {
    (member.kind == "ram" ? ram : member.kind == "witness" ? witnesses : disc).emplace_back(member.name);
    (member.running ? running : missing).emplace_back(member.name);
    if (!member.version.empty()) versions[member.name] = manage::versions(member.version);
    if (member.running) maintenance[member.name] = manage::maintenance(member);
    if (member.running)
      health[member.name] =
          JsonMap{{"health", member.health}, {"sync_latency_us", number_or_null(member.sync_latency_us)}};
    if (!member.cannot_see.empty()) partitions[member.name] = value_of(member.cannot_see);
    if (!member.listeners.empty()) listeners[member.name] = value_of(member.listeners, member.name);
    for (const std::string& alarm : member.alarms)
      alarms.emplace_back(JsonMap{{"node", member.name}, {"resource", alarm}});
  }
};

}  // namespace

std::string alarm_message(std::string_view resource, std::string_view node) {
  const std::string_view title = resource == "memory"         ? "Memory"
                                 : resource == "disk"         ? "Free disk space"
                                 : resource == "disk_failure" ? "Disk failure"
                                                              : "File descriptor limit";
  return fmt::format("{} alarm on node {}", title, node);
}

JsonValue value_of(const ClusterStatus& status) {
  MembersByState sorted;
  for (const MemberStatus& member : status.members) sorted.add(member);
  JsonMap cells{{"cluster_name", status.cluster_name},
                {"disk_nodes", std::move(sorted.disc)},
                {"ram_nodes", std::move(sorted.ram)},
                {"witness_nodes", std::move(sorted.witnesses)},
                {"running_nodes", std::move(sorted.running)},
                {"missing_nodes", std::move(sorted.missing)},
                {"majority", status.no_majority.empty()},
                {"needed_for_majority", status.is_needed_for_majority},
                {"waits_for", text_or_null(status.waits_for)},
                {"versions", std::move(sorted.versions)},
                {"maintenance_status", std::move(sorted.maintenance)},
                {"alarms", std::move(sorted.alarms)},
                {"partitions", std::move(sorted.partitions)},
                {"listeners", std::move(sorted.listeners)},
                {"feature_flags", JsonList{}},
                {"situation", broker::cluster_mode_text(status.cluster_mode)},
                {"leader", text_or_null(status.leader)},
                {"health", std::move(sorted.health)}};
  add_feature_level(cells, status);
  return cells;
}

void add_feature_level(JsonMap& cells, const ClusterStatus& status) {
  cells["feature_level"] = status.feature_level;
  cells["feature_level_waits_for"] = value_of(status.outdated_members);
}

std::string feature_level_text(const JsonMap& cells) {
  const std::optional<std::int64_t> level = integer_of(cells, "feature_level");
  if (!level) return {};
  std::string awaited;
  for (const JsonValue& node : list_of(cells, "feature_level_waits_for"))
    if (node.is_string())
      awaited.append(awaited.empty() ? ", waiting for the upgrade of " : ", ").append(node.get_string());
  return fmt::format("Feature level: {}{}", *level, awaited);
}

DamageCounts& DamageCounts::operator+=(const DamageCounts& more) {
  damaged_replicas += more.damaged_replicas;
  repaired_replicas += more.repaired_replicas;
  damaged_chunks += more.damaged_chunks;
  repaired_chunks += more.repaired_chunks;
  scrub_passes += more.scrub_passes;
  scrubbed_chunks += more.scrubbed_chunks;
  return *this;
}

void add_health_cells(JsonMap& cells, const ProcessStatus& status) {
  if (!status.auth_backends.empty()) cells["auth_backends"] = value_of(status.auth_backends);
  cells["health"] = status.health;
  cells["sync_latency_us"] = number_or_null(status.sync_latency_us);
  cells["damage"] = status.damage ? value_of(*status.damage) : JsonValue();
}

JsonValue value_of(const ProcessStatus& status) {
  JsonList alarms;
  for (const std::string& alarm : status.alarms)
    alarms.emplace_back(JsonMap{{"node", status.node}, {"resource", alarm}});
  JsonMap cells{
      {"node", status.node},
      {"product_name", kProduct},
      {"product_version", status.version},
      {"rabbitmq_version", kEmulatedRelease},
      {"pid", status.pid},
      {"uptime", status.uptime_s},
      {"app_running", status.app_running},
      {"waits_for", text_or_null(status.waits_for)},
      {"is_paused", status.paused},
      {"is_under_maintenance", status.draining},
      {"shards", status.shards},
      {"data_directory", status.data_directory},
      {"config_files", status.config_file.empty() ? JsonList{} : JsonList{status.config_file}},
      {"active_plugins", JsonList(std::begin(kBuiltInPlugins), std::end(kBuiltInPlugins))},
      {"log_files", JsonList{status.log_file.empty() ? JsonValue("<stdout>") : JsonValue(status.log_file)}},
      {"alarms", std::move(alarms)},
      {"memory", JsonMap{{"total", status.memory_resident_bytes},
                         {"rss", status.memory_resident_bytes},
                         {"messages", status.memory_used_bytes},
                         {"mapped_files", status.memory_mapped_bytes}}},
      {"vm_memory_limit", status.memory_limit_bytes},
      {"disk_free", status.disk_free_bytes},
      {"disk_free_limit", status.disk_free_limit_bytes},
      {"file_descriptors", JsonMap{{"total_used", status.descriptors_used}, {"total_limit", status.descriptors_limit}}},
      {"totals", JsonMap{{"connection_count", status.connections},
                         {"queue_count", status.queues},
                         {"virtual_host_count", status.vhosts}}},
      {"listeners", value_of(status.listeners, status.node)}};
  if (status.is_joining) cells["is_joining"] = true;
  add_health_cells(cells, status);
  if (const std::optional<BackupStatus>& backups = status.backups)
    cells["backups"] = JsonMap{{"directory", backups->directory},
                               {"interval_s", backups->interval_s},
                               {"age_s", backups->newest_s ? JsonValue(backup_age_s(status)) : JsonValue()},
                               {"last_error", text_or_null(backups->last_error)}};
  return cells;
}

}  // namespace warren::manage
