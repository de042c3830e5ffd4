#include "manage/access/access_rows.hpp"

#include "base/password.hpp"

namespace warren::manage {
namespace {

using broker::Catalog;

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

}  // namespace warren::manage
