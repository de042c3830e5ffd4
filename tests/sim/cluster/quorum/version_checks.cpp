#include "tests/sim/cluster/quorum/version_checks.hpp"

#include <algorithm>
#include <variant>

#include "broker/catalog/assignment/members.hpp"
#include "tests/sim/cluster/mirrors/restart_check.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// Null unless the queue has had members from its declaration on.
const broker::QueueDefinition* find_with_members(const broker::Catalog& catalog, QueueId id) {
  const broker::QueueDefinition* queue = catalog.queue(id);
  return queue != nullptr && queue->has_members() && !queue->group->is_converted ? queue : nullptr;
}

}  // namespace

void VersionChecks::on_version(NodeId node, QueueId queue, const broker::ReplicaVersion& version) {
  Epoch& highest = versioned_[{node, queue}];
  highest = std::max(highest, version.epoch);
}

void VersionChecks::observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects) {
  const broker::Catalog& catalog = member.threads[index].shard->catalog();
  // Otherwise a confirm of this step may be from before the change.
  const bool has_same_catalog = std::exchange(versions_[{member.index, index}], catalog.version()) == catalog.version();
  for (const shard::SendToPeer& send : effects.peer_batches) {
    for (const mirror::ReplicationMessage& message : send.batch.replication) {
      const broker::QueueDefinition* queue = find_with_members(catalog, message.queue.id);
      if (queue == nullptr) continue;
      check_fence(member, message);
      if (std::holds_alternative<mirror::MirrorPositions>(message.content)) check_contents(member, *queue);
    }
    for (const broker::AddressedCommand& addressed : send.batch.queue_commands)
      if (const auto* publish = std::get_if<broker::Enqueue>(&addressed.command); publish && publish->is_numbered())
        queue_of_[{publish->publisher.node, publish->publisher.shard, publish->channel.serial}] = addressed.to.id;
    for (const broker::AddressedEvent& addressed : send.batch.session_events) {
      const auto* confirm = std::get_if<broker::PublishConfirmed>(&addressed.event);
      if (confirm == nullptr || addressed.to.id != broker::session_id(broker::Service::resender) || !has_same_catalog)
        continue;
      const QueueId id = queue_of_[{addressed.to.node, addressed.to.shard, confirm->channel.serial}];
      if (const broker::QueueDefinition* queue = find_with_members(catalog, id)) check_confirm(member, *queue);
    }
  }
  // Last, because the batches to different nodes do not show whether an ack of this step came before the answer.
  for (const shard::SendToPeer& send : effects.peer_batches)
    for (const mirror::ReplicationMessage& message : send.batch.replication) {
      if (!std::holds_alternative<mirror::VersionResponse>(message.content)) continue;
      Epoch& answered = answered_[{member.identity.self, member.identity.incarnation, message.queue.id}];
      answered = std::max(answered, message.queue.epoch);
    }
}

// Otherwise the former owner could confirm a message of which the candidate has not learned.
void VersionChecks::check_fence(const Member& member, const mirror::ReplicationMessage& sent) {
  const Epoch answered = answered_[{member.identity.self, member.identity.incarnation, sent.queue.id}];
  if (std::holds_alternative<mirror::ReplicationAck>(sent.content) && sent.queue.epoch < answered)
    world_.sim_.fail("a member that has answered a candidate ignores the former owner",
                     "{} acknowledges a batch of queue {} in epoch {}", member.identity.name, sent.queue.id.value,
                     sent.queue.epoch.value);
}

// An owner only removes messages of former epochs, so a replica that has caught up with it has all that are left.
void VersionChecks::check_contents(const Member& member, const broker::QueueDefinition& queue) {
  const mirror::Mirror* replica = member.host_of(queue).mirrors().find(queue.ref.id);
  const Member* owner = world_.running(queue.owner);
  if (replica == nullptr || owner == nullptr || !owner->host_of(queue).has(queue.ref.id)) return;
  if (replica->replica().trust != broker::Trust::verified || replica->replica().version.epoch != queue.ref.epoch)
    return;
  const broker::QueueMessages& messages = owner->host_of(queue).queue(queue.ref.id).messages();
  if (messages.ref() != queue.ref) return;
  const broker::PositionSet older = messages.positions().below(broker::first_position(queue.ref.epoch));
  if (const broker::PositionSet missing = older.without(positions_of(*replica)); !missing.empty())
    world_.sim_.fail("a replica with the version of an epoch has the messages of former ones", "{} lacks {} of {}",
                     member.identity.name, missing.count(), queue.name);
}

// Otherwise the next election could choose a replica that lacks what this owner has inherited and confirmed.
void VersionChecks::check_confirm(const Member& owner, const broker::QueueDefinition& queue) {
  if (queue.ref.epoch == Epoch(1) || queue.owner != owner.identity.self) return;
  const auto has_version = [&](NodeId node) {
    return node == queue.owner || versioned_[{node, queue.ref.id}] >= queue.ref.epoch;
  };
  const auto versions = static_cast<std::size_t>(std::ranges::count_if(broker::members_of(queue), has_version));
  if (versions + queue.group->vacant_seats < broker::majority_of(queue))
    world_.sim_.fail("an owner confirms only when a majority has a version of its epoch", "{} in epoch {} with {}",
                     queue.name, queue.ref.epoch.value, versions);
}

}  // namespace warren::sim::multi_node
