// Problems of vhosts, policies, exchanges and users.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/catalog/policies/mirror_keys.hpp"
#include "broker/catalog/policies/policy_checks.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::manage {
namespace {

// ---- policies ----

std::int64_t count_queue_hosts(const broker::Catalog& catalog) {
  std::int64_t count = 0;
  catalog.for_each_node([&](const broker::NodeDefinition& node) { count += node.kind != broker::NodeKind::witness; });
  return count;
}

bool lacks_upstream(const broker::Catalog& catalog, const broker::PolicyDefinition& policy, std::string_view key) {
  const broker::Parameters& parameters = catalog.parameters(policy.vhost);
  const std::string* name = policy.definition.find(key)->text();
  // These two keys have the names of their components.
  if (name != nullptr &&
      (key == shovel::kUpstreamComponent || (key == shovel::kUpstreamSetComponent && *name != "all")))
    return broker::find_parameter(parameters, key, *name) == nullptr;
  const auto first = parameters.lower_bound({std::string(shovel::kUpstreamComponent), {}});
  return first == parameters.end() || first->second.component != shovel::kUpstreamComponent;
}

Problem federation_policy(const std::string& vhost, broker::PolicyDefinition policy, std::string_view key) {
  std::erase_if(policy.definition.entries, [key](const auto& entry) { return entry.first == key; });
  const std::string command = policy.definition.empty() ? ctl_command({"clear_policy", "-p", vhost}, {policy.name})
                                                        : set_policy_command(vhost, policy);
  return {fmt::format("Policy '{}' in vhost '{}' has the key {}, but no upstream or set of that name is defined.",
                      policy.name, vhost, key),
          {{"Define it with set_parameter, or remove the key.", {command}, "this key"}},
          vhost};
}

// Whether the policy is meant for queues, but each type has a key in it that it does not support.
bool is_skipped_by_all_queues(const broker::PolicyDefinition& policy) {
  using enum broker::QueueType;
  return policy.apply_to != broker::ApplyTo::exchanges && !is_applicable(policy, classic) &&
         !is_applicable(policy, quorum) && !is_applicable(policy, stream);
}

void examine_policy(const broker::Catalog& catalog, const std::string& vhost, const broker::PolicyDefinition& policy,
                    ProblemList& problems) {
  const auto changed = [&](std::string_view text, const char* advice, const amqp::Table& changes) {
    broker::PolicyDefinition better = policy;
    for (const auto& [key, value] : changes.entries) better.definition.set(key, value);
    return Problem{fmt::format("Policy '{}' in vhost '{}' {}.", policy.name, vhost, text),
                   {{advice, {set_policy_command(vhost, better)}}},
                   vhost};
  };
  const auto with_copies = [](std::int64_t copies) {
    return amqp::Table{{{"ha-mode", "exactly"}, {"ha-params", copies}}};
  };
  for (const std::string_view key : {broker::kPromoteOnFailureKey, broker::kPromoteOnShutdownKey})
    if (const amqp::Value* value = policy.definition.find(key); value != nullptr && *value == amqp::Value("always"))
      problems.add("unsafe_promotion", Severity::notice, [&] {
        return changed(
            fmt::format("sets {} to always, so a mirror that lacks confirmed messages may become the owner", key),
            "Let the queues wait for their owner instead.", {{{std::string(key), "when-synced"}}});
      });
  if (is_skipped_by_all_queues(policy))
    problems.add("policy_without_effect", Severity::warning, [&] {
      return Problem{fmt::format("Policy '{}' in vhost '{}' applies to no queue, because a queue skips a policy with a "
                                 "key that its type does not support.",
                                 policy.name, vhost),
                     {{"Replace it by one policy for each type of queue, with only the keys of that type."}},
                     vhost};
    });
  if (const std::string_view key = broker::federation_key(policy); !key.empty() && lacks_upstream(catalog, policy, key))
    problems.add("upstream_missing", Severity::warning, [&] { return federation_policy(vhost, policy, key); });
  const amqp::Value* params = policy.definition.find(broker::kMirrorParamsKey);
  if (params == nullptr) return;
  const std::int64_t hosts = count_queue_hosts(catalog);
  if (const auto copies = amqp::as_integer(*params); copies > hosts)
    problems.add("too_few_nodes_for_policy", Severity::notice, [&] {
      return changed(fmt::format("wants {} copies, but only {} of the nodes can have queues", *copies, hosts),
                     "Add nodes, or ask for the copies that exist.", with_copies(hosts));
    });
  const auto* names = params->get<amqp::Array>();
  if (names == nullptr) return;
  const auto unknown = std::ranges::find_if(*names, [&](const amqp::Value& name) {
    return name.text() != nullptr && catalog.find_node(*name.text()) == nullptr;
  });
  if (unknown != names->end())
    problems.add("policy_names_unknown_node", Severity::warning, [&] {
      return changed(fmt::format("wants mirrors on '{}', which is no member", *unknown->text()),
                     "Correct the name, or keep as many copies on any nodes.",
                     with_copies(std::min(std::ssize(*names), hosts)));
    });
}

// ---- vhosts ----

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
  const auto queues = static_cast<std::uint32_t>(catalog.queue_count(vhost.id));
  if (vhost.limits.connections == 0u)
    problems.add("vhost_closed", Severity::warning, [&] {
      return problem("allows no connections", "Remove the limit.", set_limits({{}, vhost.limits.queues}));
    });
  if (vhost.limits.queues && queues >= *vhost.limits.queues)
    problems.add("vhost_queue_limit", Severity::warning, [&] {
      return problem(fmt::format("has reached its limit of {} queues", *vhost.limits.queues), "Raise the limit.",
                     set_limits({vhost.limits.connections, 2 * queues + 1}));
    });
  if (vhost.metadata.tracing)
    problems.add("tracing_on", Severity::notice, [&] {
      return problem("copies every message for tracing", "Switch tracing off.",
                     ctl_command({"trace_off", "-p", vhost.name}));
    });
}

void examine_exchange(const broker::Catalog& catalog, const broker::VhostDefinition& vhost,
                      const broker::Exchange& exchange, ProblemList& problems) {
  const std::string* alternate = catalog.alternate_of(exchange);
  if (alternate == nullptr || catalog.find_exchange(vhost.id, *alternate) != nullptr) return;
  problems.add("alternate_exchange_missing", Severity::warning, [&] {
    return Problem{fmt::format("Exchange '{}' in vhost '{}' drops unroutable messages, because its alternate exchange "
                               "'{}' does not exist.",
                               exchange.definition.name, vhost.name, *alternate),
                   {collect_in_queue(catalog, vhost.id, *alternate, "#")},
                   vhost.name};
  });
}

// The text has no numbers, so that all shards and nodes report the same problem.
Problem unroutable_messages(const broker::Catalog& catalog, const broker::ExchangeDefinition& exchange) {
  const std::string vhost(vhost_name(catalog, exchange.vhost));
  if (exchange.name.empty())
    return {fmt::format("The default exchange in vhost '{}' has dropped unroutable messages: no queue has the name of "
                        "their routing key.",
                        vhost),
            {{"Declare the queue, or correct the publisher."}},
            vhost};
  Problem problem{fmt::format("Exchange '{}' in vhost '{}' has dropped unroutable messages: no binding matches them.",
                              exchange.name, vhost),
                  {{"Bind a queue, give the exchange an alternate exchange, or correct the publisher."}},
                  vhost};
  if (exchange.type == "topic" || exchange.type == "fanout") {
    problem.remedies.push_back(collect_in_queue(catalog, exchange.vhost, exchange.name, "#"));
    problem.remedies.back().text = "Or keep all messages of the exchange in a new queue.";
  }
  return problem;
}

}  // namespace

std::string set_policy_command(std::string_view vhost, const broker::PolicyDefinition& policy) {
  return ctl_command(
      {policy.kind == broker::PolicyKind::user ? "set_policy" : "set_operator_policy", "-p", vhost, "--apply-to",
       broker::apply_to_name(policy.apply_to), "--priority", std::to_string(policy.priority)},
      {policy.name, policy.pattern, to_json(value_of(policy.definition))});
}

Remedy collect_in_queue(const broker::Catalog& catalog, VhostId vhost, const std::string& exchange,
                        std::string_view binding_key) {
  const std::string_view in = vhost_name(catalog, vhost);
  const std::string queue = "from." + exchange;
  Remedy remedy{"Keep these messages in a new queue."};
  if (catalog.find_exchange(vhost, exchange) == nullptr) {
    remedy.text += " If an application declares that exchange later, use its type.";
    remedy.commands.push_back(ctl_command({"declare_exchange", "-p", in, "--type", "fanout"}, {exchange}));
  }
  remedy.commands.push_back(ctl_command({"declare_queue", "-p", in}, {queue}));
  remedy.commands.push_back(
      ctl_command({"declare_binding", "-p", in, "--queue", queue, "--routing-key", binding_key}, {exchange}));
  return remedy;
}

void find_client_problems(const broker::ClientCounts& counts, const broker::Catalog& catalog, ProblemList& problems) {
  constexpr broker::StatsInterval kRecentIntervals = 300 / broker::kStatsInterval_s;
  // Without a history, all messages since the start count.
  const broker::StatsInterval since = counts.interval() - std::min(counts.interval(), kRecentIntervals);
  counts.for_each_exchange([&](ExchangeId id, const broker::Tracked<broker::MessageCounts>& messages) {
    if (messages.now.drop_unroutable == 0 || messages.now.drop_unroutable == messages.at(since).drop_unroutable) return;
    if (const broker::Exchange* exchange = catalog.exchange(id))
      problems.add("messages_unroutable", Severity::notice,
                   [&] { return unroutable_messages(catalog, exchange->definition); });
  });
}

void find_exchange_problems(const broker::Catalog& catalog, const broker::Exchange& exchange, ProblemList& problems) {
  examine_exchange(catalog, *catalog.vhost(exchange.definition.vhost), exchange, problems);
}

void find_vhost_problems(const broker::Catalog& catalog, ProblemList& problems) {
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    examine_vhost(catalog, vhost, problems);
    catalog.for_each_policy(vhost.id, [&](const broker::PolicyDefinition& policy) {
      examine_policy(catalog, vhost.name, policy, problems);
    });
  });
}

void find_user_problems(const broker::Catalog& catalog, ProblemList& problems) {
  std::set<std::string_view> permitted;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    bool has_user = false;
    catalog.for_each_permission(vhost.id, [&](const broker::PermissionDefinition& permission) {
      has_user = true;
      permitted.insert(permission.user);
    });
    if (has_user) return;
    problems.add("vhost_without_users", Severity::notice, [&] {
      return Problem{fmt::format("No user may connect to vhost '{}'.", vhost.name),
                     {{"Give permissions to a user; replace USER.",
                       {ctl_command({"set_permissions", "-p", vhost.name}, {"USER", ".*", ".*", ".*"})}}}};
    });
  });
  bool has_administrator = false;
  catalog.for_each_user([&](const broker::UserDefinition& user) {
    has_administrator |= std::ranges::count(user.tags, "administrator") != 0;
    if (user.tags.empty() && !permitted.contains(user.name))
      problems.add("user_without_permissions", Severity::notice, [&] {
        return Problem{fmt::format("User '{}' may not connect to any vhost.", user.name),
                       {{"Give permissions to the user; replace VHOST.",
                         {ctl_command({"set_permissions", "-p", "VHOST"}, {user.name, ".*", ".*", ".*"})}}}};
      });
    if (user.limits.connections == 0u)
      problems.add("user_locked_out", Severity::notice, [&] {
        return Problem{fmt::format("User '{}' has a limit of 0 connections.", user.name),
                       {{"Remove the limit.", {ctl_command({"clear_user_limits"}, {user.name, "max-connections"})}}}};
      });
  });
  if (!has_administrator)
    problems.add("no_administrator", Severity::notice, [] {
      return Problem{"No user may administer the cluster over HTTP.",
                     {{"Tag a user; replace USER.", {ctl_command({"set_user_tags"}, {"USER", "administrator"})}}}};
    });
}

}  // namespace warren::manage
