// Problems of the registry (docs/guides/registry.md).
#include <fmt/format.h>

#include <algorithm>

#include "base/regex.hpp"
#include "manage/core/rules.hpp"
#include "registry/node/registry.hpp"

namespace warren::manage {
namespace {

constexpr const char* kRestartService = "systemctl restart warren";

bool is_of_registry(const Listener& listener) { return listener.protocol.ends_with(registry::kListenerSuffix); }

// Nodes with equal settings report equal texts for the cluster's limits, so each is shown once.
void examine_registry_limits(const ProcessStatus& process, const registry::Registry& examined, ProblemList& problems) {
  const auto check = [&](std::string_view subject, std::uint64_t used, std::uint64_t limit, std::string_view unit,
                         std::string_view setting) {
    if (!is_near_limit(used, limit)) return;
    problems.add("registry_limit", Severity::warning, [&] {
      return Problem{fmt::format("{} is using {} of at most {} {}.", subject, used, limit, unit),
                     {{fmt::format("Remove what is not needed, or raise {} on all nodes and restart them.", setting)}}};
    });
  };
  const registry::RegistryStore& store = examined.store();
  const registry::Limits& most = examined.settings().limits;
  check("The registry", store.services().instance_count(), most.instances, "instances", "registry.instances_max");
  check("The registry", store.values().all().size(), most.values, "configuration values", "registry.values_max");
  check("The registry", store.bytes(), most.bytes, "bytes", "registry.size_max");
  check(fmt::format("The registry of node {}", process.node), process.registry_connections,
        process.registry_connection_limit, "connections", "registry.connections_max");
}

// No test finds every pattern that matches some name. This finds those that match all, or name the registry's prefixes.
bool allows_registry_names(const std::string& pattern) {
  if (pattern.find("service:") != pattern.npos || pattern.find("config:") != pattern.npos) return true;
  const Result<Regex, std::string> compiled = Regex::compile(pattern);
  return !pattern.empty() && compiled &&
         (compiled->matches("service:DEFAULT_GROUP:name") || compiled->matches("config:DEFAULT_GROUP:name"));
}

void examine_anonymous_user(const ProcessStatus& process, const std::string& user, const broker::Catalog& catalog,
                            ProblemList& problems) {
  if (catalog.find_user(user) == nullptr)
    return NodeProblems(process.node, problems).add("registry_anonymous_user_missing", Severity::warning, [&] {
      return Problem{fmt::format("Node {} refuses unauthenticated registry clients, because its "
                                 "registry.anonymous_user '{}' does not exist.",
                                 process.node, user),
                     {{"Create the user and grant it read access (replace PASSWORD and VHOST).",
                       {ctl_command({"add_user"}, {user, "PASSWORD"}),
                        ctl_command({"set_permissions", "-p", "VHOST"}, {user, "^$", "^$", "^(service|config):"})}},
                      {"Or correct the setting, and restart the node.", {kRestartService}, {}, process.node}},
                     {},
                     true};
    });
  const auto is_open = [](const Listener& one) { return is_of_registry(one) && !is_on_loopback(one); };
  if (std::ranges::none_of(process.listeners, is_open)) return;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    const broker::PermissionDefinition* permission = catalog.find_permission(vhost.id, user);
    if (permission == nullptr || !allows_registry_names(permission->write)) return;
    NodeProblems(process.node, problems).add("registry_open_to_writes", Severity::notice, [&] {
      return Problem{fmt::format("Anyone who can reach node {} can modify the registry of vhost '{}' without "
                                 "authentication, as user '{}'.",
                                 process.node, vhost.name, user),
                     {{"Give credentials to the clients that write. Then revoke the user's write permission, which "
                       "also applies to AMQP.",
                       {ctl_command({"set_permissions", "-p", vhost.name},
                                    {user, permission->configure, "^$", permission->read})}},
                      {"Or remove registry.anonymous_user, or set registry.tcp.ip to 127.0.0.1, and restart the node.",
                       {kRestartService},
                       {},
                       process.node}},
                     vhost.name,
                     true};
    });
  });
}

}  // namespace

void find_registry_problems(const ProcessStatus& process, const registry::Registry& examined,
                            const broker::Catalog& catalog, ProblemList& problems) {
  const registry::Settings& settings = examined.settings();
  if (!settings.is_on || !process.app_running) return;
  examine_registry_limits(process, examined, problems);
  if (!settings.anonymous_user.empty()) examine_anonymous_user(process, settings.anonymous_user, catalog, problems);
  const std::size_t persistent = examined.store().services().of_addresses(registry::Lifetime::persistent).size();
  if (persistent == 0 || settings.has_probes) return;
  NodeProblems(process.node, problems).add("registry_without_probes", Severity::notice, [&] {
    return Problem{fmt::format("Node {} does not probe the {} persistent instance(s) in the registry, so a failed "
                               "instance may still be listed as healthy.",
                               process.node, persistent),
                   {{"Set registry.probes = true and restart the node. Anyone who can register instances can then make "
                     "the node connect to any address, so do this only if you trust them.",
                     {kRestartService},
                     {},
                     process.node}}};
  });
}

void find_registry_gaps(const ClusterStatus& cluster, ProblemList& problems) {
  const auto has_it = [](const MemberStatus& member) { return std::ranges::any_of(member.listeners, is_of_registry); };
  const auto example = std::ranges::find_if(cluster.members, has_it);
  if (example == cluster.members.end()) return;
  for (const MemberStatus& member : cluster.members) {
    if (!member.running || member.kind == "witness" || member.listeners.empty() || has_it(member)) continue;
    NodeProblems(member.name, problems).add("registry_on_some_nodes", Severity::notice, [&] {
      return Problem{fmt::format("The registry is enabled on node {} but disabled on node {}, so registry clients "
                                 "cannot fail over to that node.",
                                 example->name, member.name),
                     {{"Set registry.tcp.port, and restart the node.", {kRestartService}, {}, member.name}}};
    });
  }
}

}  // namespace warren::manage
