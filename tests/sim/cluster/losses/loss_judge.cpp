#include "tests/sim/cluster/losses/loss_judge.hpp"

#include <algorithm>

#include "broker/catalog/assignment/members.hpp"

namespace warren::sim::multi_node {

// ---- verdicts ----

// Each row is a line of docs/reference/message-loss.md.
std::optional<std::string_view> LossJudge::reason_for_loss(const MessageKey& message) const {
  const ReplicaFate fate = ledger_.fate_of(message);
  if (const Publish* publish = publish_of(message)) {
    const std::optional<std::size_t> target = checks_.entities()[publish->queue].dead_letters;
    if (checks_.has_ended_with_queue(*publish)) return "its queue is gone";
    if (publish->transient && publish->has_outlived_holders) return "transient";
    if (publish->transient && target) return "a transient dead letter";
    if (publish->is_of_losing_side && (publish->transient || !publish->epoch)) return "not stored by the losing side";
    if (publish->precedes_unsynced_promotion) return "its owner was removed";
    if (target)
      if (const auto reason = reason_for_loss({checks_.entities()[*target].name, message.number})) return reason;
  }
  if (fate == ReplicaFate::corrupt || fate == ReplicaFate::destroyed) return "every copy is damaged";
  if (fate == ReplicaFate::forgotten) return "its last node was removed";
  // This is outside the fault model, and only retained replicas make up for it.
  if (has_old_snapshot_at_first_level_ && ledger_.has_replica(message, ReplicaFate::destroyed))
    return "old snapshot at level 1";
  return std::nullopt;
}

bool LossJudge::accepts_loss(const MessageKey& message) {
  const std::optional<std::string_view> reason = reason_for_loss(message);
  if (reason && accepted_.insert(message).second) ++checks_.counts[fmt::format("lost: {}", *reason)];
  return reason.has_value();
}

bool LossJudge::accepts_new_offsets(const std::string& stream) const {
  return forced_.contains(stream) || has_old_snapshot_at_first_level_ || republished_.contains(stream) ||
         merged_late_.contains(stream) || without_intact_member_.contains(stream) ||
         decided_without_holder_.contains(stream);
}

const Publish* LossJudge::publish_of(const MessageKey& message) const {
  if (message.number >= checks_.publishes().size()) return nullptr;
  const Publish& publish = checks_.publishes()[message.number];
  return checks_.entities()[publish.queue].name == message.queue ? &publish : nullptr;
}

// ---- checks ----

void LossJudge::check(const ReplicaLedger::EndedReplicas& ended) {
  for (const auto& [message, is_dropped_early] : ended) {
    const Publish* publish = publish_of(message);
    const bool is_owed = publish == nullptr ? confirmed_.contains(message) : publish->confirmed && !publish->acked;
    // ReplicaLedger has a transient message only where it was paged out.
    if (!is_owed || (publish != nullptr && publish->transient)) continue;
    if (ledger_.fate_of(message) == ReplicaFate::erased && !accepts_loss(message))
      return sim_.fail("no node erases the last intact copy", "{}", describe(message));
    // Feature level 1 keeps a former mirror only while the queue has other ones.
    if (is_dropped_early && level_ >= kRetainedReplicas.level && ledger_.intact_replicas(message) == 1 &&
        !reason_for_loss(message))
      return sim_.fail("a mirrored message keeps its second copy", "{}", describe(message));
  }
}

void LossJudge::check_end() {
  for (std::size_t number = 0; number < checks_.publishes().size(); ++number) {
    const Publish& publish = checks_.publishes()[number];
    const MessageKey message{checks_.entities()[publish.queue].name, number};
    if (publish.confirmed && !publish.acked && !publish.seen && !accepts_loss(message))
      return sim_.fail("a confirmed message is not lost", "{}", describe(message));
  }
}

// ---- facts ----

void LossJudge::on_step(const Member& member, ShardIndex index, const shard::ShardEffects& effects) {
  const broker::Catalog& catalog = member.shard->catalog();
  // Before its first entry, the catalog of a node may be a manifest, or damaged.
  if (index == shard::kControllerShard && catalog.revision() != member.seen_revision &&
      member.controller()->status().applied != 0)
    on_catalog(catalog);
  check(ledger_.on_step(member, index, effects));
}

void LossJudge::on_recovery(const Member& member, const shard::RecoveredNode& recovered) {
  check(ledger_.on_recovery(member, recovered));
}

void LossJudge::on_catalog(const broker::Catalog& catalog) {
  level_ = std::max(level_, catalog.feature_level());
  std::erase_if(to_forget_, [&](NodeId node) {
    if (catalog.node(node) != nullptr || catalog.counters().node < node) return false;
    ledger_.on_forgotten(node);
    for (const auto& [id, queue] : assignments_)
      if (queue.members == std::vector{node}) without_intact_member_.insert(queue.name);
    return true;
  });
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  if (vhost == nullptr) return;
  catalog.for_each_queue_and_partition(vhost->id, [&](const broker::QueueDefinition& queue) {
    Assignment& known = assignments_[queue.ref.id];
    const std::pair version{queue.ref.epoch, queue.mirrors_version};
    if (version >= known.version && !queue.has_members() && !catalog.has_mirror_policy(queue.ref.id))
      ledger_.forget_former_mirrors(queue.ref.id);
    if (version <= known.version) return;
    if (queue.has_members() && queue.history->last_split_epoch) forced_.insert(queue.name);
    known = {version, queue.name, queue.has_members() ? broker::members_of(queue) : std::vector<NodeId>()};
    // The catalog does not retain a mirror that loses its place at feature level 1, even if the level rises later.
    if (catalog.feature_level() < kRetainedReplicas.level) ledger_.forget_former_mirrors(queue.ref.id);
    ledger_.on_assignment(queue);
    if (queue.retained->empty()) return;
    std::string nodes;
    for (const NodeId node : queue.retained->former_mirrors) nodes += fmt::format(" {}", node.value);
    for (const NodeId node : queue.retained->protected_nodes()) nodes += fmt::format(" {} (unmerged)", node.value);
    sim_.log("{} in version {} retains{}", queue.name, queue.mirrors_version, nodes);
    if (!damaged_.empty() && queue.retained->has_protected()) decided_without_holder_.insert(queue.name);
  });
  find_queues_without_intact_member();
}

void LossJudge::on_damage(const Member& member, Damage damage) {
  damage == Damage::chunks ? ledger_.on_chunks_damaged(member) : ledger_.on_damage(member.identity.self);
  damaged_.insert(member.identity.self);
  has_seen_damage_ = true;
  has_old_snapshot_at_first_level_ |= damage == Damage::old_snapshot && level_ == kFirstFeatureLevel;
  find_queues_without_intact_member();
}

void LossJudge::find_queues_without_intact_member() {
  for (const auto& [id, queue] : assignments_)
    if (!queue.members.empty() &&
        std::ranges::all_of(queue.members, [&](NodeId one) { return damaged_.contains(one); }))
      without_intact_member_.insert(queue.name);
}

void LossJudge::observe(const Member& member, ShardIndex index, bool has_new_catalog) {
  const shard::Shard& shard = *member.threads[index].shard;
  shard.queues().divergent().for_each([&](const shard::HeldMessages& held) {
    const broker::QueueDefinition& queue = held.queue.definition;
    if (republished_.insert(queue.name).second) ++checks_.counts["queues with divergent messages"];
    // Divergent messages are taken out of their queue when a process starts, or when a catalog is replaced.
    if (!has_new_catalog && member.started_at != sim_.now) return;
    republished_messages_.merge(ledger_.messages_at(member.identity.self, queue.ref.id, held.messages.positions()));
    held.messages.for_each_in_memory([&](const broker::QueuedMessage& queued, bool) {
      republished_messages_.insert({queue.name, number_of(*queued.message)});
    });
  });
  const broker::VhostDefinition* vhost = has_new_catalog ? shard.catalog().find_vhost("/") : nullptr;
  if (vhost == nullptr || index != shard::kControllerShard) return;
  shard.catalog().for_each_queue_and_partition(vhost->id, [&](const broker::QueueDefinition& queue) {
    if (!queue.retained->unmerged.empty() && merged_late_.insert(queue.name).second)
      ++checks_.counts["queues with a late merge"];
  });
}

}  // namespace warren::sim::multi_node
