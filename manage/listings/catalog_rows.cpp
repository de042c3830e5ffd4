#include "manage/listings/catalog_rows.hpp"

#include <fmt/core.h>

#include "base/password.hpp"
#include "base/text/json.hpp"
#include "manage/listings/binding_keys.hpp"
#include "manage/listings/columns.hpp"
#include "manage/listings/policy_rows.hpp"
#include "manage/protocol/names.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::manage {
namespace {

using broker::Catalog;

struct ListedExchange {
  const Catalog& catalog;
  const broker::Exchange& exchange;
  std::string_view vhost;
};

const Column<ListedExchange> kExchangeCells[] = {
    {"name", [](const ListedExchange& listing) { return listing.exchange.definition.name; }},
    {"type", [](const ListedExchange& listing) { return listing.exchange.definition.type; }},
    {"durable", [](const ListedExchange& listing) { return listing.exchange.definition.durable; }},
    {"auto_delete", [](const ListedExchange& listing) { return listing.exchange.definition.auto_delete; }},
    {"internal", [](const ListedExchange& listing) { return listing.exchange.definition.internal; }},
    {"arguments", [](const ListedExchange& listing) { return value_of(listing.exchange.definition.arguments); }},
    {"policy",
     [](const ListedExchange& listing) {
       return policy_name(listing.catalog.policy_of(listing.exchange), broker::PolicyKind::user);
     }},
    {"vhost", [](const ListedExchange& listing) { return listing.vhost; }},
};

struct BindingListing {
  std::string_view source;
  std::string_view destination;
  bool to_queue = true;
  std::string_view key;
  const amqp::Table* arguments = nullptr;  // null: none
  std::string_view vhost;
};

const Column<BindingListing> kBindingCells[] = {
    {"source_name", [](const BindingListing& listing) { return listing.source; }},
    {"source_kind", [](const BindingListing&) { return "exchange"; }},
    {"destination_name", [](const BindingListing& listing) { return listing.destination; }},
    {"destination_kind", [](const BindingListing& listing) { return listing.to_queue ? "queue" : "exchange"; }},
    {"routing_key", [](const BindingListing& listing) { return listing.key; }},
    {"arguments",
     [](const BindingListing& listing) {
       return listing.arguments == nullptr ? JsonValue(JsonMap{}) : value_of(*listing.arguments);
     }},
    {"vhost", [](const BindingListing& listing) { return listing.vhost; }},
    {"properties_key",
     [](const BindingListing& listing) {
       return properties_key(listing.key, listing.arguments == nullptr ? amqp::Table{} : *listing.arguments);
     }},
};

Row row_of_binding(const BindingListing& binding, std::uint64_t number, const ColumnNames& columns) {
  return {fmt::format("{1}{0}{2}{0}{3}{0}{4}{0}{5:016x}", '\0', binding.vhost, binding.source, binding.destination,
                      binding.key, number),
          select_columns(std::span<const Column<BindingListing>>(kBindingCells), columns, binding)};
}

JsonMap permission_cells(std::string_view first, std::string_view name,
                         const broker::PermissionDefinition& permission) {
  return JsonMap{
      {first, name}, {"configure", permission.configure}, {"write", permission.write}, {"read", permission.read}};
}

JsonMap topic_permission_cells(std::string_view first, std::string_view name,
                               const broker::TopicPermissionDefinition& permission) {
  return JsonMap{
      {first, name}, {"exchange", permission.exchange}, {"write", permission.write}, {"read", permission.read}};
}

}  // namespace

JsonMap user_cells(const broker::UserDefinition& listed, const ColumnNames& columns) {
  static const Column<broker::UserDefinition> kCells[] = {
      {"user", [](const broker::UserDefinition& user) { return user.name; }},
      {"tags", [](const broker::UserDefinition& user) { return JsonList(user.tags.begin(), user.tags.end()); }},
      {"password_hash", [](const broker::UserDefinition& user) { return user.password_hash; }},
      {"hashing_algorithm",
       [](const broker::UserDefinition& user) {
         return user.password_hash.empty() ? kPasswordSha256 : hashing_algorithm(user.password_hash);
       }},
      {"limits", [](const broker::UserDefinition& user) { return limits_map(user.limits); }},
  };
  return select_columns(std::span<const Column<broker::UserDefinition>>(kCells), columns, listed);
}

JsonMap vhost_cells(const Catalog& catalog, const broker::VhostDefinition& listed, const ColumnNames& columns) {
  static const Column<broker::VhostDefinition> kCells[] = {
      {"name", [](const broker::VhostDefinition& vhost) { return vhost.name; }},
      {"description", [](const broker::VhostDefinition& vhost) { return vhost.metadata.description; }},
      {"tags",
       [](const broker::VhostDefinition& vhost) {
         JsonList tags;
         for (const std::string& tag : vhost.metadata.tags) tags.emplace_back(tag);
         return tags;
       }},
      {"default_queue_type", [](const broker::VhostDefinition& vhost) { return vhost.metadata.default_queue_type; }},
      {"tracing", [](const broker::VhostDefinition& vhost) { return vhost.metadata.tracing; }},
  };
  JsonMap cells = select_columns(std::span<const Column<broker::VhostDefinition>>(kCells), columns, listed);
  if (JsonValue* cell = cells.if_contains("cluster_state")) {
    JsonMap& states = cell->emplace_object();
    catalog.for_each_node(
        [&](const broker::NodeDefinition& node) { states[node.name] = node.running ? "running" : "nodedown"; });
  }
  return cells;
}

JsonList permission_rows(const Catalog& catalog, std::string_view vhost) {
  JsonList rows;
  if (const broker::VhostDefinition* found = catalog.find_vhost(vhost))
    catalog.for_each_permission(found->id, [&](const broker::PermissionDefinition& permission) {
      rows.emplace_back(permission_cells("user", permission.user, permission));
    });
  return rows;
}

JsonList user_permission_rows(const Catalog& catalog, std::string_view user) {
  JsonList rows;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (const broker::PermissionDefinition* permission = catalog.find_permission(vhost.id, user))
      rows.emplace_back(permission_cells("vhost", vhost.name, *permission));
  });
  return rows;
}

JsonList topic_permission_rows(const Catalog& catalog, std::string_view vhost) {
  JsonList rows;
  if (const broker::VhostDefinition* found = catalog.find_vhost(vhost))
    catalog.for_each_topic_permission(found->id, [&](const broker::TopicPermissionDefinition& permission) {
      rows.emplace_back(topic_permission_cells("user", permission.user, permission));
    });
  return rows;
}

JsonList user_topic_permission_rows(const Catalog& catalog, std::string_view user) {
  JsonList rows;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_topic_permission(vhost.id, [&](const broker::TopicPermissionDefinition& permission) {
      if (permission.user == user) rows.emplace_back(topic_permission_cells("vhost", vhost.name, permission));
    });
  });
  return rows;
}

JsonMap limits_map(const broker::VhostLimits& limits) {
  JsonMap map;
  if (limits.connections) map["max-connections"] = *limits.connections;
  if (limits.queues) map["max-queues"] = *limits.queues;
  return map;
}

JsonMap limits_map(const broker::UserLimits& limits) {
  JsonMap map;
  if (limits.connections) map["max-connections"] = *limits.connections;
  if (limits.channels) map["max-channels"] = *limits.channels;
  return map;
}

JsonList vhost_limit_rows(const Catalog& catalog) {
  JsonList rows;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (vhost.limits != broker::VhostLimits{})
      rows.emplace_back(JsonMap{{"vhost", vhost.name}, {"limits", to_json(limits_map(vhost.limits))}});
  });
  return rows;
}

JsonList user_limit_rows(const Catalog& catalog) {
  JsonList rows;
  catalog.for_each_user([&](const broker::UserDefinition& user) {
    if (user.limits != broker::UserLimits{})
      rows.emplace_back(JsonMap{{"user", user.name}, {"limits", to_json(limits_map(user.limits))}});
  });
  return rows;
}

JsonList parameter_rows(const Catalog& catalog, VhostId vhost) {
  JsonList rows;
  if (!vhost && !catalog.cluster_name().empty())
    rows.emplace_back(JsonMap{{"name", "cluster_name"}, {"value", to_json(JsonValue(catalog.cluster_name()))}});
  const auto add = [&rows](std::string_view component, std::string_view name, const JsonMap& value) {
    rows.emplace_back(JsonMap{{"component", component}, {"name", name}, {"value", to_json(value)}});
  };
  if (const broker::VhostDefinition* found = vhost ? catalog.vhost(vhost) : nullptr) {
    if (found->limits != broker::VhostLimits{}) add(names::kVhostLimits, names::kLimits, limits_map(found->limits));
    catalog.for_each_policy(vhost, [&add](const broker::PolicyDefinition& policy) {
      if (policy.kind == broker::PolicyKind::operators) add(names::kOperatorPolicy, policy.name, policy_map(policy));
    });
  }
  for (const auto& [key, parameter] : catalog.parameters(vhost)) {
    if (parameter.component == shovel::kMigrationComponent) continue;
    JsonMap row;
    if (vhost) row["component"] = parameter.component;
    row["name"] = parameter.name;
    row["value"] = parameter.value;
    if (shovel::has_restricted_author(parameter, catalog)) row["author"] = parameter.author;
    rows.emplace_back(std::move(row));
  }
  return rows;
}

Row exchange_row(const Catalog& catalog, const broker::Exchange& exchange, const ColumnNames& columns) {
  const ListedExchange listed{catalog, exchange, vhost_name(catalog, exchange.definition.vhost)};
  return {std::string(listed.vhost) + '\0' + exchange.definition.name,
          select_columns(std::span<const Column<ListedExchange>>(kExchangeCells), columns, listed)};
}

Row binding_row(const Catalog& catalog, const broker::Binding& binding, const ColumnNames& columns) {
  const bool to_queue = binding.queue != nullptr;
  const broker::ExchangeDefinition& source = binding.source->definition;
  return row_of_binding(
      {source.name, to_queue ? binding.queue->definition.name : binding.exchange->definition.name, to_queue,
       binding.definition.routing_key, &binding.definition.arguments, vhost_name(catalog, source.vhost)},
      binding.number, columns);
}

Row default_binding_row(const Catalog& catalog, const broker::QueueDefinition& queue, const ColumnNames& columns) {
  return row_of_binding({"", queue.name, true, queue.name, nullptr, vhost_name(catalog, queue.vhost)}, 0, columns);
}

}  // namespace warren::manage
