#include "tests/sim/cluster/swarm/queue_watch.hpp"

#include <algorithm>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/session/provisional_routes.hpp"

namespace warren::sim::multi_node::swarm {

namespace {

bool can_own(const broker::QueueDefinition& queue, NodeId node) {
  return queue.owner == node || contains(queue.in_sync, node);
}

}  // namespace

const broker::QueueDefinition* find_queue(const broker::Catalog& catalog, std::string_view name) {
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  return vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, name);
}

std::uint64_t generation_of(const broker::Catalog& catalog) {
  const std::vector<std::uint64_t>& ids = catalog.counters().generations.ids;
  return ids.empty() ? 0 : ids.back();
}

bool answers_early(const Member& server) {
  return std::ranges::any_of(server.threads, [](const ShardThread& thread) {
    return !broker::session::withholds_confirms(thread.shard->catalog().cluster_state());
  });
}

std::set<BoundQueue> bound_queues(const History& history, const MessageHistory& message, const Member& server) {
  std::set<BoundQueue> queues;
  const ExchangeHistory* exchange = message.exchange ? &history.exchanges[*message.exchange] : nullptr;
  if (exchange == nullptr || exchange->kind.routing != Routing::all || exchange->is_delayed()) return queues;
  for (std::size_t queue = 0; queue < history.queues.size(); ++queue) {
    const auto bound_on = [&](const ShardThread& thread) {
      const broker::Catalog& catalog = thread.shard->catalog();
      const broker::VhostDefinition* vhost = catalog.find_vhost("/");
      const broker::Binding* binding = vhost == nullptr ? nullptr
                                                        : catalog.find_binding({vhost->id,
                                                                                exchange->name,
                                                                                broker::DestinationKind::queue,
                                                                                queue_name(queue),
                                                                                std::string(kRoutingKey),
                                                                                {}});
      return BoundQueue{queue, generation_of(catalog), binding == nullptr ? 0 : binding->number};
    };
    const BoundQueue first = bound_on(server.threads.front());
    const auto agrees = [&](const ShardThread& thread) { return bound_on(thread) == first; };
    if (first.binding != 0 && std::ranges::all_of(server.threads, agrees)) queues.insert(first);
  }
  return queues;
}

void QueueWatch::observe(const Member& member, ShardIndex index) {
  const broker::Catalog& catalog = member.threads[index].shard->catalog();
  history_.has_forked |= generation_of(catalog) != 0 || history_.last_restore != kNotYet;
  if (history_.has_forked) return;
  // Before a node has applied an entry, its catalog is from its disk, and that of a ram node is incomplete.
  const bool is_committed = index == shard::kControllerShard && member.controller()->status().applied != 0;
  if (is_committed && catalog.revision() > newest_) {
    // The only voter commits without a message, so a consumer may leave in the same step that deletes its queue.
    if (member.controller()->status().configuration.majority() == 1) forget_consumers(member);
    advance(catalog);
  }
  for (auto& [number, present] : present_) {
    const broker::QueueDefinition& queue = present.definition;
    if (queue.owner != member.identity.self || member.shard_of(queue) != index) continue;
    const broker::QueueDefinition* known = catalog.queue(queue.ref.id);
    const shard::QueueHost& host = member.host_of(queue);
    const bool is_owner = known != nullptr && known->ref.epoch == queue.ref.epoch && host.has(queue.ref.id);
    present.consumers = is_owner ? host.queue(queue.ref.id).stats().consumers : 0;
    present.is_failing_over &= !is_owner || host.is_candidate(queue.ref.id);
  }
}

void QueueWatch::on_process_end(const Member& member) {
  history_.last_process_end = sim_.now;
  for (auto& [number, present] : present_)
    if (can_own(present.definition, member.identity.self)) present.ended.push_back(member.identity.self);
  forget_consumers(member);
}

void QueueWatch::forget_consumers(const Member& owner) {
  for (auto& [number, present] : present_)
    if (present.definition.owner == owner.identity.self) present.consumers = 0;
}

void QueueWatch::advance(const broker::Catalog& catalog) {
  newest_ = catalog.revision();
  if (catalog.node_count() < nodes_) history_.last_node_removal = sim_.now;
  nodes_ = catalog.node_count();
  history_.has_forked |= nodes_ == 1 && !history_.messages.empty();
  for (std::size_t number = 0; number < history_.queues.size(); ++number) {
    QueueHistory& queue = history_.queues[number];
    const broker::QueueDefinition* definition = find_queue(catalog, queue.declaration.name);
    if (const auto last = present_.find(number); last != present_.end()) {
      if (std::ranges::any_of(last->second.owners, [&](NodeId node) { return catalog.node(node) == nullptr; }))
        queue.last_owner_removal = sim_.now;
      if (definition == nullptr || definition->ref.id != last->second.definition.ref.id) {
        const DeletionCauses causes = causes_of_deletion(queue, last->second, catalog);
        sim_.log("{} is deleted", queue.declaration.name);
        if (!causes.any())
          sim_.fail("a queue is deleted only for a true reason", "{} is gone; its owner has {} consumers",
                    queue.declaration.name, last->second.consumers);
        queue.lives.back().deleted_at = sim_.now;
        queue.lives.back().causes = causes;
        queue.lives.back().was_failing_over = last->second.is_failing_over;
        queue.messages_by_offset.clear();
        present_.erase(last);
      }
    }
    if (definition != nullptr) update(number, *definition, catalog);
  }
}

void QueueWatch::update(std::size_t number, const broker::QueueDefinition& definition, const broker::Catalog& catalog) {
  QueueHistory& queue = history_.queues[number];
  const auto [found, is_new] = present_.try_emplace(number, Present{definition});
  Present& present = found->second;
  if (is_new) queue.lives.push_back({.id = definition.ref.id, .created_at = newest_, .first_seen = sim_.now});
  std::vector<NodeId> owners;
  broker::for_each_partition(catalog, definition,
                             [&](const broker::QueueDefinition& one) { owners.push_back(one.owner); });
  const bool has_new_epoch = definition.ref.epoch != present.definition.ref.epoch;
  if (!is_new && (has_new_epoch || owners != present.owners)) queue.last_owner_change = sim_.now;
  if (is_new || has_new_epoch)
    sim_.log("{} (id {}) has the owner {} in epoch {}", definition.name, definition.ref.id.value,
             definition.owner.value, definition.ref.epoch.value);
  if (has_new_epoch) present.consumers = 0;
  present.is_failing_over |= has_new_epoch;
  std::erase_if(present.ended, [&](NodeId node) { return !can_own(definition, node); });
  present.definition = definition;
  present.owners = std::move(owners);
  present.holders.clear();
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (can_own(definition, node.id)) present.holders.push_back(node);
  });
}

// `last`: the queue in the catalog before. `catalog`: the first one without it.
DeletionCauses QueueWatch::causes_of_deletion(QueueHistory& queue, const Present& last,
                                              const broker::Catalog& catalog) const {
  const broker::QueueDefinition& definition = last.definition;
  const QueueLife& life = queue.lives.back();
  const bool is_unused = last.consumers == 0;
  // A former owner may answer requests for a while, which does not keep the queue of its successor from expiring.
  const Micros used_at = life.used_in == definition.ref.epoch ? life.used_at : kNotYet;
  const Micros expires = history_.rules_of(queue).least_expires_ms * kMilli;
  const broker::NodeDefinition* owner = catalog.node(definition.owner);
  // One step may apply that a mirror takes over, that its node is down, and that it is up again.
  const bool has_holder_ended =
      !last.ended.empty() || std::ranges::any_of(last.holders, [&](const broker::NodeDefinition& was) {
        const broker::NodeDefinition* node = catalog.node(was.id);
        if (node == nullptr || node->incarnation != was.incarnation || node->down_count != was.down_count) return true;
        return !node->running || !was.running || node->leaving != broker::NodeExit::none;
      });
  return {
      .request = queue.open_deletes != 0 || (queue.open_deletes_if_unused != 0 && is_unused),
      .expiry = is_unused && sim_.now + kMilli >= std::max(used_at, life.first_seen) + expires,
      .last_client = (definition.auto_delete && queue.was_consumed && is_unused) ||
                     (definition.exclusive() && !is_open_(definition.exclusive_owner)),
      .node_ended = owner == nullptr || (has_holder_ended && !definition.survives_restart()),
  };
}

}  // namespace warren::sim::multi_node::swarm
