// Catalog commands about policies. They update the effective policies of existing queues and exchanges.
#include <algorithm>
#include <string>
#include <utility>

#include "base/limits.hpp"
#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/policies/policy_checks.hpp"

namespace warren::broker {

Catalog::ApplyResult Catalog::execute(const SetPolicy& command) {
  CatalogChanges applied;
  VhostRecord* vhost = tenants_.vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (CheckError error = check_policy(command.policy)) return *error;
  PolicyList& policies = vhost->policies;
  const bool known = policies.find(command.policy.kind, command.policy.name) != nullptr;
  if (!known && policies.size() >= limits::kPoliciesMax)
    return validation_failed("a virtual host has at most " + std::to_string(limits::kPoliciesMax) + " policies");
  PolicyDefinition policy = command.policy;
  policy.vhost = vhost->definition.id;
  const PolicySet change{policy.vhost, policy.kind, policy.name};
  if (!policies.set(std::move(policy))) return applied;
  applied.changes.push_back(change);
  update_effective_policies(*vhost, applied.changes);
  return applied;
}

Catalog::ApplyResult Catalog::execute(const ClearPolicy& command) {
  CatalogChanges applied;
  VhostRecord* vhost = tenants_.vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (!vhost->policies.clear(command.kind, command.name)) return applied;
  applied.changes.push_back(PolicyCleared{vhost->definition.id, command.kind, command.name});
  update_effective_policies(*vhost, applied.changes);
  return applied;
}

// Visits queues in any order, because each depends only on its own name. Assigns mirrors in order of identity, so that
// every node reports the same changes.
void Catalog::update_effective_policies(VhostRecord& vhost, Changes& changes) {
  std::vector<QueueRecord*> mirrored;
  topology_.for_each_queue(vhost.definition.id, [&](QueueRecord& queue) {
    const PolicyList::EffectivePolicyPtr before =
        std::exchange(queue.policy, vhost.policies.for_queue(queue.definition.name, queue.definition.type));
    if (queue.policy != before && (is_mirrored(before.get()) || is_mirrored(queue.policy.get())))
      mirrored.push_back(&queue);
  });
  std::ranges::sort(mirrored, {}, [](const QueueRecord* queue) { return queue->definition.ref.id; });
  for (QueueRecord* queue : mirrored) Assigner(*this, changes).reassign(*queue);
  topology_.for_each_exchange(vhost.definition.id, [&](Exchange& exchange) {
    alternates_changed_ |= Topology::set_policy(exchange, vhost.policies.for_exchange(exchange.definition.name));
  });
}

const PolicyDefinition* Catalog::find_policy(VhostId vhost, PolicyKind kind, std::string_view name) const {
  const VhostRecord* record = tenants_.vhost(vhost);
  return record == nullptr ? nullptr : record->policies.find(kind, name);
}

PolicyList::EffectivePolicyPtr Catalog::policy_of(QueueId queue) const {
  const QueueRecord* found = topology_.queue(queue);
  return found == nullptr ? nullptr : found->policy;
}

PolicyList::EffectivePolicyPtr Catalog::policy_for_queue(const QueueDefinition& wanted) const {
  VhostRecord* record = tenants_.vhost(wanted.vhost);
  return record == nullptr ? nullptr : record->policies.for_queue(wanted.name, wanted.type);
}

}  // namespace warren::broker
