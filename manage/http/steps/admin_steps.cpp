#include "manage/http/steps/admin_steps.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "base/password.hpp"
#include "manage/http/access.hpp"
#include "manage/http/api_fields.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/listings/catalog_rows.hpp"
#include "manage/listings/feature_rows.hpp"

namespace warren::manage {
namespace {

using Limit = std::optional<std::uint32_t>;

// The limit that the request sets. A negative number means none, and so does DELETE.
Result<Limit, AdminError> wanted_limit(const ApiRequest& request) {
  if (request.route->method == "DELETE") return Limit();
  const JsonValue* value = request.body.if_contains("value");
  if (value == nullptr) return invalid_argument("[{key_missing,value}]");
  std::optional<std::int64_t> number = integer_in(*value);
  if (const auto* text = value->if_string()) {
    const Result<JsonValue, std::string> read = read_json(*text);
    if (read) number = integer_in(*read);
  }
  if (!number || *number > std::numeric_limits<std::uint32_t>::max())
    return invalid_argument(fmt::format("not_integer: {}", to_json(*value)));
  return *number < 0 ? Limit() : Limit(static_cast<std::uint32_t>(*number));
}

AdminError unknown_limit(std::string_view name, std::string_view known) {
  return invalid_argument(fmt::format("unknown limit '{}': use max-connections or {}", name, known));
}

// Keeps only the rows of the object that the path names.
JsonList rows_with(JsonList rows, std::string_view column, std::string_view wanted) {
  JsonList found;
  for (JsonValue& row : rows)
    if (wanted.empty() || text_of(*row.if_object(), column) == wanted) found.push_back(std::move(row));
  return found;
}

}  // namespace

// ---- limits ----

RequestStep vhost_limit_step(const ApiRequest& request, const AdminContext& context) {
  const std::string_view name = text_of(request.path, "name");
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(text_of(request.path, "vhost"));
  if (vhost == nullptr) return AdminResult(no_such_vhost(text_of(request.path, "vhost")));
  const Result<Limit, AdminError> limit = wanted_limit(request);
  if (!limit) return AdminResult(limit.error());
  broker::VhostLimits limits = vhost->limits;
  if (name == "max-connections")
    limits.connections = *limit;
  else if (name == "max-queues")
    limits.queues = *limit;
  else
    return AdminResult(unknown_limit(name, "max-queues"));
  return propose(broker::SetVhostLimits{vhost->name, limits});
}

RequestStep user_limit_step(const ApiRequest& request, const AdminContext& context) {
  const std::string_view name = text_of(request.path, "name");
  const broker::UserDefinition* user = context.catalog.find_user(text_of(request.path, "user"));
  if (user == nullptr) return AdminResult(no_such_user(text_of(request.path, "user")));
  const Result<Limit, AdminError> limit = wanted_limit(request);
  if (!limit) return AdminResult(limit.error());
  broker::UserLimits limits = user->limits;
  if (name == "max-connections")
    limits.connections = *limit;
  else if (name == "max-channels")
    limits.channels = *limit;
  else
    return AdminResult(unknown_limit(name, "max-channels"));
  return propose(broker::SetUserLimits{user->name, limits});
}

RequestStep vhost_limits_step(const ApiRequest& request, const AdminContext& context) {
  return AdminResult(rows_with(vhost_limit_rows(context.catalog), "vhost", text_of(request.path, "vhost")));
}

RequestStep user_limits_step(const ApiRequest& request, const AdminContext& context) {
  return AdminResult(rows_with(user_limit_rows(context.catalog), "user", text_of(request.path, "user")));
}

// ---- users ----

RequestStep delete_users_step(const ApiRequest& request, const AdminContext& context) {
  const JsonValue* users = request.body.if_contains("users");
  if (users == nullptr || users->if_array() == nullptr) return AdminResult(invalid_argument("[{key_missing,users}]"));
  ImportDefinitions commands;
  for (const JsonValue& user : *users->if_array()) {
    const auto* name = user.if_string();
    if (name == nullptr || context.catalog.find_user(*name) == nullptr)
      return AdminResult(
          invalid_argument(fmt::format("no_such_user: {}", name == nullptr ? to_json(user) : std::string(*name))));
    commands.commands.push_back({ImportStage::users, {}, broker::DeleteUser{std::string(*name)}});
  }
  if (commands.commands.empty()) return AdminResult(JsonValue());
  return NodeCommandStep{std::move(commands)};
}

RequestStep users_without_permissions_step(const ApiRequest&, const AdminContext& context) {
  JsonList found;
  for (JsonValue& row : user_rows(context.catalog, {"user", "tags", "password_hash", "hashing_algorithm", "limits"}))
    if (user_permission_rows(context.catalog, text_of(*row.if_object(), "user")).empty())
      found.push_back(std::move(row));
  return AdminResult(std::move(found));
}

RequestStep hash_password_step(const ApiRequest& request, const AdminContext& context) {
  return AdminResult(JsonValue(JsonMap{{"ok", hash_password(text_of(request.path, "password"), context.salt)}}));
}

RequestStep close_user_step(const ApiRequest& request, const AdminContext&) {
  const std::string_view user = text_of(request.path, "user");
  if (user != request.caller.user && !grants(request.caller.tags, RequiredTag::administrator))
    return AdminResult(AdminError{"User not authorised to access object", kUnavailable, "not_authorised", {}});
  ShardQueryStep step{{QueryKind::closing, {}, {}}};
  step.query.user = user;
  step.query.reason = text_of(request.body, "reason");
  step.next_step = [](const Rows&, const JsonMap&, const AdminContext&) -> RequestStep {
    return AdminResult(JsonValue());
  };
  return step;
}

// ---- vhosts and queues ----

RequestStep start_vhost_step(const ApiRequest& request, const AdminContext& context) {
  const std::string_view name = text_of(request.path, "node");
  const broker::NodeDefinition* node = context.catalog.find_node(name);
  if (node == nullptr || !node->running)
    return AdminResult(invalid_argument(fmt::format("node {} is not a running member of the cluster", name)));
  return AdminResult(JsonValue());
}

RequestStep rebalance_step(const ApiRequest&, const AdminContext& context) {
  return first_step({"rebalance", {{"type", "all"}}}, context);
}

RequestStep used_features_step(const ApiRequest&, const AdminContext& context) {
  return AdminResult(deprecated_feature_rows(context.catalog, true, columns_of(kDeprecatedFeatureFields)));
}

RequestStep queue_action_step(const ApiRequest& request, const AdminContext& context) {
  const std::string_view action = text_of(request.body, "action");
  if (action != "sync" && action != "cancel_sync")
    return AdminResult(invalid_argument(fmt::format("unknown action '{}': use sync or cancel_sync", action)));
  return first_step({action == "sync" ? "sync_queue" : "cancel_sync_queue",
                     {{"queue", request.path.at("queue")}, {"vhost", request.path.at("vhost")}}},
                    context);
}

RequestStep empty_list_step(const ApiRequest&, const AdminContext&) { return AdminResult(JsonList{}); }

// Tools of RabbitMQ look for the main script of its pages.
RequestStep extensions_step(const ApiRequest&, const AdminContext&) {
  return AdminResult(JsonList{JsonMap{{"javascript", "dispatcher.js"}}});
}

}  // namespace warren::manage
