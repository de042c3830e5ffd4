#include "tests/sim/cluster/quorum/quorum_work.hpp"

#include <algorithm>
#include <charconv>
#include <vector>

#include "broker/catalog/assignment/members.hpp"
#include "persist/wal/format.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// A wall clock is wrong by at most this much, in either direction.
constexpr Micros kClockErrorMax = 2 * kSecond;

// In order of identity.
std::vector<const broker::QueueDefinition*> all_queues(const broker::Catalog& catalog) {
  std::vector<const broker::QueueDefinition*> queues;
  if (const broker::VhostDefinition* vhost = catalog.find_vhost("/"))
    catalog.for_each_queue_and_partition(vhost->id,
                                         [&](const broker::QueueDefinition& one) { queues.push_back(&one); });
  std::ranges::sort(queues, {}, [](const broker::QueueDefinition* one) { return one->ref.id; });
  return queues;
}

bool is_converted_at_times(const broker::QueueDefinition& queue) {
  return queue.name.starts_with('m') || queue.name.starts_with('g');
}

}  // namespace

void QuorumWork::operate(Member& at) {
  const std::uint64_t choice = rng_.below(8);
  if (choice == 0) {
    at.wall_offset = static_cast<Micros>(rng_.below(2 * kClockErrorMax)) - kClockErrorMax;
    ++world_.checks_.counts["clock steps"];
    return world_.sim_.log("the clock of {} is off by {} ms", at.identity.name, at.wall_offset / kMilli);
  }
  const bool converts = choice < 4;
  std::vector<const broker::QueueDefinition*> queues = all_queues(at.shard->catalog());
  std::erase_if(queues, [&](const auto* one) { return converts ? !is_converted_at_times(*one) : !one->has_members(); });
  if (queues.empty()) return;
  const broker::QueueDefinition& queue = *queues[rng_.below(queues.size())];
  const broker::SetMember change{queue.ref.id, world_.any().identity.self, !rng_.one_in(3)};
  broker::Command command = change;
  if (converts) {
    using broker::QueueType;
    for (Entity& entity : world_.checks_.entities()) entity.is_converted |= entity.name == queue.name;
    command = broker::ConvertQueue{queue.ref.id, queue.has_members() ? QueueType::classic : QueueType::quorum};
    world_.sim_.log("{} is asked to convert {} to {}", at.identity.name, queue.name,
                    queue.has_members() ? "classic" : "quorum");
  } else {
    world_.sim_.log("{} is asked to {} member {} of {}", at.identity.name, change.is_member ? "add" : "delete",
                    change.node.value, queue.name);
  }
  ++world_.checks_.counts[converts ? "conversions requested" : "member changes requested"];
  world_.feed(at, shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
}

void QuorumWork::observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects) {
  for (const ByteBuffer& write : effects.wal_writes) {
    broker::WalRecordReader reader(write.view().substr(persist::kBatchHeaderBytes));
    while (const broker::WalRecord* record = reader.next())
      if (broker::VarintReader bytes(record->message); record->tag == broker::RecordTag::enqueue)
        on_written(member, *broker::read_message(bytes));
  }
  for (const shard::StoreJob& job : effects.jobs)
    for (const broker::ChunkWrite& chunk : job.writes)
      for (const broker::StoredMessage& stored : chunk.messages) on_written(member, *stored.message);
  if (index == shard::kControllerShard && member.shard->catalog().revision() != member.seen_revision)
    check_catalog(member.shard->catalog());
}

void QuorumWork::on_removal(const Member& at, NodeId node) {
  for (const broker::QueueDefinition* queue : all_queues(at.shard->catalog())) {
    if (queue->owner != node || !queue->in_sync.empty()) continue;
    if (queue->type == broker::QueueType::stream) world_.streams_->excuse();
    if (queue->name.starts_with(kDelayExchange)) world_.delays_->excuse();
  }
}

void QuorumWork::on_written(const Member& member, const broker::Message& message) {
  if (!message.routing_key().starts_with(kQuorumPrefix)) return;
  std::size_t publish = 0;
  std::from_chars(message.body().begin(), message.body().end(), publish);
  disks_[publish].insert(member.index);
}

void QuorumWork::check_catalog(const broker::Catalog& catalog) {
  // A removed node takes its copies with it.
  const bool has_all_nodes = catalog.node_count() == catalog.counters().node.value;
  for (const broker::QueueDefinition* queue : all_queues(catalog)) {
    if (!queue->has_members()) continue;
    const std::size_t members = broker::members_of(*queue).size();
    std::size_t& smallest = smallest_majority_.try_emplace(queue->name, members).first->second;
    smallest = std::min(smallest, members / 2 + 1);
    // So does a member that has set divergent messages aside, and joins again.
    const bool may_rejoin = !queue->group->joining.empty() && !catalog.counters().generations.ids.empty();
    if (has_all_nodes && !may_rejoin && 2 * (queue->in_sync.size() + 1) <= members)
      world_.sim_.fail("a majority of the members is in sync", "{} has {} of {}", queue->name,
                       queue->in_sync.size() + 1, members);
  }
}

void QuorumWork::on_confirmed(std::size_t number) {
  const Publish& publish = world_.checks_.publishes()[number];
  const Entity& queue = world_.checks_.entities()[publish.queue];
  // A member that catches up does not get the messages that have left the queue meanwhile.
  if (!queue.name.starts_with(kQuorumPrefix) || queue.dead_letters || publish.acked || !publish.epoch) return;
  ++world_.checks_.counts["confirms by a majority"];
  if (disks_[number].size() < smallest_majority_[queue.name])
    world_.sim_.fail("a confirmed message is on a majority of disks", "message {} of {} is on {}", number, queue.name,
                     disks_[number].size());
}

}  // namespace warren::sim::multi_node
