#include "tools/ctl/print/sections.hpp"

#include <fmt/core.h>

#include <vector>

#include "manage/protocol/status.hpp"
#include "tools/ctl/print/cells.hpp"
#include "tools/ctl/print/sizes.hpp"

namespace warren::ctl {
namespace {

using Lines = std::vector<std::string>;

// Titled blocks, separated by empty lines.
class Sections {
 public:
  void add(std::string_view title, const Lines& lines) {
    if (!text_.empty()) text_ += '\n';
    text_ += fmt::format("{}\n\n", title);
    for (const std::string& line : lines) (text_ += line) += '\n';
  }
  void add_or_none(std::string_view title, const Lines& lines) { add(title, lines.empty() ? Lines{"(none)"} : lines); }

  std::string text() { return std::move(text_); }

 private:
  std::string text_;
};

std::string cell_of(const JsonMap& map, std::string_view name) {
  const JsonValue* value = map.if_contains(name);
  return value == nullptr ? std::string() : cell(*value);
}

Lines texts(const JsonList& list) {
  Lines lines;
  for (const JsonValue& value : list) lines.push_back(cell(value));
  return lines;
}

Lines alarms(const JsonMap& cells) {
  Lines lines;
  for (const JsonValue& alarm : list_of(cells, "alarms"))
    if (const JsonMap* map = alarm.if_object())
      lines.push_back(manage::alarm_message(text_of(*map, "resource"), text_of(*map, "node")));
  return lines;
}

Lines versions(const JsonMap& versions_of_nodes) {
  Lines lines;
  for (const auto& [node, value] : versions_of_nodes)
    if (const JsonMap* map = value.if_object())
      lines.push_back(fmt::format("{}: {} {}", std::string_view(node), text_of(*map, "rabbitmq_name"),
                                  text_of(*map, "rabbitmq_version")));
  return lines;
}

Lines partitions(const JsonMap& unreachable_by_node) {
  Lines lines;
  for (const auto& [node, value] : unreachable_by_node) {
    std::string unreachable;
    if (const JsonList* list = value.if_array())
      for (const JsonValue& other : *list) (unreachable += unreachable.empty() ? "" : ", ") += cell(other);
    lines.push_back(fmt::format("Node {} cannot communicate with {}", std::string_view(node), unreachable));
  }
  return lines;
}

std::string listener(const JsonMap& map) {
  return fmt::format("interface: {}, port: {}, protocol: {}, purpose: {}", text_of(map, "interface"),
                     cell_of(map, "port"), text_of(map, "protocol"), text_of(map, "purpose"));
}

Lines cluster_listeners(const JsonMap& listeners_of_nodes) {
  Lines lines;
  for (const auto& [node, value] : listeners_of_nodes)
    if (const JsonList* list = value.if_array())
      for (const JsonValue& one : *list)
        if (const JsonMap* map = one.if_object())
          lines.push_back(fmt::format("Node: {}, {}", std::string_view(node), listener(*map)));
  return lines;
}

Lines maintenance(const JsonMap& status_of_nodes) {
  Lines lines;
  for (const auto& [node, status] : status_of_nodes)
    lines.push_back(fmt::format("Node: {}, status: {}", std::string_view(node), cell(status)));
  return lines;
}

std::int64_t number_of(const JsonMap& map, std::string_view name) { return integer_of(map, name).value_or(0); }

std::string sync_latency(const JsonMap& cells) {
  const std::int64_t latency_us = number_of(cells, "sync_latency_us");
  return latency_us == 0 ? "no recent fsyncs" : fmt::format("{:.2f} ms", static_cast<double>(latency_us) / 1000);
}

Lines cluster_health(const JsonMap& health_of_nodes) {
  Lines lines;
  for (const auto& [node, value] : health_of_nodes)
    if (const JsonMap* map = value.if_object())
      lines.push_back(fmt::format("Node: {}, health: {}, fsync latency: {}", std::string_view(node),
                                  text_of(*map, "health"), sync_latency(*map)));
  return lines;
}

Lines node_health(const JsonMap& cells) {
  Lines lines{fmt::format("Health: {}", text_of(cells, "health")),
              fmt::format("Fsync latency: {}", sync_latency(cells))};
  const JsonMap& damage = map_of(cells, "damage");
  if (damage.empty()) return lines;
  lines.push_back(fmt::format("Damaged replicas: {}, repaired: {}", number_of(damage, "damaged_copies"),
                              number_of(damage, "repaired_copies")));
  lines.push_back(fmt::format("Damaged chunks found: {}, repaired: {}", number_of(damage, "damaged_chunks"),
                              number_of(damage, "repaired_chunks")));
  lines.push_back(fmt::format("Scrub passes: {}, chunks: {}", number_of(damage, "scrub_passes"),
                              number_of(damage, "scrubbed_chunks")));
  return lines;
}

Lines runtime(const JsonMap& cells) {
  return {fmt::format("OS PID: {}", number_of(cells, "pid")),
          fmt::format("Uptime (seconds): {}", number_of(cells, "uptime")),
          fmt::format("Is under maintenance?: {}", cell_of(cells, "is_under_maintenance")),
          fmt::format("Is the broker running?: {}", cell_of(cells, "app_running")),
          fmt::format("Waiting for: {}", cell_of(cells, "waits_for").empty() ? "nothing" : cell_of(cells, "waits_for")),
          fmt::format("Is paused by a network partition?: {}", cell_of(cells, "is_paused")),
          fmt::format("RabbitMQ version: {}", text_of(cells, "rabbitmq_version")),
          fmt::format("Warren version: {}", text_of(cells, "product_version")),
          fmt::format("Shards: {}", number_of(cells, "shards"))};
}

Lines memory(const JsonMap& cells, std::string_view unit) {
  const JsonMap& used = map_of(cells, "memory");
  return {fmt::format("Total memory used: {}", size_text(number_of(used, "total"), unit)),
          fmt::format("Resident set size: {}", size_text(number_of(used, "rss"), unit)),
          fmt::format("Memory high watermark: {}", size_text(number_of(cells, "vm_memory_limit"), unit))};
}

Lines totals(const JsonMap& cells) {
  const JsonMap& counts = map_of(cells, "totals");
  return {fmt::format("Connection count: {}", number_of(counts, "connection_count")),
          fmt::format("Queue count: {}", number_of(counts, "queue_count")),
          fmt::format("Virtual host count: {}", number_of(counts, "virtual_host_count"))};
}

}  // namespace

std::string print_cluster_status(const JsonMap& cells) {
  Sections sections;
  Lines basics{fmt::format("Cluster name: {}", text_of(cells, "cluster_name"))};
  const std::string_view leader = text_of(cells, "leader");
  basics.push_back(fmt::format("Leader: {}", leader.empty() ? "(none)" : leader));
  if (std::string level = manage::feature_level_text(cells); !level.empty()) basics.push_back(std::move(level));
  if (const std::string_view waits_for = text_of(cells, "waits_for"); !waits_for.empty())
    basics.push_back(fmt::format("This node is waiting for: {}", waits_for));
  if (const JsonValue* majority = cells.if_contains("majority"); majority != nullptr && !flag_of(cells, "majority"))
    basics.emplace_back("This node cannot reach a majority of the cluster");
  const std::string_view cluster_mode = text_of(cells, "situation");
  if (cluster_mode == "pair_survivor") basics.emplace_back("This node has continued alone, without its only peer");
  if (cluster_mode == "no_disc_node") basics.emplace_back("No disc node is running: definitions cannot be changed");
  sections.add("Basics", basics);
  sections.add("Disk Nodes", texts(list_of(cells, "disk_nodes")));
  if (const JsonList& ram = list_of(cells, "ram_nodes"); !ram.empty()) sections.add("RAM Nodes", texts(ram));
  if (const JsonList& held = list_of(cells, "witness_nodes"); !held.empty()) sections.add("Witness Nodes", texts(held));
  sections.add("Running Nodes", texts(list_of(cells, "running_nodes")));
  if (const JsonList& missing = list_of(cells, "missing_nodes"); !missing.empty())
    sections.add("Missing Nodes", texts(missing));
  sections.add("Versions", versions(map_of(cells, "versions")));
  sections.add_or_none("Health", cluster_health(map_of(cells, "health")));
  sections.add("Maintenance status", maintenance(map_of(cells, "maintenance_status")));
  sections.add_or_none("Alarms", alarms(cells));
  sections.add_or_none("Network Partitions", partitions(map_of(cells, "partitions")));
  sections.add_or_none("Listeners", cluster_listeners(map_of(cells, "listeners")));
  return sections.text();
}

std::string print_status(const JsonMap& cells, std::string_view unit) {
  Sections sections;
  sections.add("Runtime", runtime(cells));
  sections.add_or_none("Plugins", texts(list_of(cells, "active_plugins")));
  sections.add("Data directory", {fmt::format("Node data directory: {}", text_of(cells, "data_directory"))});
  sections.add_or_none("Config files", texts(list_of(cells, "config_files")));
  sections.add_or_none("Log file(s)", texts(list_of(cells, "log_files")));
  sections.add_or_none("Alarms", alarms(cells));
  sections.add("Memory", memory(cells, unit));
  const JsonMap& descriptors = map_of(cells, "file_descriptors");
  sections.add("File Descriptors", {fmt::format("Total: {}, limit: {}", number_of(descriptors, "total_used"),
                                                number_of(descriptors, "total_limit"))});
  sections.add("Free Disk Space",
               {fmt::format("Low free disk space watermark: {}", size_text(number_of(cells, "disk_free_limit"), unit)),
                fmt::format("Free disk space: {}", size_text(number_of(cells, "disk_free"), unit))});
  sections.add("Health", node_health(cells));
  sections.add("Totals", totals(cells));
  Lines listeners;
  for (const JsonValue& one : list_of(cells, "listeners"))
    if (const JsonMap* map = one.if_object()) {
      std::string line = listener(*map);
      line.front() = 'I';
      listeners.push_back(std::move(line));
    }
  sections.add_or_none("Listeners", listeners);
  return sections.text();
}

}  // namespace warren::ctl
