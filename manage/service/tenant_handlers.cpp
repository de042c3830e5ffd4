// Operations on users, vhosts, permissions and limits. Errors that the catalog shows are returned before a proposal is
// made, with the texts of RabbitMQ; the catalog checks again.
#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>

#include "base/limits.hpp"
#include "base/password.hpp"
#include "broker/catalog/checks.hpp"
#include "manage/definitions/object_reader.hpp"
#include "manage/listings/catalog_rows.hpp"
#include "manage/protocol/json.hpp"
#include "manage/service/request_step.hpp"

namespace warren::manage {
namespace {

RequestStep refuse(std::string message, int code, std::string kind) {
  return AdminResult(AdminError{std::move(message), code, std::move(kind), {}});
}

const broker::UserDefinition* user_in(const JsonMap& arguments, const AdminContext& context) {
  return context.catalog.find_user(text_of(arguments, "username"));
}

RequestStep user_not_found(const JsonMap& arguments) {
  return AdminResult(no_such_user(text_of(arguments, "username")));
}

bool good_name(std::string_view name, std::size_t bytes_max) { return !name.empty() && name.size() <= bytes_max; }

// ---- users ----

RequestStep add_user(const JsonMap& arguments, const AdminContext& context) {
  const std::string name = text_in(arguments, "username");
  if (!good_name(name, warren::limits::kUserNameBytesMax))
    return refuse(fmt::format("a user name must have 1 to {} bytes", warren::limits::kUserNameBytesMax), kDataError,
                  "bad_argument");
  if (user_in(arguments, context) != nullptr)
    return refuse(fmt::format("User \"{}\" already exists", name), kSoftware, "user_already_exists");
  const std::string_view password = text_of(arguments, "password");
  if (password.empty()) return refuse("the password must not be empty", kDataError, "bad_argument");
  const bool is_hash = flag_of(arguments, "pre_hashed_password");
  if (is_hash && hashing_algorithm(password).empty())
    return refuse("the password is no hash of hash_password", kDataError, "bad_argument");
  return propose(broker::PutUser{{name, is_hash ? std::string(password) : hash_password(password, context.salt), {}}},
                 "Done. Don't forget to grant the user permissions to some virtual hosts! See 'warrenctl help "
                 "set_permissions' to learn more.");
}

RequestStep delete_user(const JsonMap& arguments, const AdminContext& context) {
  if (user_in(arguments, context) == nullptr) return user_not_found(arguments);
  return propose(broker::DeleteUser{text_in(arguments, "username")});
}

RequestStep change_password(const JsonMap& arguments, const AdminContext& context) {
  if (user_in(arguments, context) == nullptr) return user_not_found(arguments);
  const std::string_view password = text_of(arguments, "password");
  if (password.empty()) return refuse("the password must not be empty", kDataError, "bad_argument");
  return propose(broker::SetPassword{text_in(arguments, "username"), hash_password(password, context.salt)});
}

RequestStep clear_password(const JsonMap& arguments, const AdminContext& context) {
  if (user_in(arguments, context) == nullptr) return user_not_found(arguments);
  return propose(broker::SetPassword{text_in(arguments, "username"), {}});
}

RequestStep authenticate(const JsonMap& arguments, const AdminContext& context) {
  const broker::UserDefinition* user = user_in(arguments, context);
  if (user != nullptr && password_matches(user->password_hash, text_of(arguments, "password")))
    return AdminResult(JsonValue("Success"));
  const std::string name = text_in(arguments, "username");
  return refuse(fmt::format("failed to authenticate user \"{}\"\nuser '{}' - invalid credentials", name, name),
                kDataError, "not_authenticated");
}

RequestStep set_tags(const JsonMap& arguments, const AdminContext& context) {
  if (user_in(arguments, context) == nullptr) return user_not_found(arguments);
  std::vector<std::string> tags;
  for (const JsonValue& tag : list_of(arguments, "tags")) {
    const auto* name = tag.if_string();
    if (name == nullptr || !good_name(*name, warren::limits::kShortStringBytesMax))
      return refuse("a tag must have 1 to 255 bytes", kDataError, "bad_argument");
    if (std::ranges::find(tags, std::string_view(*name)) == tags.end()) tags.emplace_back(*name);
  }
  return propose(broker::SetUserTags{text_in(arguments, "username"), std::move(tags)});
}

// ---- vhosts and permissions ----

// Replaces what the arguments have.
broker::VhostMetadata change_metadata(broker::VhostMetadata metadata, const JsonMap& arguments) {
  const JsonValue value(arguments);
  ObjectReader options(value, "virtual host");
  metadata.description = options.text("description", metadata.description);
  metadata.default_queue_type = options.text("default_queue_type", metadata.default_queue_type);
  if (options.has("tags")) metadata.tags = options.words("tags");
  return metadata;
}

RequestStep add_vhost(const JsonMap& arguments, const AdminContext&) {
  const std::string name = text_in(arguments, "name");
  if (!good_name(name, warren::limits::kShortStringBytesMax))
    return refuse("a virtual host name must have 1 to 255 bytes", kDataError, "bad_argument");
  const broker::VhostMetadata metadata = change_metadata({}, arguments);
  if (metadata == broker::VhostMetadata{}) return propose(broker::AddVhost{name});
  if (const auto error = broker::check_vhost_metadata(metadata)) return AdminResult(admin_error(*error));
  return NodeCommandStep{ImportDefinitions{{{ImportStage::vhosts, {}, broker::AddVhost{name}},
                                            {ImportStage::settings, {}, broker::SetVhostMetadata{name, metadata}}}}};
}

RequestStep set_tracing(const JsonMap& arguments, const AdminContext& context, bool on) {
  const std::string name = vhost_in(arguments);
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(name);
  if (vhost == nullptr) return AdminResult(no_such_vhost(name));
  broker::VhostMetadata metadata = vhost->metadata;
  metadata.tracing = on;
  return propose(broker::SetVhostMetadata{name, std::move(metadata)},
                 JsonValue(fmt::format("Trace {} for vhost {}", on ? "enabled" : "disabled", name)));
}

RequestStep trace_on(const JsonMap& arguments, const AdminContext& context) {
  return set_tracing(arguments, context, true);
}

RequestStep trace_off(const JsonMap& arguments, const AdminContext& context) {
  return set_tracing(arguments, context, false);
}

RequestStep update_vhost_metadata(const JsonMap& arguments, const AdminContext& context) {
  const std::string name = text_in(arguments, "name");
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(name);
  if (vhost == nullptr) return AdminResult(no_such_vhost(name));
  broker::VhostMetadata metadata = change_metadata(vhost->metadata, arguments);
  if (const auto error = broker::check_vhost_metadata(metadata)) return AdminResult(admin_error(*error));
  return propose(broker::SetVhostMetadata{name, std::move(metadata)});
}

// Without tags, the arguments have none.
RequestStep set_vhost_tags(const JsonMap& arguments, const AdminContext& context) {
  JsonMap all = arguments;
  if (all.if_contains("tags") == nullptr) all["tags"] = JsonList{};
  return update_vhost_metadata(all, context);
}

RequestStep delete_vhost(const JsonMap& arguments, const AdminContext& context) {
  const std::string name = text_in(arguments, "name");
  if (context.catalog.find_vhost(name) == nullptr) return AdminResult(no_such_vhost(name));
  return propose(broker::DeleteVhost{name});
}

RequestStep set_permissions(const JsonMap& arguments, const AdminContext& context) {
  const std::string vhost = vhost_in(arguments);
  if (auto failure = check_patterns(arguments, {"configure", "write", "read"})) return AdminResult(std::move(*failure));
  if (user_in(arguments, context) == nullptr) return user_not_found(arguments);
  if (context.catalog.find_vhost(vhost) == nullptr) return AdminResult(no_such_vhost(vhost));
  return propose(broker::SetPermission{vhost, text_in(arguments, "username"), text_in(arguments, "configure"),
                                       text_in(arguments, "write"), text_in(arguments, "read")});
}

RequestStep set_permissions_globally(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = check_patterns(arguments, {"configure", "write", "read"})) return AdminResult(std::move(*failure));
  if (user_in(arguments, context) == nullptr) return user_not_found(arguments);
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
  if (user_in(arguments, context) == nullptr) return user_not_found(arguments);
  if (context.catalog.find_vhost(vhost) == nullptr) return AdminResult(no_such_vhost(vhost));
  return propose(broker::ClearPermission{vhost, text_in(arguments, "username")});
}

RequestStep list_user_permissions(const JsonMap& arguments, const AdminContext& context) {
  if (user_in(arguments, context) == nullptr) return user_not_found(arguments);
  return AdminResult(user_permission_rows(context.catalog, text_of(arguments, "username")));
}

// ---- permissions for routing keys of topic exchanges ----

RequestStep set_topic_permissions(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = check_patterns(arguments, {"write", "read"})) return AdminResult(std::move(*failure));
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  const std::string exchange = text_in(arguments, "exchange");
  if (exchange.empty() || exchange.size() > warren::limits::kShortStringBytesMax)
    return AdminResult(AdminError{"an exchange name must have 1 to 255 bytes", kDataError, "bad_argument", {}});
  return propose(broker::SetTopicPermission{vhost_in(arguments), text_in(arguments, "username"), exchange,
                                            text_in(arguments, "write"), text_in(arguments, "read")});
}

RequestStep clear_topic_permissions(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  return propose(broker::ClearTopicPermission{vhost_in(arguments), text_in(arguments, "username"),
                                              text_in(arguments, "exchange")});
}

RequestStep list_topic_permissions(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(rows_of_vhosts(arguments, context, [&context](std::string_view vhost) {
    return topic_permission_rows(context.catalog, vhost);
  }));
}

RequestStep list_user_topic_permissions(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  return AdminResult(user_topic_permission_rows(context.catalog, text_of(arguments, "username")));
}

// ---- limits of vhosts ----

// Negative: no limit.
Result<std::optional<std::uint32_t>, std::string> read_limit(std::string_view name, const JsonValue& value) {
  const std::optional<std::int64_t> number = integer_in(value);
  if (!number || *number > std::numeric_limits<std::uint32_t>::max())
    return fmt::format("the limit {} must be a number", name);
  if (*number < 0) return std::optional<std::uint32_t>();
  return std::optional(static_cast<std::uint32_t>(*number));
}

struct Limits {
  std::optional<std::uint32_t> connections;
  std::optional<std::uint32_t> other;
};

// Reads "max-connections" and the limit `other`. `object` is what has the limits; those that are not named stay as in
// `limits`.
Result<Limits, std::string> read_limits(std::string_view definition, std::string_view object, std::string_view other,
                                        Limits limits = {}) {
  const auto value = read_json(definition);
  const JsonMap* map = value ? value->if_object() : nullptr;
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

RequestStep set_vhost_limits(const JsonMap& arguments, const AdminContext& context) {
  const auto limits = read_limits(text_of(arguments, "definition"), "virtual host", "max-queues");
  if (!limits) return refuse(limits.error(), kDataError, "bad_argument");
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  return propose(broker::SetVhostLimits{vhost_in(arguments), {limits->connections, limits->other}});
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
  const auto limits = read_limits(text_of(arguments, "definition"), "user", "max-channels", before);
  if (!limits) return refuse(limits.error(), kDataError, "bad_argument");
  if (user == nullptr) return user_not_found(arguments);
  return propose(broker::SetUserLimits{text_in(arguments, "username"), {limits->connections, limits->other}});
}

RequestStep clear_user_limits(const JsonMap& arguments, const AdminContext& context) {
  const broker::UserDefinition* user = user_in(arguments, context);
  if (user == nullptr) return user_not_found(arguments);
  const std::string_view name = text_of(arguments, "limit");
  if (name != "all" && name != "max-connections" && name != "max-channels")
    return refuse(fmt::format("unknown user limit '{}': use max-connections, max-channels or all", name), kDataError,
                  "bad_argument");
  broker::UserLimits left = user->limits;
  if (name != "max-channels") left.connections.reset();
  if (name != "max-connections") left.channels.reset();
  return propose(broker::SetUserLimits{user->name, left});
}

RequestStep list_user_limits(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "user");
  if (name.empty()) return AdminResult(user_limit_rows(context.catalog));
  const broker::UserDefinition* user = context.catalog.find_user(name);
  if (user == nullptr) return AdminResult(no_such_user(name));
  return AdminResult(JsonValue(limits_map(user->limits)));
}

constexpr Handler kTenantHandlers[] = {
    {"add_user", add_user},
    {"delete_user", delete_user},
    {"change_password", change_password},
    {"clear_password", clear_password},
    {"authenticate_user", authenticate},
    {"set_user_tags", set_tags},
    {"list_users",
     [](const JsonMap& arguments, const AdminContext& context) -> RequestStep {
       return AdminResult(user_rows(context.catalog, columns_in(arguments)));
     }},
    {"add_vhost", add_vhost},
    {"trace_on", trace_on},
    {"trace_off", trace_off},
    {"delete_vhost", delete_vhost},
    {"update_vhost_metadata", update_vhost_metadata},
    {"set_vhost_tags", set_vhost_tags},
    {"set_permissions", set_permissions},
    {"set_permissions_globally", set_permissions_globally},
    {"clear_permissions", clear_permissions},
    {"list_permissions",
     [](const JsonMap& arguments, const AdminContext& context) -> RequestStep {
       return AdminResult(rows_of_vhosts(
           arguments, context, [&context](std::string_view vhost) { return permission_rows(context.catalog, vhost); }));
     }},
    {"list_user_permissions", list_user_permissions},
    {"restart_vhost",
     [](const JsonMap& arguments, const AdminContext& context) -> RequestStep {
       if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(std::move(*unknown));
       return AdminResult(JsonValue());
     }},
    {"list_vhosts",
     [](const JsonMap& arguments, const AdminContext& context) -> RequestStep {
       return AdminResult(vhost_rows(context.catalog, columns_in(arguments)));
     }},
    {"set_topic_permissions", set_topic_permissions},
    {"clear_topic_permissions", clear_topic_permissions},
    {"list_topic_permissions", list_topic_permissions},
    {"list_user_topic_permissions", list_user_topic_permissions},
    {"set_vhost_limits", set_vhost_limits},
    {"clear_vhost_limits", clear_vhost_limits},
    {"list_vhost_limits", list_vhost_limits},
    {"set_user_limits", set_user_limits},
    {"clear_user_limits", clear_user_limits},
    {"list_user_limits", list_user_limits},
};

}  // namespace

std::span<const Handler> tenant_handlers() { return kTenantHandlers; }

}  // namespace warren::manage
