// Problems of policies, and the policies that remedies propose.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "broker/catalog/policies/policy_checks.hpp"
#include "broker/definitions/mirror_keys.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::manage {
namespace {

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
          {{"Define the upstream with set_parameter, or remove the key.", {command}, "this key"}},
          vhost};
}

// Whether the policy is meant for queues, but each type has a key in it that it does not support.
bool is_skipped_by_all_queues(const broker::PolicyDefinition& policy) {
  using enum broker::QueueType;
  return policy.apply_to != broker::ApplyTo::exchanges && !is_applicable(policy, classic) &&
         !is_applicable(policy, quorum) && !is_applicable(policy, stream);
}

}  // namespace

void find_policy_problems(const broker::Catalog& catalog, const std::string& vhost,
                          const broker::PolicyDefinition& policy, ProblemList& problems) {
  const auto changed = [&](std::string_view text, const char* advice, const amqp::Table& changes) {
    broker::PolicyDefinition better = policy;
    for (const auto& [key, value] : changes.entries) better.definition.set(key, value);
    return Problem{fmt::format("Policy '{}' in vhost '{}' {}.", policy.name, vhost, text),
                   {{advice, {set_policy_command(vhost, better)}}},
                   vhost};
  };
  const auto with_replicas = [](std::int64_t replicas) {
    return amqp::Table{{{"ha-mode", "exactly"}, {"ha-params", replicas}}};
  };
  for (const std::string_view key : {broker::kPromoteOnFailureKey, broker::kPromoteOnShutdownKey})
    if (const amqp::Value* value = policy.definition.find(key); value != nullptr && *value == amqp::Value("always"))
      problems.add("unsafe_promotion", Severity::notice, [&] {
        return changed(
            fmt::format("sets {} to always, so a mirror that lacks confirmed messages may become the owner", key),
            "Use when-synced, so that the queues wait for their owner instead.", {{{std::string(key), "when-synced"}}});
      });
  if (is_skipped_by_all_queues(policy))
    problems.add("policy_without_effect", Severity::warning, [&] {
      return Problem{
          fmt::format("Policy '{}' in vhost '{}' applies to no queue, because a queue ignores any policy that contains "
                      "a key that its type does not support.",
                      policy.name, vhost),
          {{"Replace it with one policy per queue type, each containing only the keys that the type supports."}},
          vhost};
    });
  if (const std::string_view key = broker::federation_key(policy); !key.empty() && lacks_upstream(catalog, policy, key))
    problems.add("upstream_missing", Severity::warning, [&] { return federation_policy(vhost, policy, key); });
  const amqp::Value* params = policy.definition.find(broker::kMirrorParamsKey);
  if (params == nullptr) return;
  const std::int64_t hosts = count_queue_hosts(catalog);
  if (const auto replicas = amqp::as_integer(*params); replicas > hosts)
    problems.add("too_few_nodes_for_policy", Severity::notice, [&] {
      return changed(fmt::format("requires {} replicas, but only {} of the nodes can host queues", *replicas, hosts),
                     "Add nodes, or reduce the number of replicas.", with_replicas(hosts));
    });
  const auto* names = params->get<amqp::Array>();
  if (names == nullptr) return;
  const auto unknown = std::ranges::find_if(*names, [&](const amqp::Value& name) {
    return name.text() != nullptr && catalog.find_node(*name.text()) == nullptr;
  });
  if (unknown != names->end())
    problems.add("policy_names_unknown_node", Severity::warning, [&] {
      return changed(fmt::format("places mirrors on '{}', which is not a cluster member", *unknown->text()),
                     "Correct the node name, or specify a number of replicas instead of node names.",
                     with_replicas(std::min(std::max<std::int64_t>(std::ssize(*names), 2), hosts)));
    });
}

std::string set_policy_command(std::string_view vhost, const broker::PolicyDefinition& policy) {
  return ctl_command(
      {policy.kind == broker::PolicyKind::user ? "set_policy" : "set_operator_policy", "-p", vhost, "--apply-to",
       broker::apply_to_name(policy.apply_to), "--priority", std::to_string(policy.priority)},
      {policy.name, policy.pattern, to_json(value_of(policy.definition))});
}

std::string exact_pattern(std::string_view name) {
  std::string pattern = "^";
  for (const char c : name) {
    if (std::ispunct(static_cast<unsigned char>(c)) != 0 && c != '_' && c != '-') pattern += '\\';
    pattern += c;
  }
  return pattern + '$';
}

broker::PolicyDefinition own_policy(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                    std::string_view purpose) {
  broker::PolicyDefinition policy;
  // All partitions of a queue get the same advice, which a report then shows once.
  const QueueId id = queue.is_partition() ? queue.partitioning->first : queue.ref.id;
  policy.name = fmt::format("{}-{}", purpose, id.value);
  policy.pattern = exact_pattern(queue.name);
  // An import keeps the names of policies but not the ids of queues, so the name may be that of another queue's policy.
  for (std::size_t suffix = 2;; ++suffix) {
    const auto* named = catalog.find_policy(queue.vhost, broker::PolicyKind::user, policy.name);
    if (named == nullptr || named->pattern == policy.pattern) break;
    policy.name = fmt::format("{}-{}-{}", purpose, id.value, suffix);
  }
  policy.apply_to = broker::ApplyTo::queues;
  const auto effective = catalog.policy_of(queue.ref.id);
  if (const auto* present =
          effective ? catalog.find_policy(queue.vhost, broker::PolicyKind::user, effective->user) : nullptr) {
    policy.definition = present->definition;
    policy.priority = present->priority + (present->priority < INT64_MAX && present->name != policy.name ? 1 : 0);
  }
  return policy;
}

}  // namespace warren::manage
