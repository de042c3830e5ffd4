#include "tests/sim/cluster/swarm/split_watch.hpp"

#include <algorithm>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "tests/sim/cluster/losses/replica_ledger.hpp"
#include "tests/sim/cluster/swarm/queue_watch.hpp"

namespace warren::sim::multi_node::swarm {
namespace {

// The time in which a confirm on any shard reaches the node's controller.
constexpr Micros kNoticedWithin = 200 * kMilli;
// The time in which a majority commits what was proposed before.
constexpr Micros kCommittedWithin = 1500 * kMilli;

// Whether the node is still the only member of a generation that it has begun.
bool continues_alone(const Member& member) {
  const cluster::Controller& controller = *member.controller();
  return controller.generation().recovered_by == member.identity.name && controller.is_only_member();
}

bool has_clients(const Member& member) {
  return std::ranges::any_of(member.session_shards, [&](const auto& entry) {
    return member.threads[entry.second].shard->sessions().session(entry.first) != nullptr;
  });
}

// Returns the numbers of the messages that the node's replica has in memory.
std::set<std::size_t> messages_in_memory(const Member& member, const broker::QueueDefinition& queue) {
  std::set<std::size_t> numbers;
  const shard::QueueHost& host = member.host_of(queue);
  if (!host.has(queue.ref.id)) return numbers;
  host.queue(queue.ref.id).messages().for_each_in_memory([&](const broker::QueuedMessage& queued, bool) {
    numbers.insert(number_of(*queued.message));
  });
  return numbers;
}

}  // namespace

void SplitWatch::observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects) {
  if (std::ranges::any_of(members_, [](const auto& one) { return one->up() && one->disc(); }))
    disc_node_up_at_ = sim_.now;
  if (index == shard::kControllerShard) {
    observe_log(member, effects);
    observe_catalog(member);
    nodes_[member.index].incarnation = member.identity.incarnation;
  }
  observe_shard(member, index);
}

void SplitWatch::on_accepted(const Member& server) {
  NodeView& node = nodes_[server.index];
  const bool counts = continues_alone(server) && server.shard->catalog().feature_level() >= kUsedSideWins.level;
  if (counts && node.served_at == kNotYet) node.served_at = sim_.now;
}

void SplitWatch::on_restore(const Member& member) {
  NodeView& node = nodes_[member.index];
  node.is_restored = true;
  for (const auto& [number, queue] : node.queues)
    if (!queue.has_other_replica) history_.queues[number].last_replica_replaced = sim_.now;
  for (const std::size_t number : node.divergent) history_.queues[number].last_replica_replaced = sim_.now;
  history_.last_restore = sim_.now;
}

// ---- the winner ----

void SplitWatch::observe_log(const Member& member, const shard::ShardEffects& effects) {
  NodeView& node = nodes_[member.index];
  const cluster::LogGeneration& log = member.controller()->generation();
  const bool is_successor = std::ranges::count(log.ancestors, node.log.id) != 0;
  const bool has_operator = std::ranges::any_of(effects.admin_replies, [](const auto& one) { return !one.error; });
  // The clients of a node that has just yielded have used its former generation.
  if (has_operator || has_clients(member)) visited_.insert(is_successor ? log.id : node.log.id);
  if (node.incarnation != member.identity.incarnation) node.served_at = kNotYet;
  const cluster::ClusterView view = member.controller()->view();
  if (view.is_disc_alive || !view.raft.leader || !view.is_majority_reachable())
    node.commits_without_disc_since = kNotYet;
  else if (node.commits_without_disc_since == kNotYet)
    node.commits_without_disc_since = sim_.now;
  if (log.id == node.log.id) return;
  const bool has_served = node.served_at != kNotYet && node.served_at + kNoticedWithin < sim_.now;
  if (!is_successor && has_served && !visited_.contains(log.id) &&
      log.operator_recoveries == node.log.operator_recoveries)
    sim_.fail("a side that has served clients wins over an idle one", "{} yields to {}", member.identity.name,
              log.recovered_by);
  node.log = log;
  node.log_since = sim_.now;
  node.served_at = kNotYet;
}

// ---- deletions ----

void SplitWatch::observe_catalog(const Member& member) {
  NodeView& node = nodes_[member.index];
  const broker::Catalog& catalog = member.shard->catalog();
  const bool is_new_process = node.incarnation != member.identity.incarnation;
  if (!is_new_process && catalog.version() == node.version) return;
  // A queue can also be missing because the catalog is a manifest, comes from a backup or belongs to another side.
  const bool is_from_disk = is_new_process && (!member.disc() || std::exchange(node.is_restored, false) ||
                                               catalog.revision() <= node.version.revision);
  const broker::GenerationHistory& generations = catalog.counters().generations;
  const bool continues = !is_from_disk && (generations.ids == node.generations.ids || continues_alone(member));
  node.version = catalog.version();
  node.generations = generations;
  const std::map<std::size_t, KnownQueue> before = std::exchange(node.queues, {});
  for (std::size_t number = 0; number < history_.queues.size(); ++number) {
    const broker::QueueDefinition* queue = find_queue(catalog, queue_name(number));
    const auto former = before.find(number);
    const bool is_same = former != before.end() && queue != nullptr && queue->ref.id == former->second.id;
    if (former != before.end() && !is_same && continues) on_deleted(member, number, former->second);
    if (queue == nullptr) continue;
    KnownQueue& known = node.queues[number] = {queue->ref.id, queue->survives_restart(), true};
    if (queue->owner == member.identity.self)
      known.owned_since = is_same && former->second.owned_since != kNotYet ? former->second.owned_since : sim_.now;
    note_replicas(member, number, *queue);
  }
}

void SplitWatch::note_replicas(const Member& member, std::size_t number, const broker::QueueDefinition& queue) {
  const broker::Catalog& catalog = member.shard->catalog();
  QueueHistory& history = history_.queues[number];
  KnownQueue& known = nodes_[member.index].queues[number];
  broker::for_each_partition(catalog, queue, [&](const broker::QueueDefinition& one) {
    history.holders.insert(one.owner);
    history.holders.insert(one.mirrors.begin(), one.mirrors.end());
    if (one.owner == member.identity.self && one.in_sync.empty()) known.has_other_replica = false;
  });
  const amqp::Value* target = history.declaration.arguments.find("x-dead-letter-routing-key");
  if (target != nullptr && member.controller()->view().has_definitions())
    history.has_lacked_target |= find_queue(catalog, *target->text()) == nullptr;
}

void SplitWatch::on_deleted(const Member& member, std::size_t number, const KnownQueue& known) {
  QueueHistory& queue = history_.queues[number];
  const broker::GenerationHistory& generations = nodes_[member.index].generations;
  const auto is_recorded = [&](const Deletion& one) { return one.id == known.id && one.lineage == generations.ids; };
  if (std::ranges::any_of(queue.deletions, is_recorded)) return;
  Deletion deletion{known.id, sim_.now, generations.ids};
  for (const auto& other : members_) {
    const std::uint64_t side = other->up() ? generation_of(other->shard->catalog()) : 0;
    // For a node that the winner has added again, the split has ended: its snapshot may still contain the queue.
    const raft::Member* joined = member.controller()->status().configuration.find(other->identity.self);
    if (side == 0 || generations.contains(side) || (joined != nullptr && !joined->voter)) continue;
    if (const broker::QueueDefinition* there = find_queue(other->shard->catalog(), queue.declaration.name))
      broker::for_each_partition(other->shard->catalog(), *there, [&](const broker::QueueDefinition& one) {
        deletion.held_elsewhere[side].merge(messages_in_memory(*other, one));
      });
  }
  sim_.log("{} deletes {} (id {})", member.identity.name, queue.declaration.name, known.id.value);
  queue.deletions.push_back(std::move(deletion));
  const bool is_automatic = queue.open_deletes + queue.open_deletes_if_unused == 0;
  const Micros since = nodes_[member.index].commits_without_disc_since;
  const bool was_proposed_later =
      known.owned_since > disc_node_up_at_ || (since != kNotYet && sim_.now > since + kCommittedWithin);
  // No node can know that the disc node has lost its power before the heartbeats are overdue.
  const bool has_noticed = !member.controller()->view().is_disc_alive;
  if (known.is_durable && is_automatic && was_proposed_later && has_noticed && member.serving)
    sim_.fail("without a disc node, no durable queue is deleted as unused", "{} deletes {}", member.identity.name,
              queue.declaration.name);
}

// ---- the losing side ----

void SplitWatch::observe_shard(const Member& member, ShardIndex index) {
  const shard::Shard& shard = *member.threads[index].shard;
  const broker::GenerationHistory& generations = shard.catalog().counters().generations;
  ShardView& view = shards_[{member.index, index}];
  const bool is_same_process =
      std::exchange(view.incarnation, member.identity.incarnation) == member.identity.incarnation;
  shard.queues().divergent().for_each([&](const shard::HeldMessages& held) {
    for (std::size_t number = 0; number < history_.queues.size(); ++number)
      if (held.queue.definition.name == queue_name(number)) nodes_[member.index].divergent.insert(number);
  });
  const bool has_lost =
      is_same_process && !view.generations.ids.empty() && !generations.contains(view.generations.ids.back());
  if (has_lost) check_deleted_queues(member, shard, view);
  view.ready.clear();
  for (const auto& [number, known] : nodes_[member.index].queues)
    if (known.is_durable && known.owned_since != kNotYet && shard.queues().has(known.id))
      view.ready[known.id] = shard.queues().queue(known.id).depth().ready;
  if (view.generations.ids == generations.ids) return;
  const broker::GenerationHistory former = std::exchange(view.generations, generations);
  if (!has_lost) return;
  for (const std::uint64_t id : former.ids)
    if (!generations.contains(id)) history_.discarded_at.try_emplace(id, sim_.now);
  check_discarded(member, index, former);
}

// The balance cannot check this, because any later deletion of a queue with that name explains a missing message.
void SplitWatch::check_deleted_queues(const Member& member, const shard::Shard& shard, const ShardView& former) {
  std::map<QueueId, std::uint64_t> kept;
  shard.queues().divergent().for_each(
      [&](const shard::HeldMessages& held) { kept[held.queue.definition.ref.id] += held.count; });
  const broker::GenerationHistory& winner = shard.catalog().counters().generations;
  for (const QueueHistory& queue : history_.queues)
    for (const Deletion& deletion : queue.deletions) {
      const bool is_of_winner = !deletion.lineage.empty() && winner.contains(deletion.lineage.back()) &&
                                !former.generations.contains(deletion.lineage.back());
      const auto ready = former.ready.find(deletion.id);
      if (!is_of_winner || deletion.at >= nodes_[member.index].log_since || ready == former.ready.end()) continue;
      const bool is_restored = history_.last_restore != kNotYet && shard.catalog().queue(deletion.id) != nullptr;
      if (!is_restored && kept[deletion.id] < ready->second)
        return sim_.fail("the loser keeps its messages of a queue that the winner has deleted",
                         "{} keeps {} of {} in {}", member.identity.name, kept[deletion.id], ready->second,
                         queue.declaration.name);
    }
}

void SplitWatch::check_discarded(const Member& member, ShardIndex index, const broker::GenerationHistory& former) {
  const shard::Shard& shard = *member.threads[index].shard;
  for (const auto& [id, at] : member.session_shards) {
    const broker::session::Session* session = at == index ? shard.sessions().session(id) : nullptr;
    if (session != nullptr && session->running() && !session->is_forced_to_close() && session->session_state().vhost)
      return sim_.fail("the losing side closes its connections", "{} keeps one", member.identity.name);
  }
  // In an ordinary split, both sides have begun one generation from the same catalog, and neither from a backup.
  const broker::GenerationHistory& winner = shard.catalog().counters().generations;
  if (winner.ids.size() != former.ids.size() || winner.starts.back().revision != former.starts.back().revision ||
      winner.starts.back().is_from_backup || !std::equal(former.ids.begin(), former.ids.end() - 1, winner.ids.begin()))
    return;
  const bool is_forced = member.controller()->generation().operator_recoveries != 0;
  shard.queues().divergent().for_each([&](const shard::HeldMessages& held) {
    const broker::QueueDefinition& queue = held.queue.definition;
    const bool is_of_this_split = held.queue.last_epoch > former.floor;
    if (held.count == 0 || !is_of_this_split || shard.catalog().queue(queue.ref.id) == nullptr) return;
    // An operator may have forced a quorum queue to continue on a member that lacked older messages.
    if (is_forced && queue.has_members()) return;
    // With a third node, the winner's owner may have joined the losing side, and deleted its replica there.
    if (shard.catalog().node_count() > 2 && shard.catalog().queue(queue.ref.id)->owner != queue.owner) return;
    if (broker::epoch_of(held.messages.positions().ranges().front().first) <= former.floor)
      sim_.fail("an ordinary split brings back no older message", "{} republishes some of {}", member.identity.name,
                queue.name);
  });
}

}  // namespace warren::sim::multi_node::swarm
