#include "manage/core/errors.hpp"

#include <fmt/core.h>

#include <map>
#include <utility>

namespace warren::manage {

AdminError app_must_run() {
  return {
      "this command requires the 'rabbit' app to be running on the target node. Start it with 'warrenctl start_app'.",
      kUsage,
      "app_not_running",
      {}};
}

AdminError app_must_stop() { return admin_error(cluster::membership_error(cluster::MembershipErrorKind::app_running)); }

AdminError timed_out() {
  return {"the cluster did not respond in time; the outcome is unknown, so check whether the change took effect",
          kTemporary,
          "timeout",
          {}};
}

AdminError admin_error(const cluster::MembershipFailure& error) {
  using enum cluster::MembershipErrorKind;
  AdminError converted{error.message, kUnavailable, std::string(cluster::name_of(error.kind)), {}};
  if (error.kind == app_running) converted.code = kUsage;
  if (error.kind == with_itself) converted.code = kSoftware;
  if (error.kind == busy) converted.code = kTemporary;
  if (error.kind == would_lose) {
    JsonList& queues = converted.details.emplace_array();
    for (const cluster::QueueName& queue : error.queues)
      queues.push_back(JsonMap{{"vhost", queue.vhost}, {"name", queue.name}});
  }
  return converted;
}

void add_message_counts(JsonList& queues, const Rows& rows) {
  std::map<std::pair<std::string_view, std::string_view>, const JsonValue*> counts;
  for (const Row& row : rows)
    counts[{text_of(row.cells, "vhost"), text_of(row.cells, "name")}] = row.cells.if_contains("messages");
  for (JsonValue& queue : queues) {
    JsonMap* map = queue.if_object();
    const auto found = counts.find({text_of(*map, "vhost"), text_of(*map, "name")});
    if (found != counts.end() && found->second != nullptr) (*map)["messages"] = *found->second;
  }
}

AdminError admin_error(const broker::ClientError& error) {
  using enum broker::ClientError::Cause;
  switch (error.cause) {
    case unknown_user: return {error.text, kNoUser, "no_such_user", {}};
    case unknown_vhost: return {error.text, kDataError, "no_such_vhost", {}};
    case node_running: return {error.text, kUnavailable, "still_running", {}};
    case not_everywhere: return {error.text, kTemporary, "not_applied_everywhere", {}};
    case unknown_name:
    case owner_awaited:
    case other: break;
  }
  return {error.text, kUnavailable, "refused", {}};
}

AdminError admin_error(const registry::Error& error) {
  using enum registry::Status;
  switch (error.status) {
    case invalid: return invalid_argument(error.text);
    case forbidden: return {error.text, kUnavailable, "not_authorised", {}};
    case not_found: return {error.text, kDataError, "not_found", {}};
    case conflict:
      return {"the config has changed: its MD5 does not match the expected one", kDataError, "conflict", {}};
    case full: return {error.text, kUnavailable, "registry_full", {}};
    case unavailable: break;
  }
  return {error.text, kTemporary, "registry_unavailable", {}};
}

AdminError invalid_argument(std::string message) { return {std::move(message), kDataError, "bad_argument", {}}; }

AdminError not_forwarded(std::string_view node, std::string_view why) {
  return {fmt::format("unable to perform an operation on node '{}': {}", node, why), kUnavailable, kNotForwarded, {}};
}

AdminError not_forwarded_while_starting(std::string_view node) {
  AdminError error = not_forwarded(node, "it is starting");
  error.details = JsonMap{{"starting", true}};
  return error;
}

bool is_target_starting(const AdminError& error) {
  return error.kind == kNotForwarded && error.details.is_object() && error.details.get_object().contains("starting");
}

AdminError access_refused(std::string_view name, std::string_view user) {
  return {fmt::format("access to '{}' refused for user '{}'", name, user), kUnavailable, "access_refused", {}};
}

AdminError no_such_user(std::string_view user) {
  return {fmt::format("User \"{}\" does not exist", user), kNoUser, "no_such_user", {}};
}

AdminError invalid_pattern(std::string_view pattern, std::string_view why) {
  return {fmt::format("{{:invalid_regexp, '{}', '{}'}}", pattern, why), kDataError, "invalid_regexp", {}};
}

AdminError no_such_vhost(std::string_view vhost) {
  return {fmt::format("Virtual host '{}' does not exist", vhost), kDataError, "no_such_vhost", {}};
}

}  // namespace warren::manage
