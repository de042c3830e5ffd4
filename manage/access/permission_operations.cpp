// Operations on permissions in vhosts, and for routing keys of topic exchanges.
#include <algorithm>
#include <utility>

#include "manage/access/access_rows.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

RequestStep set_permissions(const JsonMap& arguments, const AdminContext& context) {
  const std::string vhost = vhost_in(arguments);
  if (auto failure = check_patterns(arguments, {"configure", "write", "read"})) return AdminResult(std::move(*failure));
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  if (context.catalog.find_vhost(vhost) == nullptr) return AdminResult(no_such_vhost(vhost));
  return propose(broker::SetPermission{vhost, text_in(arguments, "username"), text_in(arguments, "configure"),
                                       text_in(arguments, "write"), text_in(arguments, "read")});
}

bool permission_exists(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_permission(vhost_in_path(path, catalog), text_of(path, "username")) != nullptr;
}

RequestStep set_permissions_globally(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = check_patterns(arguments, {"configure", "write", "read"})) return AdminResult(std::move(*failure));
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  ImportDefinitions everywhere;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    everywhere.commands.push_back(
        {ImportStage::settings,
         {},
         broker::SetPermission{vhost.name, text_in(arguments, "username"), text_in(arguments, "configure"),
                               text_in(arguments, "write"), text_in(arguments, "read")}});
  });
  return NodeCommandStep{std::move(everywhere)};
}

RequestStep clear_permissions(const JsonMap& arguments, const AdminContext& context) {
  const std::string vhost = vhost_in(arguments);
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  if (context.catalog.find_vhost(vhost) == nullptr) return AdminResult(no_such_vhost(vhost));
  return propose(broker::ClearPermission{vhost, text_in(arguments, "username")});
}

RequestStep list_permissions(const JsonMap& arguments, const AdminContext& context) {
  return list_in_vhosts(arguments, context, [](const broker::Catalog& catalog, const broker::VhostDefinition& vhost) {
    return permission_rows(catalog, vhost.name);
  });
}

// The HTTP API asks for the column "user".
AdminResult with_user(JsonList rows, const JsonMap& arguments) {
  const JsonList& columns = list_of(arguments, "columns");
  if (std::ranges::find(columns, JsonValue("user")) != columns.end())
    for (JsonValue& row : rows) row.get_object()["user"] = text_of(arguments, "username");
  return JsonValue(std::move(rows));
}

RequestStep list_user_permissions(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  return with_user(user_permission_rows(context.catalog, text_of(arguments, "username")), arguments);
}

// ---- permissions for routing keys of topic exchanges ----

RequestStep set_topic_permissions(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = check_patterns(arguments, {"write", "read"})) return AdminResult(std::move(*failure));
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  const std::string exchange = text_in(arguments, "exchange");
  return propose(broker::SetTopicPermission{vhost_in(arguments), text_in(arguments, "username"), exchange,
                                            text_in(arguments, "write"), text_in(arguments, "read")});
}

bool topic_permission_exists(const JsonMap& path, const broker::Catalog& catalog) {
  bool found = false;
  catalog.for_each_topic_permission(vhost_in_path(path, catalog),
                                    [&](const broker::TopicPermissionDefinition& permission) {
                                      found = found || permission.user == text_of(path, "username");
                                    });
  return found;
}

RequestStep clear_topic_permissions(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  return propose(broker::ClearTopicPermission{vhost_in(arguments), text_in(arguments, "username"),
                                              text_in(arguments, "exchange")});
}

RequestStep list_topic_permissions(const JsonMap& arguments, const AdminContext& context) {
  return list_in_vhosts(arguments, context, [](const broker::Catalog& catalog, const broker::VhostDefinition& vhost) {
    return topic_permission_rows(catalog, vhost.name);
  });
}

RequestStep list_user_topic_permissions(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  return with_user(user_topic_permission_rows(context.catalog, text_of(arguments, "username")), arguments);
}

const Operation kPermissionOperations[] = {
    {.name = "set_permissions",
     .meaning = "Sets a user's configure, write and read permissions in a virtual host, as regular expressions",
     .arguments = {{"username"}, {"configure"}, {"write"}, {"read"}},
     .takes_vhost = true,
     .banner = "Setting permissions for user \"{username}\" in vhost \"{vhost}\" ...",
     .run = set_permissions,
     .routes = {{.method = "PUT",
                 .path = "/api/permissions/{vhost}/{username}",
                 .respond = respond_permission,
                 .exists = permission_exists,
                 .without_vhost = vhost_is_invalid}}},
    {.name = "set_permissions_globally",
     .meaning = "Sets a user's permissions in all virtual hosts",
     .arguments = {{"username"}, {"configure"}, {"write"}, {"read"}},
     .banner = "Setting permissions for user \"{username}\" in all virtual hosts ...",
     .run = set_permissions_globally},
    {.name = "clear_permissions",
     .meaning = "Removes a user's permissions in a virtual host",
     .arguments = {{"username"}},
     .takes_vhost = true,
     .banner = "Clearing permissions for user \"{username}\" in vhost \"{vhost}\" ...",
     .run = clear_permissions,
     .routes = {{"DELETE", "/api/permissions/{vhost}/{username}", respond_value, permission_exists}}},
    {.name = "list_permissions",
     .meaning = "Lists the permissions in a virtual host",
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing permissions for vhost \"{vhost}\" ...",
     .columns = {"user", "configure", "write", "read", api_only("vhost")},
     .run = list_permissions,
     .routes = {{"GET", "/api/permissions", respond_plain_list},
                {"GET", "/api/vhosts/{vhost}/permissions", respond_plain_list},
                {"GET", "/api/permissions/{vhost}/{user}", respond_object}}},
    {.name = "list_user_permissions",
     .meaning = "Lists the permissions of a user by virtual host",
     .arguments = {{"username"}},
     .shape = ResultShape::rows,
     .banner = "Listing permissions for user \"{username}\" ...",
     .columns = {"vhost", "configure", "write", "read", api_only("user")},
     .run = list_user_permissions,
     .routes = {{"GET", "/api/users/{username}/permissions", respond_plain_list}}},
    {.name = "set_topic_permissions",
     .meaning = "Sets a user's write and read permissions on a topic exchange, as regular expressions for routing keys",
     .arguments = {{"username"}, {"exchange"}, {"write"}, {"read"}},
     .takes_vhost = true,
     .banner = "Setting topic permissions on \"{exchange}\" for user \"{username}\" in vhost \"{vhost}\" ...",
     .run = set_topic_permissions,
     .routes = {{.method = "PUT",
                 .path = "/api/topic-permissions/{vhost}/{username}",
                 .respond = respond_permission,
                 .exists = topic_permission_exists,
                 .without_vhost = vhost_is_invalid},
                {.method = "PUT",
                 .path = "/api/topic-permissions/{vhost}/{username}/{exchange}",
                 .respond = respond_permission,
                 .exists = topic_permission_exists,
                 .without_vhost = vhost_is_invalid}}},
    {.name = "clear_topic_permissions",
     .meaning = "Removes a user's topic permissions for one exchange, or for all exchanges in a virtual host",
     .arguments = {{"username"}, {"exchange", Presence::optional}},
     .takes_vhost = true,
     .banner = "Clearing topic permissions for user \"{username}\" in vhost \"{vhost}\" ...",
     .run = clear_topic_permissions,
     .routes = {{"DELETE", "/api/topic-permissions/{vhost}/{username}", respond_value, topic_permission_exists},
                {"DELETE", "/api/topic-permissions/{vhost}/{username}/{exchange}", respond_value,
                 topic_permission_exists}}},
    {.name = "list_topic_permissions",
     .meaning = "Lists the topic permissions in a virtual host",
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing topic permissions for vhost \"{vhost}\" ...",
     .columns = {"user", "exchange", "write", "read", api_only("vhost")},
     .run = list_topic_permissions,
     .routes = {{"GET", "/api/topic-permissions", respond_plain_list},
                {"GET", "/api/topic-permissions/{vhost}/{user}", respond_found_list},
                {"GET", "/api/topic-permissions/{vhost}/{user}/{exchange}", respond_found_list},
                {"GET", "/api/vhosts/{vhost}/topic-permissions", respond_plain_list}}},
    {.name = "list_user_topic_permissions",
     .meaning = "Lists the topic permissions of a user by virtual host and exchange",
     .arguments = {{"username"}},
     .shape = ResultShape::rows,
     .banner = "Listing topic permissions for user \"{username}\" ...",
     .columns = {"vhost", "exchange", "write", "read", api_only("user")},
     .run = list_user_topic_permissions,
     .routes = {{"GET", "/api/users/{username}/topic-permissions", respond_plain_list}}},
};

}  // namespace

std::span<const Operation> permission_operations() { return kPermissionOperations; }

}  // namespace warren::manage
