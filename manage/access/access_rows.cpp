#include "manage/access/access_rows.hpp"

#include "base/password.hpp"

namespace warren::manage {
namespace {

using broker::Catalog;

constexpr Column<broker::UserDefinition> kUserColumns[] = {
    {{"user", "name"}, [](const broker::UserDefinition& user) { return user.name; }},
    {api_only("password_hash"), [](const broker::UserDefinition& user) { return user.password_hash; }},
    {api_only("hashing_algorithm"),
     [](const broker::UserDefinition& user) {
       return user.password_hash.empty() ? kPasswordSha256 : hashing_algorithm(user.password_hash);
     }},
    {"tags", [](const broker::UserDefinition& user) { return TextList(user.tags.begin(), user.tags.end()); }},
    {api_only("limits"), [](const broker::UserDefinition& user) { return limits_map(user.limits); }},
};

struct VhostListing {
  const Catalog& catalog;
  const broker::VhostDefinition& vhost;
};

TextList vhost_tags(const VhostListing& listing) {
  TextList tags;
  for (const std::string& tag : listing.vhost.metadata.tags) tags.emplace_back(tag);
  return tags;
}

// A vhost runs on every running node.
JsonMap vhost_state_by_node(const VhostListing& listing) {
  JsonMap states;
  listing.catalog.for_each_node(
      [&](const broker::NodeDefinition& node) { states[node.name] = node.running ? "running" : "nodedown"; });
  return states;
}

JsonValue type_or_undefined(const JsonValue& type) { return type == JsonValue("") ? JsonValue("undefined") : type; }
JsonValue type_or_null(const JsonValue& type) { return type == JsonValue("") ? JsonValue() : type; }

constexpr Column<VhostListing> kVhostColumns[] = {
    {"name", [](const VhostListing& listing) { return listing.vhost.name; }},
    {"description", [](const VhostListing& listing) { return listing.vhost.metadata.description; }},
    {"tags", vhost_tags},
    {{"default_queue_type", "default_queue_type", type_or_undefined},
     [](const VhostListing& listing) { return listing.vhost.metadata.default_queue_type; }},
    {"tracing", [](const VhostListing& listing) { return listing.vhost.metadata.tracing; }},
    {unless_null({"protected_from_deletion", "protected_from_deletion"}),
     [](const VhostListing& listing) {
       return listing.vhost.metadata.is_protected ? std::optional(true) : std::nullopt;
     }},
    {"cluster_state", vhost_state_by_node},
    // Further fields from the cells above.
    {api_only(unless_null({"default_queue_type", "metadata.default_queue_type", type_or_null})), {}},
    {api_only({"description", "metadata.description"}), {}},
    {api_only({"tags", "metadata.tags"}), {}},
    // The route adds these counters from a query to the shards.
    {api_only(integer_column("messages")), {}},
    {api_only(integer_column("messages_ready")), {}},
    {api_only(integer_column("messages_unacknowledged")), {}},
    {api_only(integer_column("recv_oct")), {}},
    {api_only(integer_column("send_oct")), {}},
    {api_only(object_column("message_stats")), {}},
    {api_only(integer_column("memory_charged")), {}},
    // The command asks for it only if it is named.
    {command_only("memory_charged"), {}},
};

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

ColumnSpecs user_column_specs() { return column_specs<kUserColumns>(); }
ColumnSpecs vhost_column_specs() { return column_specs<kVhostColumns>(); }

JsonMap user_cells(const broker::UserDefinition& listed, const ColumnNames& columns) {
  return select_columns(kUserColumns, columns, listed);
}

JsonMap vhost_cells(const Catalog& catalog, const broker::VhostDefinition& listed, const ColumnNames& columns) {
  return select_columns(kVhostColumns, columns, {catalog, listed});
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

}  // namespace warren::manage
