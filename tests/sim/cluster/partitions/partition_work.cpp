// The mix of partitioned queues: slots and partitions move while consumers come and go, and nodes fail.
#include <algorithm>
#include <map>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/partitioned/partition.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr std::uint64_t kPartitionsMost = 6;
constexpr Instant kUsualPublishTimeout_ms = 10'000;
// In these seeds publishes arrive late, and must not be nacked for that alone.
constexpr Instant kLongPublishTimeout_ms = 30'000;
constexpr Micros kDelayMax = 20 * kMilli;
constexpr Micros kFaultMax = 1500 * kMilli;
constexpr Micros kPartitionsSettleMax = 60 * kSecond;
constexpr Micros kPartitionsCheckEach = 100 * kMilli;

const broker::QueueDefinition* keyed_queue(const broker::Catalog& catalog) {
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  return vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, kKeyedQueue);
}

}  // namespace

// No node forces a recovery: that would leave the order of keys undefined. One seed in four has no faults.
void World::plan_partitions() {
  for (const auto& member : members_)
    if (member->index != 4) member->identity.kind = broker::NodeKind::disc;
  timeouts_.publish_ms = restart_rng_.one_in(3) ? kLongPublishTimeout_ms : kUsualPublishTimeout_ms;
  checks_.set_timeouts(timeouts_);
  network_.set_delays(1 + random(kDelayMax), 0);
  fault_rarity_ = rng_.below(4);
  for (std::size_t number = 0, count = 2 + rng_.below(4); number < count; ++number) {
    key_clients_.push_back(std::make_unique<KeyClient>(sim_, keys_, number, rng_.next()));
    connections_.push_back(key_clients_.back().get());
  }
}

void World::declare_partitioned_queue(Member& at) {
  std::string why;
  if (!converge(&why)) return sim_.fail("the cluster forms", "{}", why);
  if (const std::uint64_t replicas = 1 + rng_.below(3); replicas > 1) {
    broker::PolicyDefinition policy;
    policy.name = policy.pattern = std::string(kKeyedQueue);
    policy.definition.set("ha-mode", "exactly");
    policy.definition.set("ha-params", static_cast<std::int64_t>(replicas));
    policy.definition.set("ha-sync-mode", "automatic");
    sim_.log("partitions have {} copies", replicas);
    feed(at, shard::AdminProposal{++requests_, "operator", broker::SetPolicy{"/", std::move(policy)}});
  }
  broker::QueueDefinition queue;
  queue.vhost = at.shard->catalog().find_vhost("/")->id;
  queue.name = kKeyedQueue;
  queue.durable = true;
  if (restart_rng_.one_in(3)) queue.type = broker::QueueType::quorum;
  queue.owner = at.identity.self;
  queue.arguments.set(broker::kPartitionsArgument, static_cast<std::int64_t>(1 + rng_.below(kPartitionsMost)));
  feed(at, shard::AdminProposal{++requests_, "operator", broker::DeclareQueue{std::move(queue)}});
  run_until(sim_.now + kSecond);
}

void World::change_partitions(Member& at) {
  const broker::Catalog& catalog = at.shard->catalog();
  const broker::QueueDefinition* queue = keyed_queue(catalog);
  if (queue == nullptr || rng_.one_in(2)) return;
  const auto any_partition = [&] {
    return static_cast<broker::PartitionNumber>(rng_.below(queue->partitioning->count));
  };
  broker::Command command;
  if (const std::uint64_t dice = rng_.below(10); dice < 7) {
    const broker::Slot first = broker::key_slot(KeyClient::key_name(rng_.below(KeyClient::kKeys)));
    const auto last = static_cast<broker::Slot>(first + (rng_.one_in(2) ? 0 : rng_.below(broker::kSlots - first)));
    const broker::MoveSlots move{queue->ref.id, first, last, any_partition()};
    sim_.log("{} is asked to move slots {}-{} to partition {}", at.identity.name, first, last, move.to);
    ++checks_.counts["moves of slots"];
    command = move;
  } else if (dice < 9) {
    const broker::SetPartitions resize{queue->ref.id,
                                       static_cast<broker::PartitionNumber>(1 + rng_.below(kPartitionsMost))};
    sim_.log("{} is asked for {} partitions", at.identity.name, resize.count);
    ++checks_.counts["changes of the number of partitions"];
    command = resize;
  } else {
    const broker::PartitionNumber number = any_partition();
    const Member& to = any();
    if (!to.member) return add_node(at);
    sim_.log("{} is asked to move partition {} to {}", at.identity.name, number, to.identity.name);
    ++checks_.counts["moves of partitions"];
    command = move_owner(broker::partition_at(at.shard->catalog(), *queue, number), to.identity.self);
  }
  feed(at, shard::AdminProposal{++requests_, "operator", std::move(command)});
}

// With fault_rarity_ 1 nodes only end; from 2 on they also lose power, freeze and are cut off.
void World::partition_fault(Member& member) {
  if (fault_rarity_ == 0) return;
  keys_.on_fault();
  const std::uint64_t choice = rng_.below(fault_rarity_ == 1 ? 4 : 12);
  if (choice >= 4) keys_.on_deliveries_forgotten();
  switch (choice) {
    case 0:
    case 1: return crash(member, CrashKind::process, random(kFaultMax));
    case 2: return member.up() && !member.leaving ? stop(member) : void();
    case 3:
      if (const Member& other = any(); member.up() && other.up()) reset_connection(member, other.identity.self);
      return;
    case 4: return crash(member, member.disc() ? CrashKind::power : CrashKind::process, random(kFaultMax));
    case 5:
      member.thawed_at = member.frozen_until = std::max(member.frozen_until, sim_.now + random(kFaultMax));
      return sim_.log("{} freezes until {}", member.identity.name, member.frozen_until / kMilli);
    case 6: return network_.slow_down(member.index, any().index, random(300 * kMilli));
    case 7: return cut_random_links();
    case 8: return reset_and_refuse_connections(member);
    default: return network_.heal();
  }
}

// Returns the first thing that has not come to rest; empty: all has.
std::string World::unsettled_partitions() {
  if (!std::ranges::all_of(key_clients_, &KeyClient::is_settled)) return "a client waits";
  if (std::string missing = keys_.missing_message(); !missing.empty()) return missing;
  if (leader() == nullptr) return "there is no leader";
  const broker::Catalog& catalog = leader()->shard->catalog();
  const broker::QueueDefinition& first = *keyed_queue(catalog);
  if (!first.partitioning->slots->sources().empty()) return "a hand-over has not ended";
  std::string why;
  std::map<broker::ConsumerIdentity, std::size_t> shares;
  broker::for_each_partition(catalog, first, [&](const broker::QueueDefinition& one) {
    const Member* owner = running(one.owner);
    const bool is_there = owner != nullptr && owner->host_of(one).has(one.ref.id);
    const broker::Queue* queue = is_there ? &owner->host_of(one).queue(one.ref.id) : nullptr;
    const broker::PartitionNumber number = one.partitioning->number;
    if (queue == nullptr || one.move.to)
      why = fmt::format("partition {} moves", number);
    else if (queue->stats().consumers != key_clients_.size() || queue->describe().active_consumer == nullptr)
      why = fmt::format("partition {} has {} consumers", number, queue->stats().consumers);
    else if (queue->depth().ready + queue->depth().unacked != 0)
      why = fmt::format("partition {} has messages", number);
    else if (number < first.partitioning->count)
      ++shares[queue->describe().active_consumer->identity];
  });
  if (!why.empty()) return why;
  const auto [least, most] = std::ranges::minmax_element(shares, {}, [](const auto& one) { return one.second; });
  const std::size_t smallest = shares.size() < key_clients_.size() ? 0 : least->second;
  return most->second > smallest + 1 ? "the shares of the consumers are uneven" : "";
}

// All slots move to one partition. Publishes by the old map reach another one when it has stopped waiting for them.
void World::delay_publishes_during_move() {
  run_until(sim_.now + kSecond);
  if (sim_.failed() || leader() == nullptr) return;
  Member& at = *running(leader()->identity.self);
  const broker::QueueDefinition& first = *keyed_queue(at.shard->catalog());
  const auto to = static_cast<broker::PartitionNumber>(rng_.below(first.partitioning->count));
  const broker::MoveSlots move{first.ref.id, 0, broker::kSlots - 1, to};
  const NodeId target = at.shard->catalog().queue(first.partitioning->partitions[to])->owner;
  sim_.log("batches are delayed while all slots move to partition {}", to);
  ++checks_.counts["moves with late publishes"];
  keys_.on_fault();
  for (const auto& client : key_clients_)
    for (const auto& member : members_)
      if (member->identity.self != target)
        network_.delay_batches(client->at(), member->index, timeouts_.publish_ms * kMilli + 2 * kSecond);
  feed(at, shard::AdminProposal{++requests_, "operator", move});
  run_until(sim_.now + kSecond / 2);
  network_.remove_faults();
}

void World::check_partitions_at_end() {
  if (timeouts_.publish_ms == kLongPublishTimeout_ms) delay_publishes_during_move();
  for (const auto& client : key_clients_) client->drain();
  const Micros until = sim_.now + kPartitionsSettleMax;
  while (sim_.now < until && !sim_.failed() && !unsettled_partitions().empty())
    run_until(sim_.now + kPartitionsCheckEach);
  if (sim_.failed()) return;
  if (const std::string why = unsettled_partitions(); !why.empty())
    return sim_.fail("a partitioned queue delivers everything and comes to rest", "{}", why);
  keys_.check_order();
}

}  // namespace warren::sim::multi_node
