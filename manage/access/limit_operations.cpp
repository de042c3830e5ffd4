// Operations on the limits of vhosts and users.
#include <fmt/core.h>

#include <limits>
#include <optional>
#include <utility>

#include "manage/access/access_rows.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

// ---- limits of vhosts ----

// Negative: no limit.
Result<std::optional<std::uint32_t>, std::string> read_limit(std::string_view name, const JsonValue& value) {
  const std::optional<std::int64_t> number = integer_in(value);
  if (!number || *number > std::numeric_limits<std::uint32_t>::max())
    return fmt::format("the limit {} must be an integer from 0 to {}, or -1 for no limit", name,
                       std::numeric_limits<std::uint32_t>::max());
  if (*number < 0) return std::optional<std::uint32_t>();
  return std::optional(static_cast<std::uint32_t>(*number));
}

struct Limits {
  std::optional<std::uint32_t> connections;
  std::optional<std::uint32_t> other;
};

// Reads "max-connections" and the limit `other`. `object` is what has the limits; those that are not named stay as in
// `limits`.
Result<Limits, std::string> read_limits(const JsonValue& definition, std::string_view object, std::string_view other,
                                        Limits limits = {}) {
  const JsonMap* map = definition.if_object();
  if (map == nullptr) return fmt::format("JSON decoding error: limits must be an object such as {{\"{}\":100}}", other);
  for (const auto& [name, number] : *map) {
    const bool is_other = name == other;
    if (!is_other && name != "max-connections")
      return fmt::format("unknown {} limit '{}': use max-connections or {}", object, std::string_view(name), other);
    const auto limit = read_limit(name, number);
    if (!limit) return limit.error();
    (is_other ? limits.other : limits.connections) = *limit;
  }
  return limits;
}

// The definition that has only the limit of the arguments "name" and "value".
JsonValue one_limit(const JsonMap& arguments) {
  JsonMap definition;
  definition[text_of(arguments, "name")] = arguments.at("value");
  return definition;
}

RequestStep set_vhost_limits(const JsonMap& arguments, const AdminContext& context) {
  const auto limits = read_limits(arguments.at("definition"), "virtual host", "max-queues");
  if (!limits) return refuse(limits.error(), kDataError, "bad_argument");
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  return propose(broker::SetVhostLimits{vhost_in(arguments), {limits->connections, limits->other}});
}

RequestStep set_vhost_limit(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  const broker::VhostDefinition& vhost = *context.catalog.find_vhost(vhost_in(arguments));
  const auto limits =
      read_limits(one_limit(arguments), "virtual host", "max-queues", {vhost.limits.connections, vhost.limits.queues});
  if (!limits) return refuse(limits.error(), kDataError, "bad_argument");
  return propose(broker::SetVhostLimits{vhost.name, {limits->connections, limits->other}});
}

RequestStep clear_vhost_limits(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  return propose(broker::SetVhostLimits{vhost_in(arguments), {}});
}

RequestStep list_vhost_limits(const JsonMap& arguments, const AdminContext& context) {
  const bool all = flag_of(arguments, "global");
  if (!all)
    if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  if (all) return AdminResult(vhost_limit_rows(context.catalog));
  return AdminResult(JsonValue(limits_map(context.catalog.find_vhost(vhost_in(arguments))->limits)));
}

// ---- limits of users ----

RequestStep set_user_limits(const JsonMap& arguments, const AdminContext& context) {
  const broker::UserDefinition* user = user_in(arguments, context);
  const Limits before = user == nullptr ? Limits{} : Limits{user->limits.connections, user->limits.channels};
  const auto limits = read_limits(arguments.at("definition"), "user", "max-channels", before);
  if (!limits) return refuse(limits.error(), kDataError, "bad_argument");
  if (user == nullptr) return AdminResult(no_such_user(text_of(arguments, "username")));
  return propose(broker::SetUserLimits{text_in(arguments, "username"), {limits->connections, limits->other}});
}

RequestStep set_user_limit(const JsonMap& arguments, const AdminContext& context) {
  return set_user_limits({{"username", text_of(arguments, "username")}, {"definition", one_limit(arguments)}}, context);
}

RequestStep clear_user_limits(const JsonMap& arguments, const AdminContext& context) {
  const broker::UserDefinition* user = user_in(arguments, context);
  if (user == nullptr) return AdminResult(no_such_user(text_of(arguments, "username")));
  const std::string_view name = text_of(arguments, "limit");
  if (name != "all" && name != "max-connections" && name != "max-channels")
    return refuse(fmt::format("unknown user limit '{}': use max-connections, max-channels or all", name), kDataError,
                  "bad_argument");
  broker::UserLimits left = user->limits;
  if (name != "max-channels") left.connections.reset();
  if (name != "max-connections") left.channels.reset();
  return propose(broker::SetUserLimits{user->name, left});
}

// Only administrators may learn the names of other users.
bool may_see_limits(std::string_view user, const AdminContext& context) {
  const access::Principal& caller = *context.user->principal();
  return context.catalog.find_user(user) != nullptr &&
         (caller.is_operator() || caller.has_tag(context.catalog, "administrator") || user == caller.account());
}

RequestStep list_user_limits(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "user");
  if (name.empty() || flag_of(arguments, "global")) {
    JsonList rows;
    for (JsonValue& row : user_limit_rows(context.catalog))
      if (may_see_limits(text_of(row.as_object(), "user"), context)) rows.push_back(std::move(row));
    return AdminResult(std::move(rows));
  }
  if (!may_see_limits(name, context)) return AdminResult(no_such_user(name));
  return AdminResult(JsonValue(limits_map(context.catalog.find_user(name)->limits)));
}

// The response keeps only the row of the user in the path.
RequestStep list_limits_in_path(const ApiRequest& request, const AdminContext& context) {
  const std::string_view name = text_of(request.path, "user");
  return may_see_limits(name, context) ? list_user_limits({}, context) : AdminResult(no_such_user(name));
}

const Operation kLimitOperations[] = {
    {.name = "set_vhost_limits",
     .meaning = "Sets virtual host limits from a JSON object with max-connections and max-queues; -1 means no limit",
     .arguments = {{"definition", Presence::required, ValueType::any}},
     .takes_vhost = true,
     .banner = "Setting vhost limits to \"{definition}\" for vhost \"{vhost}\" ...",
     .run = set_vhost_limits},
    {.name = "set_vhost_limit",
     .meaning = "Sets the max-connections or max-queues limit of a virtual host; -1 or DELETE removes the limit",
     .arguments = {{.name = "name", .accepted = one_of("max-connections, max-queues")},
                   {"value", Presence::required, ValueType::integer}},
     .takes_vhost = true,
     .is_command = false,
     .run = set_vhost_limit,
     .routes = {{"PUT", "/api/vhost-limits/{vhost}/{name}"},
                {.method = "DELETE",
                 .path = "/api/vhost-limits/{vhost}/{name}",
                 .preset = "value=-1",
                 .id = "clear_vhost_limit"}}},
    {.name = "clear_vhost_limits",
     .meaning = "Removes the limits of a virtual host",
     .takes_vhost = true,
     .banner = "Clearing vhost \"{vhost}\" limits ...",
     .run = clear_vhost_limits},
    {.name = "list_vhost_limits",
     .meaning = "Lists the limits of one virtual host, or of all virtual hosts that have limits",
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing limits for vhost \"{vhost}\" ...",
     .columns = {"vhost", object_column({"limits", "value", parsed_json})},
     .run = list_vhost_limits,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/vhost-limits", respond_plain_list},
                {.method = "GET",
                 .path = "/api/vhost-limits/{vhost}",
                 .respond = respond_plain_list,
                 .is_open_to_monitors = true}}},
    {.name = "set_user_limits",
     .meaning = "Sets user limits from a JSON object with max-connections and max-channels; -1 means no limit",
     .arguments = {{"username"}, {"definition", Presence::required, ValueType::any}},
     .banner = "Setting user limits to \"{definition}\" for user \"{username}\" ...",
     .run = set_user_limits},
    {.name = "set_user_limit",
     .meaning = "Sets the max-connections or max-channels limit of a user; -1 or DELETE removes the limit",
     .arguments = {{"username"},
                   {.name = "name", .accepted = one_of("max-connections, max-channels")},
                   {"value", Presence::required, ValueType::integer}},
     .is_command = false,
     .run = set_user_limit,
     .routes = {{"PUT", "/api/user-limits/{username}/{name}", respond_user_limit},
                {.method = "DELETE",
                 .path = "/api/user-limits/{username}/{name}",
                 .preset = "value=-1",
                 .id = "clear_user_limit"}}},
    {.name = "clear_user_limits",
     .meaning = "Removes one or all of a user's limits",
     .arguments = {{"username"}, {"limit"}},
     .banner = "Clearing \"{limit}\" limit for user \"{username}\" ...",
     .run = clear_user_limits},
    {.name = "list_user_limits",
     .meaning = "Lists the limits of one user, or of all users that have limits",
     .options = {{.name = "user", .value = "username", .meaning = "only this user"},
                 {.name = "global", .meaning = "include all users"}},
     .shape = ResultShape::rows,
     .banner = "Listing limits of users ...",
     .columns = {"user", object_column({"limits", "value", parsed_json})},
     .run = list_user_limits,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/user-limits", respond_plain_list},
                {.method = "GET",
                 .path = "/api/user-limits/{user}",
                 .respond = respond_plain_list,
                 .list = list_limits_in_path}}},
};

}  // namespace

std::span<const Operation> limit_operations() { return kLimitOperations; }

}  // namespace warren::manage
