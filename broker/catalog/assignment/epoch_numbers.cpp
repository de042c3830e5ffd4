#include "broker/catalog/assignment/epoch_numbers.hpp"

#include <algorithm>
#include <utility>

#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/member_commands.hpp"
#include "broker/catalog/nodes.hpp"

namespace warren::broker {
namespace {

// A new generation skips a random number of queue and exchange ids below this bound, so that its ids do not collide
// with those of other generations. 64 bits leave room for many generations.
constexpr std::uint64_t kQueuesSkippedMax = std::uint64_t{1} << 40;
// The id of a vhost has only 32 bits. This leaves room for half a million generations, but not for certainty, so what
// grants access to a vhost also compares its name.
constexpr std::uint64_t kVhostsSkippedMax = 1 << 13;

}  // namespace

std::uint64_t next_epoch_offset(std::uint64_t previous, NodeId founder) {
  const std::uint64_t own = epoch_offset_of(founder);
  return own == previous ? kEpochStride - 1 : own;
}

Epoch next_epoch(Epoch behind, std::uint64_t offset) {
  // Epoch e has the offset (e - 1) % kEpochStride, so behind + 1 has the offset behind % kEpochStride.
  const std::uint64_t skipped = (offset + kEpochStride - behind.value % kEpochStride) % kEpochStride;
  return Epoch(behind.value + 1 + skipped);
}

// Applies a forced recovery: the catalog of the former generation becomes the first one of the new generation.
CatalogChanges ReplicatedCatalog::start_generation(const NewGeneration& generation) {
  Changes changes;
  if (NodeDefinition* founder = node_record(generation.founder); founder != nullptr && generation.makes_disc_node)
    founder->kind = NodeKind::disc;
  // New epochs must be above those of every queue.
  GenerationHistory& generations = counters_.generations;
  generations.floor = counters_.epoch_floor = std::max(last_epoch(), generation.unreported_epoch);
  // `starts` records where the generations have parted. If this one wins, the nodes of the other one find out from it
  // which of their messages it cannot have.
  generations.ids.push_back(generation.id);
  generations.starts.push_back({.epoch = generations.floor,
                                .queue = counters_.queue,
                                .epoch_offset = counters_.epoch_offset,
                                .revision = counters_.revision,
                                .is_from_backup = generation.is_from_backup,
                                .doubtful_revisions = generation.doubtful_revisions,
                                .doubtful_queues = generation.doubtful_queues});
  generations.suspends_members = true;
  if (generations.ids.size() > kGenerationsMax) generations.ids.erase(generations.ids.begin());
  if (generations.starts.size() > kGenerationsMax) generations.starts.erase(generations.starts.begin());
  counters_.vhost.value += static_cast<std::uint32_t>(1 + generation.id % kVhostsSkippedMax);
  counters_.exchange.value += 1 + generation.id % kQueuesSkippedMax;
  counters_.epoch_offset = next_epoch_offset(counters_.epoch_offset, generation.founder);
  counters_.queue.value += 1 + generation.id % kQueuesSkippedMax;
  Assigner(*this, changes).fork_epochs(generation.is_by_operator);
  generations.queues = counters_.queue;
  // The floor rises even if no queue has got a new epoch, so a node that reports this epoch was part of this
  // generation.
  counters_.epoch_floor = next_epoch(generations.floor, counters_.epoch_offset);
  Assigner(*this, changes).remove_mirrors(generation.excluded_nodes);
  for (const NodeId excluded : generation.excluded_nodes) {
    const NodeDefinition* node = this->node(excluded);
    if (node == nullptr) continue;
    NodeCommands(*this, changes).mark_down(NodeDown{excluded, node->incarnation, false, true});
  }
  MemberCommands members(*this, changes);
  if (generation.is_by_operator)
    members.resume_alone(generation.founder);
  else
    members.resume_with_majority();
  ++counters_.revision.value;
  routes_revision_ = counters_.revision;
  return {std::move(changes)};
}

Epoch ReplicatedCatalog::last_epoch() const { return std::max(highest_epoch(), counters_.epoch_floor); }

Epoch ReplicatedCatalog::highest_epoch() const {
  Epoch highest;
  topology_.for_each_queue([&](const QueueRecord& queue) { highest = std::max(highest, queue.definition.ref.epoch); });
  return highest;
}

}  // namespace warren::broker
