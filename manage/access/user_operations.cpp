// Operations on users. Errors that the catalog shows are returned before a proposal is made, with the texts of
// RabbitMQ; the catalog checks again.
#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/base64.hpp"
#include "base/features.hpp"
#include "base/limits.hpp"
#include "base/password.hpp"
#include "manage/access/access_rows.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/rates.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

bool good_name(std::string_view name, std::size_t bytes_max) { return !name.empty() && name.size() <= bytes_max; }

RequestStep add_user(const JsonMap& arguments, const AdminContext& context) {
  const std::string name = text_in(arguments, "username");
  if (!good_name(name, warren::limits::kUserNameBytesMax))
    return refuse(fmt::format("a user name must be 1 to {} bytes long", warren::limits::kUserNameBytesMax), kDataError,
                  "bad_argument");
  if (user_in(arguments, context) != nullptr)
    return refuse(fmt::format("User \"{}\" already exists", name), kSoftware, "user_already_exists");
  const std::string_view password = text_of(arguments, "password");
  if (password.empty()) return refuse("the password must not be empty", kDataError, "bad_argument");
  const bool is_hash = flag_of(arguments, "pre_hashed_password");
  if (is_hash && hashing_algorithm(password).empty())
    return refuse("the password is not a valid hash; generate one with hash_password", kDataError, "bad_argument");
  if (auto reason = is_hash ? std::nullopt : context.rules.passwords.check(password))
    return refuse(*std::move(reason), kDataError, "bad_argument");
  broker::UserDefinition user{name, is_hash ? std::string(password) : hash_password(password, context.salt), {}};
  return propose(broker::PutUser{std::move(user), context.catalog.has_feature(kCheckedUserCreation)},
                 "Done. Don't forget to grant the user permissions to some virtual hosts! See 'warrenctl help "
                 "set_permissions' to learn more.");
}

RequestStep delete_user(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  return propose(broker::DeleteUser{text_in(arguments, "username")});
}

RequestStep change_password(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  const std::string_view password = text_of(arguments, "password");
  if (password.empty()) return refuse("the password must not be empty", kDataError, "bad_argument");
  if (auto reason = context.rules.passwords.check(password))
    return refuse(*std::move(reason), kDataError, "bad_argument");
  return propose(broker::SetPassword{text_in(arguments, "username"), hash_password(password, context.salt)});
}

RequestStep clear_password(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  return propose(broker::SetPassword{text_in(arguments, "username"), {}});
}

RequestStep set_tags(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_user(arguments, context)) return AdminResult(std::move(*failure));
  std::vector<std::string> tags;
  for (const JsonValue& tag : list_of(arguments, "tags")) {
    const auto* name = tag.if_string();
    if (name == nullptr || !good_name(*name, warren::limits::kShortStringBytesMax))
      return refuse("a tag must be 1 to 255 bytes long", kDataError, "bad_argument");
    if (std::ranges::find(tags, std::string_view(*name)) == tags.end()) tags.emplace_back(*name);
  }
  return propose(broker::SetUserTags{text_in(arguments, "username"), std::move(tags)});
}

RequestStep list_users_except(std::set<std::string> excluded, const JsonMap& arguments, const AdminContext& context) {
  return list_by_user(context, [excluded = std::move(excluded), columns = columns_in(arguments)](
                                   const broker::Catalog&, const broker::UserDefinition& user) {
    JsonList rows;
    if (!excluded.contains(user.name)) rows.emplace_back(user_cells(user, columns));
    return rows;
  });
}

RequestStep list_users(const JsonMap& arguments, const AdminContext& context) {
  return list_users_except({}, arguments, context);
}

RequestStep list_users_without_permissions(const JsonMap& arguments, const AdminContext& context) {
  std::set<std::string> permitted;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    context.catalog.for_each_permission(
        vhost.id, [&](const broker::PermissionDefinition& permission) { permitted.insert(permission.user); });
  });
  return list_users_except(std::move(permitted), arguments, context);
}

// The hash for the new user, from one of password and password_hash; empty: no password matches.
Result<std::string, AdminError> password_hash_in(const JsonMap& arguments, const AdminContext& context) {
  const bool has_hash = arguments.contains("password_hash");
  if (has_hash && arguments.contains("password"))
    return invalid_argument("both_password_and_password_hash_are_provided");
  const std::string_view password = text_of(arguments, "password");
  if (!has_hash && password.empty()) return std::string();
  if (!has_hash) {
    if (auto reason = context.rules.passwords.check(password)) return invalid_argument(*std::move(reason));
    return hash_password(password, context.salt);
  }
  const std::string_view hash = text_of(arguments, "password_hash");
  const std::optional<std::string> bytes = decode_base64(hash);
  if (!bytes) return invalid_argument(fmt::format("not_base64: {}", hash));
  return encode_base64(*bytes);
}

// A definitions file with the user, and with the limits and permissions in the request.
JsonMap user_definitions(const JsonMap& arguments, const broker::UserDefinition& user, bool is_new) {
  const std::string_view algorithm = hashing_algorithm(user.password_hash);
  JsonMap written{{"name", user.name},
                  {"password_hash", user.password_hash},
                  {"hashing_algorithm", algorithm.empty() ? kPasswordSha256 : algorithm},
                  {"tags", JsonList(user.tags.begin(), user.tags.end())}};
  if (const JsonValue* limits = arguments.if_contains("limits")) written["limits"] = *limits;
  JsonList permissions;
  if (is_new)
    for (const auto& [vhost, value] : map_of(arguments, "permissions")) {
      JsonMap permission = value.if_object() == nullptr ? JsonMap{} : *value.if_object();
      permission["user"] = user.name;
      permission["vhost"] = vhost;
      permissions.emplace_back(std::move(permission));
    }
  return {{"users", JsonList{std::move(written)}}, {"permissions", std::move(permissions)}};
}

RequestStep put_user(const JsonMap& arguments, const AdminContext& context) {
  const std::string name(text_of(arguments, "username"));
  // A zero byte marks the accounts of external users.
  if (name.empty() || name.size() > warren::limits::kUserNameBytesMax || name.find('\0') != name.npos)
    return AdminResult(invalid_argument(fmt::format(
        "invalid user name: must be 1 to {} bytes long, without NUL characters", warren::limits::kUserNameBytesMax)));
  if (!arguments.contains("tags")) return AdminResult(invalid_argument("tags_not_present"));
  Result<std::string, AdminError> hash = password_hash_in(arguments, context);
  if (!hash) return AdminResult(std::move(hash.error()));
  broker::UserDefinition user{name, std::move(*hash), {}};
  for (const JsonValue& tag : list_of(arguments, "tags")) user.tags.emplace_back(*tag.if_string());
  const bool is_new = user_in(arguments, context) == nullptr;
  if (arguments.contains("limits") || (is_new && arguments.contains("permissions")))
    return NodeCommandStep{ImportFile{to_json(user_definitions(arguments, user, is_new)), {}, context.salt}};
  return propose(broker::PutUser{std::move(user), is_new && context.catalog.has_feature(kCheckedUserCreation)});
}

bool user_exists(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_user(text_of(path, "username")) != nullptr;
}

RequestStep delete_users(const JsonMap& arguments, const AdminContext& context) {
  ImportDefinitions deletions;
  for (const JsonValue& user : list_of(arguments, "users")) {
    const std::string name(user.get_string());
    if (context.catalog.find_user(name) != nullptr)
      deletions.commands.push_back({ImportStage::users, {}, broker::DeleteUser{name}});
  }
  if (deletions.commands.empty()) return AdminResult(JsonValue());
  return NodeCommandStep{std::move(deletions)};
}

RequestStep whoami(const JsonMap&, const AdminContext& context) {
  if (context.user->is_operator())
    return AdminResult(AdminError{"the request is not authenticated as a user", kUsage, "no_user", {}});
  const access::Principal& user = *context.user->principal();
  const std::vector<std::string> tags = user.tags(context.catalog);
  return AdminResult(JsonValue(JsonMap{{"name", user.name()},
                                       {"tags", JsonList(tags.begin(), tags.end())},
                                       {"is_internal_user", user.is_in_catalog()}}));
}

RequestStep get_password_hash(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(JsonValue(JsonMap{{"ok", hash_password(text_of(arguments, "password"), context.salt)}}));
}

const Operation kUserOperations[] = {
    {.name = "add_user",
     .meaning = "Creates a user; reads the password from standard input if omitted",
     .arguments = {{"username"}, {"password"}},
     .options = {{.name = "pre_hashed_password", .meaning = "the password is a hash generated by hash_password"}},
     .shape = ResultShape::text,
     .banner = "Adding user \"{username}\" ...",
     .run = add_user},
    {.name = "put_user",
     .meaning = "Creates or replaces a user; a new user can also be granted permissions per virtual host",
     .arguments = {{"username"},
                   {"tags", Presence::rest},
                   {"password", Presence::optional},
                   {"password_hash", Presence::optional},
                   {"limits", Presence::optional, ValueType::object},
                   {"permissions", Presence::optional, ValueType::object}},
     .is_command = false,
     .run = put_user,
     .routes = {{"PUT", "/api/users/{username}", respond_put, user_exists}}},
    {.name = "delete_user",
     .meaning = "Deletes a user and all of the user's permissions",
     .arguments = {{"username"}},
     .banner = "Deleting user \"{username}\" ...",
     .run = delete_user,
     .routes = {{"DELETE", "/api/users/{username}"}}},
    {.name = "delete_users",
     .meaning = "Deletes several users, ignoring any that do not exist",
     .arguments = {{"users", Presence::required, ValueType::list}},
     .is_command = false,
     .run = delete_users,
     .routes = {{"POST", "/api/users/bulk-delete"}}},
    {.name = "change_password",
     .meaning = "Changes a user's password",
     .arguments = {{"username"}, {"password"}},
     .banner = "Changing password for user \"{username}\" ...",
     .run = change_password,
     .routes = {{"PUT", "/api/users/{username}/password"}}},
    {.name = "clear_password",
     .meaning = "Clears a user's password, which disables password authentication for that user",
     .arguments = {{"username"}},
     .banner = "Clearing password for user \"{username}\" ...",
     .run = clear_password},
    {.name = "set_user_tags",
     .meaning = "Replaces all tags of a user; without tags, removes them",
     .arguments = {{"username"}, {"tags", Presence::rest}},
     .banner = "Setting tags for user \"{username}\" to {tags} ...",
     .run = set_tags},
    {.name = "list_users",
     .meaning = "Lists users and their tags",
     .shape = ResultShape::rows,
     .banner = "Listing users ...",
     .columns = user_column_specs(),
     .run = list_users,
     .routes = {{"GET", "/api/users", respond_list}, {"GET", "/api/users/{name}", respond_object}}},
    {.name = "list_users_without_permissions",
     .meaning = "Lists the users that have no permissions in any virtual host",
     .is_command = false,
     .shape = ResultShape::rows,
     .columns = user_column_specs(),
     .run = list_users_without_permissions,
     .routes = {{"GET", "/api/users/without-permissions", respond_plain_list}}},
    {.name = "whoami",
     .meaning = "Shows the name and tags of the authenticated user",
     .is_command = false,
     .app = AppState::any,
     .run = whoami,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/whoami", respond_with_details}}},
    {.name = "get_password_hash",
     .meaning = "Shows the hash of a password, for put_user or a definitions file",
     .arguments = {{"password"}},
     .is_command = false,
     .app = AppState::any,
     .run = get_password_hash,
     .routes = {{"GET", "/api/auth/hash_password/{password}"}}},
};

}  // namespace

std::span<const Operation> user_operations() { return kUserOperations; }

}  // namespace warren::manage
