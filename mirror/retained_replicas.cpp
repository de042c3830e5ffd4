#include "mirror/retained_replicas.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>
#include <variant>

#include "base/features.hpp"
#include "base/limits.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "mirror/replicator.hpp"

namespace warren::mirror {

using broker::PositionRange;
using broker::PositionSet;
using broker::UnmergedReplica;

namespace {

constexpr Instant kRepeatProposalAfter_ms = 5000;
constexpr Instant kAskUnmergedEach_ms = 1000;
// A release that waits for a disk looks again after this time.
constexpr Instant kAwaitDisk_ms = 20;

broker::ReplicaVersion version_of(const UnmergedReplica& replica) {
  return replica.version ? broker::ReplicaVersion{replica.version->epoch, replica.version->batch}
                         : broker::ReplicaVersion();
}

std::vector<PositionRange> gaps_of(const UnmergedReplica& replica) {
  std::vector<PositionRange> gaps;
  for (std::size_t at = 0; at + 1 < replica.gaps.size(); at += 2)
    gaps.push_back({replica.gaps[at], replica.gaps[at + 1]});
  return gaps;
}

// The record of a queue has room for only a few gaps, so those with the fewest messages between them are joined. A
// merge may bring such messages back after they were acked.
std::vector<Position> joined_gaps(const std::vector<PositionRange>& gaps) {
  if (gaps.empty()) return {};
  std::vector<PositionRange> between;
  for (std::size_t at = 1; at < gaps.size(); ++at) between.push_back({gaps[at - 1].last, gaps[at].first});
  std::ranges::stable_sort(between, std::greater{}, [](const PositionRange& one) { return one.last - one.first; });
  between.resize(std::min(between.size(), UnmergedReplica::kGapsMax - 1));
  std::vector<Position> bounds{gaps.front().first, gaps.back().last};
  for (const PositionRange& one : between) bounds.insert(bounds.end(), {one.first, one.last});
  std::ranges::sort(bounds);
  return bounds;
}

// Returns the positions of former epochs at which the winner may lack confirmed messages.
std::vector<PositionRange> find_gaps(const broker::QueueMessages& messages, bool has_damage, Position from) {
  const PositionSet lacking =
      PositionSet::all_from(from).below(broker::first_position(messages.ref().epoch)).without(messages.positions());
  std::vector<PositionRange> gaps = lacking.ranges();
  // An undamaged replica can have lost only its last writes. Its other gaps are removed messages.
  if (!has_damage && gaps.size() > UnmergedReplica::kGapsMax)
    gaps.erase(gaps.begin(), gaps.end() - UnmergedReplica::kGapsMax);
  return gaps;
}

// Whether a chunk may be corrupt without an open repair, because a restart has ended that. With mirrors, the catch-up
// of a successor would find it again.
bool may_have_forgotten_repair(const ServingOwner& owner) {
  const broker::ChunkIndex* chunks = owner.messages.chunks();
  if (chunks == nullptr || owner.queue.has_members() || !owner.queue.mirrors.empty()) return false;
  const auto is_inherited = [&](broker::Priority, Position first, const broker::ChunkIndex::Chunk&) {
    return broker::epoch_of(first) < owner.queue.ref.epoch;
  };
  return chunks->find_from({}, is_inherited).has_value();
}

// Whether the policy wants a mirror, even if only on a node that is down.
bool wants_mirror(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  using Mode = broker::MirrorSpec::Mode;
  if (!catalog.has_mirror_policy(queue.ref.id)) return false;
  const broker::MirrorSpec spec = broker::mirror_spec(catalog, catalog.policy_of(queue.ref.id).get());
  if (spec.mode == Mode::exactly) return spec.count > 1;
  return spec.mode == Mode::all || std::ranges::any_of(spec.nodes, [&](NodeId node) { return node != queue.owner; });
}

// A node that is away stays listed: its release would free no disk, and it usually gets its place back.
bool is_replaced(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId node) {
  if (contains(queue.retained->awaited, node)) return false;
  if (queue.mirrors.empty()) return !wants_mirror(catalog, queue);
  return queue.in_sync.size() == queue.mirrors.size() && catalog.node_reachable(node);
}

}  // namespace

// ---- elections ----

broker::RetainedReplicas with_unmerged(const broker::QueueDefinition& queue, std::span<const NodeId> nodes,
                                       const broker::ReplicaState& own, const broker::QueueMessages& messages,
                                       Position complete_below) {
  const bool has_damage = own.trust == broker::Trust::damaged;
  const broker::ReplicaVersion version = has_damage ? broker::ReplicaVersion() : own.version;
  broker::RetainedReplicas replicas = *queue.retained;
  for (const NodeId node : nodes) {
    auto replica = std::ranges::find(replicas.unmerged, node, &UnmergedReplica::node);
    if (replica == replicas.unmerged.end())
      replica = replicas.unmerged.insert(replica, {node});
    else if (!has_damage && version >= version_of(*replica))
      continue;  // The replica has received nothing since the earlier election, so the new gaps are removed messages.
    std::vector<PositionRange> gaps = gaps_of(*replica);
    std::ranges::copy(find_gaps(messages, has_damage, complete_below), std::back_inserter(gaps));
    *replica = {node, {}, joined_gaps(PositionSet::from_ranges(std::move(gaps)).ranges())};
    if (version.epoch) replica->version = {version.epoch, version.batch};
  }
  // The record of a queue has room for one entry for each node.
  replicas.awaited.resize(std::min(replicas.awaited.size(), limits::kNodesMax - replicas.unmerged.size()));
  return replicas;
}

broker::RetainedReplicas with_awaited(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                      std::span<const NodeId> nodes) {
  broker::RetainedReplicas replicas = *queue.retained;
  if (catalog.feature_level() < kRetainedReplicas.level || !queue.survives_restart()) return replicas;
  for (const NodeId node : nodes) {
    if (catalog.node_reachable(node) || !queue.is_stored_on(node)) continue;
    const bool has_room = replicas.unmerged.size() + replicas.awaited.size() < limits::kNodesMax;
    if (has_room && !contains(replicas.awaited, node)) replicas.awaited.push_back(node);
  }
  return replicas;
}

std::optional<MergeSource> merge_source_of(const UnmergedReplica& replica, const broker::ReplicaState& state) {
  if (replica.version && state.version <= version_of(replica)) return std::nullopt;
  return MergeSource{replica.node, PositionSet::from_ranges(gaps_of(replica))};
}

bool ProposalTimer::is_due(const broker::QueueDefinition& queue, Instant now) {
  if (mirrors_version_ == queue.mirrors_version && now < repeats_at_) return false;
  mirrors_version_ = queue.mirrors_version;
  repeats_at_ = now + kRepeatProposalAfter_ms;
  return true;
}

// ---- a serving owner ----

bool ReplicaRelease::on(NodeId from, const ReplicationBody& reply, const Now& now) {
  if (examination_ == nullptr || examination_->node != from) return false;
  if (const auto* answer = std::get_if<VersionResponse>(&reply)) examination_->state = answer->replica;
  if (!examination_->merge) return true;
  if (const auto* positions = std::get_if<MirrorPositions>(&reply)) examination_->merge->on(from, *positions);
  if (const auto* messages = std::get_if<RepairResponse>(&reply)) examination_->merge->on(from, *messages, now);
  return true;
}

void ReplicaRelease::on_peer_changed(NodeId node) {
  if (examination_ != nullptr && examination_->node == node) examination_.reset();
}

std::vector<broker::QueuedMessage> ReplicaRelease::step(const ServingOwner& owner, Instant now,
                                                        std::vector<OutboundReplication>& outbound,
                                                        broker::OwnerProposals proposals) {
  const broker::QueueDefinition& queue = owner.queue;
  deadline_ = kNever;
  std::erase_if(merged_, [&](NodeId node) { return !queue.retained->is_protected(node); });
  if (!needs_election_) choose_replica(owner);
  if (examination_ != nullptr)
    if (std::vector<broker::QueuedMessage> batch = examine(owner, now, outbound); !batch.empty()) return batch;

  const bool releases_merged = !merged_.empty() && are_merged_messages_safe(owner, now);
  const auto is_spare = [&](NodeId node) { return is_replaced(owner.catalog, queue, node); };
  const bool has_news = needs_election_ || releases_merged || owner.repair_sources != nullptr;
  if (!has_news && std::ranges::none_of(queue.retained->former_mirrors, is_spare)) return {};
  broker::RetainedReplicas rest = *queue.retained;
  if (owner.repair_sources != nullptr)
    rest = with_awaited(owner.catalog, queue, *owner.repair_sources);
  else
    std::erase_if(rest.former_mirrors, is_spare);
  const auto is_released = [&](NodeId node) { return releases_merged && contains(merged_, node); };
  std::size_t released =
      std::erase_if(rest.unmerged, [&](const UnmergedReplica& replica) { return is_released(replica.node); });
  released +=
      std::erase_if(rest.awaited, [&](NodeId node) { return is_released(node) && !may_have_forgotten_repair(owner); });
  if (!needs_election_ && rest == *queue.retained) return {};
  const bool is_due = proposal_.is_due(queue, now);
  deadline_ = std::min(deadline_, proposal_.repeats_at());
  if (!is_due) return {};
  // The next epoch would not know which replicas are merged already, so their release comes first.
  if (needs_election_ && released == 0) {
    proposals.add(broker::TransferOwner::new_epoch(queue.ref));
    return {};
  }
  proposals.add(broker::SetRetained{queue.ref, queue.mirrors_version, std::move(rest)});
  return {};
}

void ReplicaRelease::choose_replica(const ServingOwner& owner) {
  const broker::RetainedReplicas& retained = *owner.queue.retained;
  if (examination_ != nullptr &&
      (examination_->replica ? std::ranges::count(retained.unmerged, *examination_->replica) != 0
                             : contains(retained.awaited, examination_->node)))
    return;
  examination_.reset();
  for (const NodeId node : retained.protected_nodes()) {
    if (contains(merged_, node) || !owner.catalog.node_reachable(node)) continue;
    examination_ = std::make_unique<Examination>(Examination{node});
    if (const UnmergedReplica* replica = retained.find_unmerged(node)) examination_->replica = *replica;
    return;
  }
}

std::vector<broker::QueuedMessage> ReplicaRelease::examine(const ServingOwner& owner, Instant now,
                                                           std::vector<OutboundReplication>& outbound) {
  auto& [node, replica, asks_at, state, merge] = *examination_;
  if (!state && node != owner.queue.owner) {
    if (asks_at <= now) {
      outbound.push_back({node, {owner.queue.ref, VersionRequest{}}});
      asks_at = now + kAskUnmergedEach_ms;
    }
    deadline_ = asks_at;
    return {};
  }
  if (!merge) {
    std::optional<MergeSource> source = state && replica ? merge_source_of(*replica, *state) : std::nullopt;
    if (!source) {
      end_examination(now);
      return {};
    }
    source->wanted = source->wanted.without(appended_);
    merge.emplace(owner.queue.ref, owner.queue.owner, std::vector{*std::move(source)}, last_id_, turns_);
  }
  switch (merge->step({owner.messages, owner.reserved, false}, now, outbound)) {
    case Merge::Outcome::open: deadline_ = merge->deadline(); return {};
    case Merge::Outcome::complete: end_examination(now); return {};
    case Merge::Outcome::timed_out:
      examination_.reset();
      deadline_ = now;
      return {};
    case Merge::Outcome::has_batch: break;
  }
  if (owner.queue.type != broker::QueueType::stream) {
    needs_election_ = true;
    examination_.reset();
    return {};
  }
  deadline_ = owner.may_append ? now + 1 : now + kAwaitDisk_ms;
  if (!owner.may_append) return {};
  std::vector<broker::QueuedMessage> batch = merge->take_batch();
  std::vector<PositionRange> positions = appended_.ranges();
  for (const broker::QueuedMessage& queued : batch) positions.push_back({queued.position, queued.position});
  appended_ = PositionSet::from_ranges(std::move(positions));
  return batch;
}

void ReplicaRelease::end_examination(Instant now) {
  merged_.push_back(examination_->node);
  merged_end_.reset();
  examination_.reset();
  deadline_ = now;  // for the next replica
}

// Until the merged messages are on this disk and on the in-sync mirrors, the next owner may lack them again.
bool ReplicaRelease::are_merged_messages_safe(const ServingOwner& owner, Instant now) {
  const Replicator* replicator = owner.replicator;
  if (!merged_end_) merged_end_ = {owner.last_write, replicator == nullptr ? 0 : replicator->last_batch_index()};
  if (owner.durable_write < merged_end_->write) {
    deadline_ = std::min(deadline_, now + kAwaitDisk_ms);
    return false;
  }
  const auto lacks_them = [&](const MirrorProgress& one) {
    return one.in_sync && !one.is_offline && !one.is_unmerged &&
           (!one.has_caught_up() || one.durable_batch() < merged_end_->batch);
  };
  return replicator == nullptr || std::ranges::none_of(replicator->mirrors(), lacks_them);
}

}  // namespace warren::mirror
