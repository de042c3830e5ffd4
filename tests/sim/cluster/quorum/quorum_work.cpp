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
  // The writes of a former process may have reached the disk without an fsync.
  for (auto& [shard, wal] : wals_) {
    if (shard.first != member.index || wal.incarnation == member.identity.incarnation) continue;
    on_synced(member, wal, wal.last_write);
    wal = {.incarnation = member.identity.incarnation};
  }
  Wal& wal = wals_.try_emplace({member.index, index}, Wal{.incarnation = member.identity.incarnation}).first->second;
  for (const SplicedBytes& write : effects.wal_writes) {
    ++wal.last_write;
    broker::WalRecordReader reader = wal.follower.read(write);
    while (const broker::WalRecord* record = reader.next()) {
      if (record->tag == broker::RecordTag::version)
        versions_.on_version(member.identity.self, record->queue, record->replica.version);
      if (!record->has_message()) continue;
      if (const auto publish = on_written(member, *record->message.build()))
        wal.unsynced.emplace_back(wal.last_write, *publish);
    }
  }
  for (const shard::StoreJob& job : effects.jobs)
    for (const broker::ChunkWrite& chunk : job.writes)
      for (const broker::StoredMessage& stored : chunk.messages)
        if (const auto publish = on_written(member, *stored.message)) synced_[*publish].insert(member.identity.self);
  if (index == shard::kControllerShard && member.shard->catalog().revision() != member.seen_revision)
    on_new_catalog(member.shard->catalog());
  if (!has_forked_) versions_.observe(member, index, effects);
}

void QuorumWork::on_durable(const Member& member, ShardIndex index, shard::WriteNumber write) {
  on_synced(member, wals_[{member.index, index}], write);
}

void QuorumWork::on_synced(const Member& member, Wal& wal, shard::WriteNumber write) {
  for (; !wal.unsynced.empty() && wal.unsynced.front().first <= write; wal.unsynced.pop_front())
    synced_[wal.unsynced.front().second].insert(member.identity.self);
}

std::optional<std::size_t> QuorumWork::on_written(const Member& member, const broker::Message& message) {
  if (!message.routing_key().starts_with(kQuorumPrefix)) return std::nullopt;
  std::size_t publish = 0;
  std::from_chars(message.body().begin(), message.body().end(), publish);
  nodes_[publish].insert(member.identity.self);
  return publish;
}

void QuorumWork::on_new_catalog(const broker::Catalog& catalog) {
  // A forced recovery chooses members without regard to what they have.
  has_forked_ |= !catalog.counters().generations.ids.empty();
  for (const broker::QueueDefinition* queue : all_queues(catalog)) {
    if (!queue->name.starts_with(kQuorumPrefix)) continue;
    Group& group = groups_[queue->name];
    const std::pair version{queue->ref.epoch, queue->mirrors_version};
    if (version <= group.version) continue;
    group.version = version;
    const std::vector<NodeId> members = broker::members_of(*queue);
    const bool has_changed = !std::ranges::is_permutation(members, std::exchange(group.members, members));
    group.needed_replicas =
        broker::majority_of(*queue) - std::min<std::size_t>(queue->group->vacant_seats, broker::majority_of(*queue));
    if (!has_changed) continue;
    // A new member cannot get a message that only an unmerged replica has. The judge of losses follows that replica.
    for (const std::size_t number : group.confirmed) {
      const auto has_it = [&](NodeId node) { return synced_[number].contains(node); };
      if (std::ranges::none_of(queue->retained->protected_nodes(), has_it)) check_majority(number);
    }
  }
}

void QuorumWork::check_majority(std::size_t number) {
  const Publish& publish = world_.checks_.publishes()[number];
  const std::string& queue = world_.checks_.entities()[publish.queue].name;
  const Group& group = groups_[queue];
  // A member that catches up does not get the messages that have left the queue meanwhile.
  if (has_forked_ || publish.acked) return;
  const auto has_it = [&](NodeId node) { return synced_[number].contains(node); };
  const auto replicas = static_cast<std::size_t>(std::ranges::count_if(group.members, has_it));
  if (replicas < group.needed_replicas && !world_.losses_.accepts_loss({queue, number}))
    world_.sim_.fail("a confirmed message is on a majority of the members", "message {} of {} is on {} of {}", number,
                     queue, replicas, group.members.size());
}

void QuorumWork::on_confirmed(std::size_t number) {
  const Publish& publish = world_.checks_.publishes()[number];
  const Entity& queue = world_.checks_.entities()[publish.queue];
  if (!queue.name.starts_with(kQuorumPrefix) || queue.dead_letters || !publish.epoch) return;
  ++world_.checks_.counts["confirms by a majority"];
  Group& group = groups_[queue.name];
  group.confirmed.push_back(number);
  check_majority(number);
  if (world_.disks_ && nodes_[number].size() < group.members.size())
    world_.disks_->on_confirmed_by_some(nodes_[number]);
}

}  // namespace warren::sim::multi_node
