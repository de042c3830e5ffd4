#include "broker/catalog/policies/policy_commands.hpp"

#include <string>
#include <utility>
#include <vector>

#include "base/limits.hpp"
#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/catalog/assignment/partition_commands.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/policies/policy_checks.hpp"
#include "broker/definitions/deduplication_names.hpp"

namespace warren::broker {
namespace {

// The work of one ReassignMirrors, in units of WorkBudget: the searches in policies, and for each mirrored queue the
// start of its replication and the commands that this causes.
constexpr std::int64_t kReassignmentUnits = 500'000;
constexpr std::int64_t kMirroredQueueUnits = 4000;

std::vector<QueueRecord*> queues_to_reassign(const Topology& topology, const VhostDefinition& vhost) {
  // Where ids are dense, trying the next ones gives the same result as a scan of the vhost's queues for each part.
  constexpr std::uint64_t kTriedIdsMax = 4 * limits::kReassignedPerCommandMax;
  const bool is_large = topology.record_count(vhost.id) > kTriedIdsMax;
  std::vector<QueueRecord*> next;
  for (std::uint64_t tried = 0; is_large && tried < kTriedIdsMax; ++tried) {
    QueueRecord* queue = topology.queue(QueueId(vhost.reassign_from.value + tried));
    if (queue != nullptr && queue->definition.vhost == vhost.id) next.push_back(queue);
    if (next.size() == limits::kReassignedPerCommandMax) return next;
  }
  return topology.oldest_queues(vhost.id, vhost.reassign_from, limits::kReassignedPerCommandMax);
}

}  // namespace

template <class Modify>
void ReplicatedCatalog::PolicyCommands::change_policies(VhostRecord& vhost, Change change, const Modify& modify) {
  const VhostId id = vhost.definition.id;
  const bool had_mirrors = vhost.policies.sets_mirrors();
  const bool had_partitions = vhost.policies.sets_partitions();
  const bool had_alternates = vhost.policies.sets_alternates();
  if (!modify()) return;
  changes_.push_back(std::move(change));
  catalog_.alternates_changed_ = had_alternates || vhost.policies.sets_alternates();
  Assigner assigner(catalog_, changes_);
  if ((had_partitions || vhost.policies.sets_partitions()) && catalog_.queue_count(id) != 0)
    assigner.reassign_later(vhost.definition, QueueId(1));
  if (!had_mirrors && !vhost.policies.sets_mirrors()) return;
  if (catalog_.node_count() > 1 && catalog_.queue_count(id) != 0) assigner.reassign_later(vhost.definition, QueueId(1));
}

CheckError ReplicatedCatalog::PolicyCommands::execute(const SetPolicy& command) {
  VhostRecord* vhost = catalog_.tenants_.vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (CheckError error = check_policy(command.policy)) return error;
  // A node of an earlier feature level rejects these keys as unknown, and all nodes must decide alike.
  for (const std::string_view key : kRetryKeys)
    if (command.policy.definition.find(key) != nullptr)
      if (CheckError error = check_feature(catalog_, kRetryPolicies)) return error;
  for (const std::string_view key : kDeduplicationNames)
    if (command.policy.definition.find(key) != nullptr)
      if (CheckError error = check_feature(catalog_, kDeduplication)) return error;
  PolicyList& policies = vhost->policies;
  const bool known = policies.find(command.policy.kind, command.policy.name) != nullptr;
  if (!known && policies.size() >= limits::kPoliciesMax)
    return validation_failed("a virtual host can have at most " + std::to_string(limits::kPoliciesMax) + " policies");
  PolicyDefinition policy = command.policy;
  policy.vhost = vhost->definition.id;
  change_policies(*vhost, PolicySet{policy.vhost, policy.kind, policy.name},
                  [&] { return policies.set(std::move(policy)); });
  return {};
}

CheckError ReplicatedCatalog::PolicyCommands::execute(const ClearPolicy& command) {
  VhostRecord* vhost = catalog_.tenants_.vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  change_policies(*vhost, PolicyCleared{vhost->definition.id, command.kind, command.name},
                  [&] { return vhost->policies.clear(command.kind, command.name); });
  return {};
}

CheckError ReplicatedCatalog::PolicyCommands::execute(const ReassignMirrors& command) {
  VhostRecord* record = catalog_.tenants_.vhost(command.vhost);
  if (record == nullptr || !command.from || record->definition.reassign_from != command.from) return {};
  VhostDefinition& vhost = record->definition;
  const std::vector<QueueRecord*> queues = queues_to_reassign(catalog_.topology_, vhost);
  const bool is_last = queues.size() < limits::kReassignedPerCommandMax;
  vhost.reassign_from = is_last ? QueueId() : QueueId(queues.back()->definition.ref.id.value + 1);
  for (QueueRecord* queue : queues) {
    if (queue->definition.ref.id > command.through) {
      vhost.reassign_from = queue->definition.ref.id;
      break;
    }
    if (!queue->definition.mirrors.empty() || catalog_.has_mirror_policy(*queue))
      Assigner(catalog_, changes_).reassign(*queue);
    PartitionCommands(catalog_, changes_).apply_policy(*queue, command.is_vhost_full);
  }
  changes_.push_back(ReassignmentChanged{vhost.id});
  return {};
}

std::optional<Command> ReplicatedCatalog::next_reassignment(const VhostDefinition* vhost) const {
  if (vhost == nullptr || !vhost->reassign_from) return std::nullopt;
  ReassignMirrors part{vhost->id, vhost->reassign_from, vhost->reassign_from};
  // Other nodes search even if this one knows the result.
  std::int64_t units = 0;
  for (const QueueRecord* queue : queues_to_reassign(topology_, *vhost)) {
    if (units >= kReassignmentUnits) break;
    if (is_mirrored(policy_of(*queue)) || !queue->definition.mirrors.empty()) units += kMirroredQueueUnits;
    if (const EffectivePolicy* policy = policy_of(*queue); policy != nullptr && !queue->definition.is_hidden())
      if (const std::int64_t count = partition_count(policy->settings.find(kPartitionsKey)))
        units += std::int64_t{kSlots} + count * kMirroredQueueUnits;
    units += queue->policy.units;
    part.through = queue->definition.ref.id;
  }
  return part;
}

// ---- lookups ----

const PolicyDefinition* ReplicatedCatalog::find_policy(VhostId vhost, PolicyKind kind, std::string_view name) const {
  const VhostRecord* record = tenants_.vhost(vhost);
  return record == nullptr ? nullptr : record->policies.find(kind, name);
}

PolicyList& ReplicatedCatalog::policies_of(VhostId vhost) const { return tenants_.vhost(vhost)->policies; }

void ReplicatedCatalog::update_policy(VhostId vhost, PolicyList::Match& match, const PolicyList::Target& target) const {
  policies_of(vhost).update(match, target, !has_feature(kFullPolicySearch));
}

const EffectivePolicy* ReplicatedCatalog::policy_of(const QueueRecord& queue) const {
  update_policy(queue.definition.vhost, queue.policy, PolicyList::target_of(queue.definition));
  return queue.policy.policy.get();
}

PolicyList::EffectivePolicyPtr ReplicatedCatalog::policy_of(QueueId queue) const {
  const QueueRecord* found = topology_.queue(queue);
  return found == nullptr || policy_of(*found) == nullptr ? nullptr : found->policy.policy;
}

PolicyList::EffectivePolicyPtr ReplicatedCatalog::policy_of(const Exchange& exchange) const {
  update_policy(exchange.definition.vhost, exchange.policy, {exchange.definition.name});
  return exchange.policy.policy;
}

PolicyList::EffectivePolicyPtr ReplicatedCatalog::policy_for_queue(const QueueDefinition& wanted) const {
  return match_policies(wanted.vhost, {wanted.name, wanted.type, wanted.group->has_default_type}).policy;
}

PolicyList::Match ReplicatedCatalog::match_policies(VhostId id, const PolicyList::Target& target) const {
  PolicyList::Match match;
  if (vhost(id) != nullptr) update_policy(id, match, target);
  return match;
}

bool ReplicatedCatalog::may_lack_policy(QueueId queue) const {
  const QueueRecord* found = topology_.queue(queue);
  if (found != nullptr) policy_of(*found);
  return found != nullptr && found->policy.is_incomplete;
}

// The default exchange has no alternate exchange.
const std::string* ReplicatedCatalog::alternate_of(const Exchange& exchange) const {
  const amqp::Value* name = exchange.definition.arguments.find(kAlternateExchange);
  if (name != nullptr && name->text() != nullptr) return name->text();
  if (exchange.is_default() || !policies_of(exchange.definition.vhost).sets_alternates()) return nullptr;
  const PolicyList::EffectivePolicyPtr policy = policy_of(exchange);
  name = policy == nullptr ? nullptr : policy->settings.find(kAlternateExchangeKey);
  return name == nullptr ? nullptr : name->text();
}

}  // namespace warren::broker
