// Problems of vhosts and users.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/text/words.hpp"
#include "manage/core/rules.hpp"

namespace warren::manage {
namespace {

// A command replaces all limits, so it repeats the one that stays.
std::string limits_json(std::initializer_list<std::pair<const char*, std::optional<std::uint32_t>>> limits) {
  JsonMap values;
  for (const auto& [name, limit] : limits) values[name] = limit ? std::int64_t{*limit} : -1;
  return to_json(values);
}

void examine_vhost(const broker::Catalog& catalog, const broker::VhostDefinition& vhost, ProblemList& problems) {
  const auto problem = [&](std::string_view text, const char* advice, std::string command) {
    return Problem{fmt::format("Vhost '{}' {}.", vhost.name, text), {{advice, {std::move(command)}}}, vhost.name};
  };
  const auto set_limits = [&](broker::VhostLimits limits) {
    return ctl_command({"set_vhost_limits", "-p", vhost.name},
                       {limits_json({{"max-connections", limits.connections}, {"max-queues", limits.queues}})});
  };
  const auto queues = static_cast<std::uint32_t>(catalog.limited_queue_count(vhost.id));
  if (vhost.limits.connections == 0u)
    problems.add("vhost_closed", Severity::warning, [&] {
      return problem("allows no connections, because its max-connections limit is 0", "Remove the limit.",
                     set_limits({{}, vhost.limits.queues}));
    });
  if (vhost.limits.queues && queues >= *vhost.limits.queues)
    problems.add("vhost_queue_limit", Severity::warning, [&] {
      return problem(fmt::format("has reached its limit of {}", counted(*vhost.limits.queues, "queue")),
                     "Raise the limit.", set_limits({vhost.limits.connections, 2 * queues + 1}));
    });
  if (vhost.metadata.tracing)
    problems.add("tracing_on", Severity::notice, [&] {
      return problem("copies every message for tracing", "Turn tracing off.",
                     ctl_command({"trace_off", "-p", vhost.name}));
    });
}

}  // namespace

void find_vhost_problems(const broker::Catalog& catalog, ProblemList& problems) {
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    examine_vhost(catalog, vhost, problems);
    catalog.for_each_policy(vhost.id, [&](const broker::PolicyDefinition& policy) {
      find_policy_problems(catalog, vhost.name, policy, problems);
    });
  });
}

void find_user_problems(const broker::Catalog& catalog, const access::LoginRules& logins, ProblemList& problems) {
  // The catalog does not show who may do what according to another backend.
  const bool has_all_permissions = std::ranges::all_of(
      logins.chain, [](const access::ChainEntry& entry) { return entry.authz.backend == access::Backend::internal; });
  std::set<std::string_view> permitted;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    bool has_user = false;
    catalog.for_each_permission(vhost.id, [&](const broker::PermissionDefinition& permission) {
      has_user = true;
      permitted.insert(permission.user);
    });
    if (has_user || !has_all_permissions) return;
    problems.add("vhost_without_users", Severity::notice, [&] {
      return Problem{fmt::format("No user has permission to connect to vhost '{}'.", vhost.name),
                     {{"Grant permissions to a user (replace USER).",
                       {ctl_command({"set_permissions", "-p", vhost.name}, {"USER", ".*", ".*", ".*"})}}}};
    });
  });
  bool has_administrator = false;
  catalog.for_each_user([&](const broker::UserDefinition& user) {
    has_administrator |= std::ranges::count(user.tags, "administrator") != 0;
    if (has_all_permissions && user.tags.empty() && !permitted.contains(user.name))
      problems.add("user_without_permissions", Severity::notice, [&] {
        return Problem{fmt::format("User '{}' has no permissions in any vhost.", user.name),
                       {{"Grant permissions to the user (replace VHOST).",
                         {ctl_command({"set_permissions", "-p", "VHOST"}, {user.name, ".*", ".*", ".*"})}}}};
      });
    if (user.limits.connections == 0u)
      problems.add("user_locked_out", Severity::notice, [&] {
        return Problem{fmt::format("User '{}' has a limit of 0 connections.", user.name),
                       {{"Remove the limit.", {ctl_command({"clear_user_limits"}, {user.name, "max-connections"})}}}};
      });
  });
  if (!has_administrator && has_all_permissions)
    problems.add("no_administrator", Severity::notice, [] {
      return Problem{"No user has the administrator tag, which is required to administer the cluster over HTTP.",
                     {{"Give a user the administrator tag (replace USER).",
                       {ctl_command({"set_user_tags"}, {"USER", "administrator"})}}}};
    });
}

}  // namespace warren::manage
