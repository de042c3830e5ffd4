#include "manage/registry/registry_rows.hpp"

#include <fmt/chrono.h>

#include "manage/core/columns.hpp"

namespace warren::manage {
namespace {

using registry::HistoryEntry;
using registry::ServiceSummary;

struct InstanceListing {
  const registry::Instance& instance;
  bool is_persistent = false;
};

std::string registry_time(registry::WallMillis time_ms) {
  return fmt::format("{:%FT%T}Z", fmt::gmtime(static_cast<WallSeconds>(time_ms / 1000)));
}

std::string_view edit_name(registry::Edit edit) {
  return edit == registry::Edit::created ? "created" : edit == registry::Edit::changed ? "changed" : "removed";
}

constexpr Column<ServiceSummary> kServiceColumns[] = {
    {"vhost", [](const ServiceSummary& one) { return one.service.vhost; }},
    {"group", [](const ServiceSummary& one) { return one.service.group; }},
    {"name", [](const ServiceSummary& one) { return one.service.name; }},
    {"instances", [](const ServiceSummary& one) { return one.instances; }},
    {"healthy", [](const ServiceSummary& one) { return one.healthy; }},
    {"ephemeral", [](const ServiceSummary& one) { return !one.is_persistent; }},
};

constexpr Column<InstanceListing> kInstanceColumns[] = {
    {"ip", [](const InstanceListing& one) { return one.instance.address.host; }},
    {"port", [](const InstanceListing& one) { return one.instance.address.port; }},
    {"cluster", [](const InstanceListing& one) { return one.instance.address.cluster; }},
    {"weight", [](const InstanceListing& one) { return one.instance.weight.value(); }},
    {"enabled", [](const InstanceListing& one) { return !one.instance.is_disabled; }},
    {"healthy", [](const InstanceListing& one) { return !one.instance.is_unhealthy; }},
    {"ephemeral", [](const InstanceListing& one) { return !one.is_persistent; }},
    {"metadata", [](const InstanceListing& one) { return metadata_map(one.instance.metadata); }},
};

constexpr Column<registry::Value> kConfigColumns[] = {
    {"vhost", [](const registry::Value& one) { return one.name.vhost; }},
    {"group", [](const registry::Value& one) { return one.name.group; }},
    {"name", [](const registry::Value& one) { return one.name.name; }},
    {"type", [](const registry::Value& one) { return one.type; }},
    {"bytes", [](const registry::Value& one) { return one.content.size(); }},
    {"md5", [](const registry::Value& one) { return one.md5; }},
    {"application", [](const registry::Value& one) { return one.application; }},
    {"modified", [](const registry::Value& one) { return registry_time(one.modified_ms); }},
};

constexpr Column<HistoryEntry> kHistoryColumns[] = {
    {"entry", [](const HistoryEntry& one) { return one.id; }},
    {"edit", [](const HistoryEntry& one) { return edit_name(one.edit); }},
    {"time", [](const HistoryEntry& one) { return registry_time(one.time_ms); }},
    {"user", [](const HistoryEntry& one) { return one.author.user; }},
    {"address", [](const HistoryEntry& one) { return one.author.address; }},
    {"type", [](const HistoryEntry& one) { return one.value.type; }},
    {"bytes", [](const HistoryEntry& one) { return one.value.content.size(); }},
    {"md5", [](const HistoryEntry& one) { return one.value.md5; }},
};

}  // namespace

ColumnSpecs service_column_specs() { return column_specs<kServiceColumns>(); }
ColumnSpecs instance_column_specs() { return column_specs<kInstanceColumns>(); }
ColumnSpecs config_column_specs() { return column_specs<kConfigColumns>(); }
ColumnSpecs history_column_specs() { return column_specs<kHistoryColumns>(); }

JsonMap registry_row(const std::vector<std::string>& columns, const ServiceSummary& service) {
  return select_columns(kServiceColumns, columns, service);
}

JsonMap registry_row(const std::vector<std::string>& columns, const registry::ValuePtr& value) {
  return select_columns(kConfigColumns, columns, *value);
}

JsonMap registry_row(const std::vector<std::string>& columns, const registry::HistoryPtr& entry) {
  return select_columns(kHistoryColumns, columns, *entry);
}

JsonList instance_rows(const std::vector<std::string>& columns, const registry::InstanceList& list) {
  JsonList rows;
  for (const auto& instance : list.instances)
    rows.emplace_back(select_columns(kInstanceColumns, columns, {*instance, list.is_persistent}));
  return rows;
}

JsonMap config_object(const registry::ValuePtr& value) {
  JsonMap object;
  for (const Column<registry::Value>& column : kConfigColumns) object[column.spec.name] = column.value(*value);
  object["content"] = value->content;
  return object;
}

JsonMap metadata_map(const registry::Metadata& metadata) {
  JsonMap map;
  for (const auto& [key, value] : metadata) map[key] = value;
  return map;
}

}  // namespace warren::manage
