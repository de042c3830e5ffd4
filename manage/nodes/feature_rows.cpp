#include "manage/nodes/feature_rows.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "broker/catalog/checks.hpp"

namespace warren::manage {
namespace {

struct FeatureFlag {
  std::string_view name;
  std::string_view description;
};

// The flags that concern only RabbitMQ's stream protocol are missing.
constexpr FeatureFlag kFlags[] = {
    {"classic_mirrored_queue_version", "the version of mirrored queues can be set"},
    {"classic_queue_type_delivery_support", "all queues deliver in the same way"},
    {"detailed_queues_endpoint", "the HTTP API supports /api/queues/detailed"},
    {"direct_exchange_routing_v2", "direct exchanges use an index for routing"},
    {"drop_unroutable_metric", "dropped unroutable messages are counted"},
    {"empty_basic_get_metric", "basic.get on an empty queue is counted"},
    {"feature_flags_v2", "feature flags are enabled on all nodes together"},
    {"implicit_default_bindings", "the bindings of the default exchange are not stored"},
    {"listener_records_in_ets", "listeners are not stored with the definitions"},
    {"maintenance_mode_status", "nodes can be put into maintenance mode"},
    {"message_containers", "messages keep the format of their protocol"},
    {"message_containers_deaths_v2", "a message's dead-letter history is kept in order"},
    {"quorum_queue", "quorum queues are supported"},
    {"quorum_queue_non_voters", "a new quorum queue member counts toward the majority only once it is in sync"},
    {"restart_streams", "restart_stream moves a stream to another owner"},
    {"stream_filtering", "stream consumers can use filters"},
    {"stream_queue", "streams are supported"},
    {"stream_update_config_command", "a policy changes the retention of a running stream"},
    {"tracking_records_in_ets", "connections are not stored with the definitions"},
    {"user_limits", "users can have limits"},
    {"virtual_host_metadata", "virtual hosts can have a description and tags"},
};

// ---- deprecated features ----

bool has_ram_nodes(const broker::Catalog& catalog) {
  bool found = false;
  catalog.for_each_node([&](const broker::NodeDefinition& node) { found |= node.kind == broker::NodeKind::ram; });
  return found;
}

bool has_transient_queues(const broker::Catalog& catalog) {
  bool found = false;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue(
        vhost.id, [&](const broker::QueueDefinition& queue) { found |= !queue.durable && !queue.exclusive(); });
  });
  return found;
}

bool has_mirrored_queues(const broker::Catalog& catalog) {
  bool found = false;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_policy(vhost.id, [&](const broker::PolicyDefinition& policy) {
      found |= policy.definition.find("ha-mode") != nullptr;
    });
  });
  return found;
}

// The definitions do not show whether clients use it.
bool is_unknown(const broker::Catalog&) { return false; }

struct DeprecatedFeature {
  std::string_view name;
  std::string_view description;
  bool (*is_used)(const broker::Catalog&);
};

constexpr DeprecatedFeature kDeprecated[] = {
    {"classic_queue_mirroring", "mirrored queues", has_mirrored_queues},
    {"global_qos", "basic.qos with the global flag", is_unknown},
    {"management_metrics_collection", "statistics in the HTTP API", is_unknown},
    {"queue_master_locator", "the queue-master-locator argument, policy key and setting", is_unknown},
    {"ram_node_type", "nodes that keep definitions in memory only", has_ram_nodes},
    {"transient_nonexcl_queues", "queues that are neither durable nor exclusive", has_transient_queues},
};

JsonMap select(const JsonMap& all, const std::vector<std::string>& columns) {
  JsonMap row;
  for (const std::string& column : columns)
    if (const JsonValue* value = all.if_contains(column)) row[column] = *value;
  return row;
}

}  // namespace

std::optional<AdminError> check_supported(const Feature& feature, const broker::Catalog& catalog) {
  const broker::CheckError error = broker::check_feature(catalog, feature);
  if (!error) return std::nullopt;
  return AdminError{error->text, kUnavailable, "unsupported", {}};
}

JsonList feature_flag_rows(const std::vector<std::string>& columns, const broker::Catalog& catalog) {
  JsonList rows;
  const auto add = [&](const auto& flag, bool is_enabled, const char* stability, const char* provider) {
    rows.emplace_back(select({{"name", flag.name},
                              {"state", is_enabled ? "enabled" : "unavailable"},
                              {"stability", stability},
                              {"provided_by", provider},
                              {"desc", flag.description},
                              {"doc_url", ""}},
                             columns));
  };
  for (const FeatureFlag& flag : kFlags) add(flag, true, "required", "rabbit");
  for (const Feature& feature : kFeatures) add(feature, !check_supported(feature, catalog), "stable", "warren");
  return rows;
}

bool is_feature_flag(std::string_view name) {
  return std::ranges::find(kFlags, name, &FeatureFlag::name) != std::end(kFlags) ||
         std::ranges::find(kFeatures, name, &Feature::name) != std::end(kFeatures);
}

JsonList deprecated_feature_rows(const broker::Catalog& catalog, bool used_only,
                                 const std::vector<std::string>& columns) {
  JsonList rows;
  for (const DeprecatedFeature& feature : kDeprecated)
    if (!used_only || feature.is_used(catalog))
      rows.emplace_back(select({{"name", feature.name},
                                {"deprecation_phase", "permitted_by_default"},
                                {"state", "permitted"},
                                {"provided_by", "rabbit"},
                                {"desc", feature.description},
                                {"doc_url", ""}},
                               columns));
  return rows;
}

}  // namespace warren::manage
