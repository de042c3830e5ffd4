// Problems that the log and the configuration of one process show.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/password.hpp"
#include "manage/core/rules.hpp"
#include "registry/settings.hpp"

namespace warren::manage {
namespace {

constexpr const char* kReload = "warrenctl reload_configuration";

struct FaultRule {
  LastingFault fault;
  std::string_view rule;
  Severity severity;
  const char* advice;
  const char* command;  // null: none
};

constexpr FaultRule kFaultRules[] = {
    {LastingFault::data_damaged, "data_damaged", Severity::warning,
     "Check the disk, unless the replica is outdated after a split brain. Definitions and replicated queues are "
     "repaired from other nodes; republish any messages missing "
     "from this node's other queues. This finding clears after a day.",
     nullptr},
    {LastingFault::replicas_lost, "copies_lost", Severity::warning,
     "Republish the messages, or restore them from a backup. This finding clears after a day.", nullptr},
    {LastingFault::data_directory_temporary, "data_folder_temporary", Severity::warning,
     "Take a backup with --node-only before the node stops, and restore it to a data directory outside /tmp and "
     "/var/tmp.",
     nullptr},
    {LastingFault::index_repaired, "index_repaired", Severity::notice,
     "Check the disk, unless there was a power failure. This finding clears after a day.", nullptr},
    {LastingFault::listener_failed, "listener_failed", Severity::warning, "Fix the cause and restart the node.",
     "systemctl restart warren"},
    {LastingFault::import_failed, "import_failed", Severity::warning,
     "Fix the load_definitions file and restart the node.", "systemctl restart warren"},
    {LastingFault::log_unwritable, "log_unwritable", Severity::warning,
     "Make the log file writable and reload the node. Until then, the node logs to standard error.", kReload},
    {LastingFault::split_brain, "split_brain", Severity::warning,
     "If the losing node names a file, review it, pass it to import_definitions, and delete it. Repeat any undone "
     "changes. A third node or a witness prevents a split brain. This finding clears after a day.",
     nullptr},
    {LastingFault::alarm_raised, "recent_alarm", Severity::notice,
     "An alarm blocks clients while it lasts. If it recurs, find its cause (docs/guides/troubleshooting.md). This "
     "finding clears an hour after the last such alarm.",
     nullptr},
    {LastingFault::closed_for_limit, "connection_closed_for_limit", Severity::warning,
     "Fix the application, or raise the limit. This finding clears an hour after the last such connection.", nullptr},
};

// A remedy whose command, if there is one, runs on the host of the node.
Remedy on_host(const ProcessStatus& process, const char* advice, const char* command) {
  return command == nullptr ? Remedy{advice} : Remedy{advice, {command}, {}, process.node};
}

Problem confidential(std::string text, Remedy remedy) { return {std::move(text), {std::move(remedy)}, {}, true}; }

void examine_log_line(const ProcessStatus& process, const LoggedProblem& logged, const NodeProblems& problems) {
  const FaultRule* known = std::ranges::find(kFaultRules, logged.fault, &FaultRule::fault);
  if (known != std::end(kFaultRules))
    return problems.add(known->rule, known->severity, [&] {
      const std::string times = logged.count > 1 ? fmt::format(" {} lines like this", logged.count) : "";
      return confidential(fmt::format("Node {} has logged{}: {}", process.node, times, logged.text),
                          on_host(process, known->advice, known->command));
    });
  problems.add("repeated_warning", Severity::notice, [&] {
    return confidential(
        fmt::format("Node {} has logged {} lines like this: {}", process.node, logged.count, logged.text),
        {"Fix the cause given in the log line. This finding clears a minute after the last such line."});
  });
}

void examine_files(const ProcessStatus& process, const ProcessFindings& findings, const NodeProblems& problems) {
  if (!findings.configuration_error.empty())
    problems.add("configuration_invalid", Severity::warning, [&] {
      return confidential(fmt::format("The configuration of node {} is invalid, so its next start will fail: {}",
                                      process.node, findings.configuration_error),
                          on_host(process, "Fix the configuration file and reload the node.", kReload));
    });
  std::set<std::string_view> errors;  // several listeners share their files
  for (const ListenerCertificates& one : process.certificates)
    if (!one.reload_error.empty() && errors.insert(one.reload_error).second)
      problems.add("certificate_not_reloaded", Severity::warning, [&] {
        return Problem{fmt::format("Node {} is still using its previous certificate, and will also fail to load the "
                                   "current files at its next start: {}",
                                   process.node, one.reload_error),
                       {on_host(process, "Fix the certificate files and reload the node.", kReload)}};
      });
}

void examine_secrets(const ProcessStatus& process, const SecretStatus& secrets, const NodeProblems& problems) {
  const std::string& node = process.node;
  if (!secrets.second.empty())
    problems.add("secret_change_unfinished", Severity::warning, [&] {
      return Problem{fmt::format("Node {} accepts two cluster secrets, so the old one is still valid.", node),
                     {{"Finish rotating the secret (docs/guides/security.md). This command shows each node's progress.",
                       {ctl_command({"list_cluster_secrets"})}}}};
    });
  if (secrets.is_short)
    problems.add("secret_short", Severity::warning, [&] {
      return confidential(fmt::format("The cluster secret of node {} has fewer than 20 characters. Anyone who guesses "
                                      "it gains control of the cluster.",
                                      node),
                          {"Replace it with a long random secret (docs/guides/security.md). No restart is needed.",
                           {ctl_command({"list_cluster_secrets"})}});
    });
  if (!secrets.is_file_changed && secrets.file_error.empty()) return;
  problems.add("secret_not_reloaded", Severity::warning, [&] {
    const std::string why = secrets.is_file_changed ? "the file has changed" : secrets.file_error;
    return confidential(
        fmt::format("Node {} is not using the cluster secret file that it will read at its next start: {}.", node, why),
        {"Check the file and reload it.", {ctl_command({"-n", node, "reload_cluster_secret"})}, {}, node});
  });
}

void examine_seeds(const ProcessStatus& process, const ProcessFindings& findings, const NodeProblems& problems) {
  for (const std::string& seed : findings.seeds_elsewhere)
    problems.add("seed_in_other_cluster", Severity::warning, [&] {
      Problem problem =
          confidential(fmt::format("Node {} is not in the same cluster as its seed node {}.", process.node, seed),
                       {"If that is intended, remove the seed from the configuration and restart the node."});
      problem.remedies.push_back({"Or join the node to that cluster.",
                                  {ctl_command({"-n", process.node, "join_cluster"}, {seed})},
                                  "the definitions and messages that exist only on this node"});
      return problem;
    });
}

// If a seed node has another cluster, the missing nodes may be there with all the data. They must not be sent here.
void examine_size(const ProcessStatus& process, const ProcessFindings& findings, const broker::Catalog& catalog,
                  const NodeProblems& problems) {
  if (!process.app_running || catalog.node_count() >= process.target_cluster_size) return;
  if (!findings.seeds_elsewhere.empty()) return;
  problems.add("cluster_too_small", Severity::warning, [&] {
    return Problem{fmt::format("Node {} expects {} cluster members, but its cluster has {}.", process.node,
                               process.target_cluster_size, catalog.node_count()),
                   {{"Join the missing nodes to this cluster, unless they already belong to a cluster that holds data. "
                     "Replace NODE with each of their names.",
                     {ctl_command({"-n", "NODE", "join_cluster"}, {process.node})},
                     "the definitions and messages of the joining node",
                     "each missing node"}}};
  });
}

void examine_definition_bytes(const ProcessStatus& process, std::uint64_t limit, const broker::Catalog& catalog,
                              const NodeProblems& problems) {
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (!is_near_limit(catalog.topology_bytes(vhost.id), limit)) return;
    problems.add("vhost_definitions_limit", Severity::warning, [&] {
      return Problem{
          fmt::format("The definitions of vhost '{}' use {} of the {} bytes that node {} allows.", vhost.name,
                      catalog.topology_bytes(vhost.id), limit, process.node),
          {{"Delete unneeded queues, exchanges and bindings, or raise vhost_definitions_max and restart the node."}},
          vhost.name};
    });
  });
}

void examine_suspended(const ProcessStatus& process, QueueId id, const broker::Catalog& catalog,
                       ProblemList& problems) {
  const broker::QueueDefinition* queue = catalog.queue(id);
  if (queue == nullptr || !queue->has_replica_on(catalog.find_node(process.node)->id))
    return NodeProblems(process.node, problems).add("suspension_unused", Severity::notice, [&] {
      return Problem{
          fmt::format("Node {} was started with --suspend-queue {}, but has no such queue.", process.node, id.value),
          {{"Use the queue number from the crash report, or start the node without that option."}}};
    });
  NodeProblems(process.node, problems).add("queue_suspended", Severity::critical, [&] {
    return about_queue(catalog, *queue,
                       {fmt::format("is suspended on node {} and is not serving clients there.", process.node),
                        {{"Inspect or delete the queue, then restart the node without --suspend-queue."}}});
  });
}

bool accepts_remote_clients(const ProcessStatus& process) {
  return std::ranges::any_of(process.listeners, [](const Listener& one) {
    const bool takes_logins = one.protocol.starts_with("amqp") || one.protocol == "http" || one.protocol == "https" ||
                              one.protocol.ends_with(registry::kListenerSuffix);
    return takes_logins && !is_on_loopback(one);
  });
}

// The names for which attackers try the name as the password. A slow hash would block the shard.
void examine_passwords(const ProcessFindings& findings, const broker::Catalog& catalog, ProblemList& problems) {
  for (const char* name : {"guest", "admin", "rabbitmq", "user", "test"}) {
    const broker::UserDefinition* user = catalog.find_user(name);
    if (user == nullptr || findings.loopback_users.contains(name)) continue;
    if (!is_fast_hash(user->password_hash) || !password_matches(user->password_hash, name)) continue;
    problems.add("default_password", Severity::notice, [&] {
      return confidential(
          fmt::format("User '{0}' can log in from other hosts with the password '{0}'.", name),
          {"Change the password, and update the clients that use it. Replace PASSWORD with the new password.",
           {ctl_command({"change_password"}, {name, "PASSWORD"})}});
    });
  }
}

void examine_backends(const ProcessStatus& process, const LoginRisks& risks, const NodeProblems& problems) {
  for (const BackendStatus& backend : process.auth_backends)
    if (!backend.last_error.empty())
      problems.add("auth_backend_down", Severity::critical, [&] {
        return confidential(fmt::format("Node {} received no valid response from the authentication backend {}, so its "
                                        "users may be unable to log in: {}",
                                        process.node, backend.name, backend.last_error),
                            {"Fix the backend or its settings. The node retries it on every login. To test a login, "
                             "replace USER and VHOST in this command.",
                             {ctl_command({"explain_login", "--vhost", "VHOST"}, {"USER"})},
                             {},
                             process.node});
      });
  for (const std::string& backend : risks.unprotected_backends)
    problems.add("auth_backend_without_tls", Severity::warning, [&] {
      return confidential(fmt::format("Node {} connects to the authentication backend {} without verified TLS. Others "
                                      "on that network can read passwords and forge responses.",
                                      process.node, backend),
                          {"Use https URLs or auth_ldap.use_starttls, and do not use verify_none "
                           "(docs/guides/logins.md). Then restart the node."});
    });
  if (risks.has_unrestricted_ldap)
    problems.add("ldap_allows_all", Severity::warning, [&] {
      return confidential(
          fmt::format("On node {}, every LDAP user has all permissions in all virtual hosts.", process.node),
          {"Set auth_ldap.queries.vhost_access or auth_ldap.queries.resource_access (docs/guides/logins.md). Then "
           "restart the node."});
    });
}

}  // namespace

void find_process_problems(const ProcessStatus& process, const ProcessFindings& findings,
                           const broker::Catalog& catalog, ProblemList& problems) {
  const NodeProblems of_node(process.node, problems);
  for (const LoggedProblem& logged : findings.logged) examine_log_line(process, logged, of_node);
  examine_files(process, findings, of_node);
  examine_secrets(process, findings.secrets, of_node);
  examine_seeds(process, findings, of_node);
  examine_backends(process, findings.login_risks, of_node);
  examine_size(process, findings, catalog, of_node);
  find_backup_problems(process, catalog, problems);
  examine_definition_bytes(process, findings.vhost_definition_bytes_max, catalog, of_node);
  if (catalog.find_node(process.node) != nullptr)
    for (const QueueId id : findings.suspended_queues) examine_suspended(process, id, catalog, problems);
  if (process.app_running && accepts_remote_clients(process)) examine_passwords(findings, catalog, problems);
  for (const std::string& peer : findings.stalled_peers)
    NodeProblems(peer, problems).add("peer_stalled", Severity::critical, [&] {
      return Problem{
          fmt::format("Node {} is not processing traffic from node {}, so publishes to its queues are rejected.", peer,
                      process.node),
          {{"Check the load and disk on the stalled node, and the network throughput between the two nodes."}}};
    });
}

}  // namespace warren::manage
