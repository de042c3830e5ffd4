// Makes the queues and sessions follow the catalog: gives the actions that a change requires to the components.
#include <utility>
#include <variant>

#include "shard/shard.hpp"

namespace warren::shard {
namespace {

bool is_discarded(const std::vector<std::uint64_t>& generations, const broker::Catalog& next) {
  return !generations.empty() && !next.counters().generations.contains(generations.back());
}

}  // namespace

void Shard::replace_catalog(const broker::CatalogImage& image, std::vector<DivergentQueue> divergent) {
  // All shards must decide alike. One that starts early drops the batches of other nodes when this node is registered,
  // and the senders learn of that only if the controller shard does the same and resets the streams.
  const bool node_may_have_queues = !settings_.queues.empty() || settings_.shards > 1;
  if (node_may_have_queues && replica_.start_before(image)) execute(StartQueues{});
  const bool queues_ran = replica_.queues_run();
  const CatalogActions actions = replica_.replace(image);
  if (queues_ran)
    reconciler_.hold_divergent(std::move(divergent), now_, host_effects());
  else
    settings_.divergent.insert(settings_.divergent.end(), divergent.begin(), divergent.end());
  follow(actions);
}

bool Shard::set_peer_states(const broker::PeerStates& peers) {
  const CatalogActions actions = replica_.set_peers(peers);
  if (actions.empty()) return false;
  follow(actions);
  release_held_batches();
  return true;
}

void Shard::set_cluster_state(const broker::ClusterState& cluster_state) {
  follow(replica_.set_cluster_state(cluster_state, now_.instant_ms));
}

// ---- actions ----

void Shard::follow(const CatalogActions& actions) {
  for (const CatalogAction& action : actions) std::visit([this](const auto& any) { execute(any); }, action);
  if (!actions.empty()) forwarder_.ending().release(pending_.queue_commands);
  if (!actions.empty() && flow_.has_unhealthy_disks()) flow_.unblock_for_disks();
}

void Shard::execute(const StartQueues&) {
  control_->on_queues_starting();
  reconciler_.start(std::exchange(settings_.bodies, {}), std::exchange(settings_.queues, {}),
                    std::exchange(settings_.divergent, {}), now_, host_effects());
}

void Shard::execute(const DropQueue& action) {
  forwarder_.ending().on_deleted(action.queue);
  resender_.on_deleted(action.queue);
  flow_.check_paused_publishers();
  reconciler_.execute(action, now_, host_effects());
}

void Shard::execute(const AwaitPeer& action) {
  order_barriers_.on_peer_absent(action.node);
  release_barriers();
  queues_.on_peer_absent(action.node, now_, host_effects());
  flow_.on_peer_absent(action.node);
  sessions_.notify(broker::WaitsEnded{});
}

void Shard::execute(const DropPeer& action) {
  const NodeId node = action.lost.node;
  if (action.reset_connection) control_->reset_connection(node);
  shard_sender_.windows().for_each_unconfirmed(node, [this](QueueId queue, std::uint64_t count) {
    queues_.removals().record(broker::RemovalReason::queue_unavailable, queue, count);
  });
  shard_sender_.reset(node);
  pending_.held_batches.drop(node);
  order_barriers_.on_peer_reset(node);
  release_barriers();
  queues_.on_peer_reset(node, now_, host_effects(), action.lost.ended);
  queues_.dead_letters().on_peer_reset(node);
  resender_.on_peer_lost(node, now_.instant_ms);
  sessions_.notify(action.lost);
  // Publishers that waited for that node may continue.
  flow_.check_paused_publishers();
}

void Shard::execute(const ResolvePeer& action) {
  if (action.found.ended) queues_.on_node_ended(action.found.node, now_, host_effects());
  queues_.on_peer_found(action.found.node);
  resender_.review_held(now_.instant_ms);
  sessions_.notify(broker::NodeResolved{action.found});
  flow_.check_paused_publishers();
}

void Shard::execute(const EndWaits&) {
  resender_.review_held(now_.instant_ms);
  sessions_.notify(broker::WaitsEnded{});
  flow_.check_paused_publishers();
}

void Shard::fail_forwarded(NodeId owner) {
  sessions_.notify(broker::ForwardedPublishesLost{owner});
  queues_.dead_letters().on_forwarded_lost(owner);
}

// From now on sessions use the new owners of their queues.
void Shard::execute(const ChangeOwners& action) {
  const std::vector<broker::OwnerChanged>& moves = action.changes;
  DeadLetterService& dead_letters = queues_.dead_letters();
  if (action.missed) dead_letters.on_owner_changes(moves, true);
  // Sessions know only to which node a publish went. So they learn of no move that cannot affect their publishes, or
  // they would reject those that wait for other queues of that node.
  std::vector<broker::OwnerChanged> forwarded;
  std::vector<broker::OwnerChanged> uncertain;
  for (const broker::OwnerChanged& move : moves) {
    const bool has_publishes = resender_.has_unnumbered(move.queue, now_.instant_ms);
    const bool is_failover = move.from != move.to && !catalog().node_reachable(move.from);
    if (has_publishes) forwarded.push_back(move);
    if (has_publishes && (action.missed || is_failover)) uncertain.push_back(move);
    if (const auto route = order_barriers_.start(move, catalog(), shard_sender_, has_publishes, now_.instant_ms))
      send_probe({catalog().queue(move.queue)->ref, *route});
  }
  if (!uncertain.empty()) sessions_.notify(broker::MovesMissed{uncertain});
  release_barriers();
  dead_letters.on_owner_changes(moves, false);
  for (const broker::OwnerChanged& move : moves)
    if (!order_barriers_.awaits_publishes(move.queue)) resender_.on_owner_changed(move.queue, now_.instant_ms);
  sessions_.follow_owners(moves, forwarded);
  flow_.check_paused_publishers();
}

void Shard::execute(const CompareGenerations& action) {
  if (is_discarded(action.former.generations.ids, catalog())) resender_.on_generation_discarded();
  flow_.check_paused_publishers();
  reconciler_.execute(action, now_, host_effects());
}

void Shard::execute(const ReviewMissingQueue& action) {
  resender_.reject(action.queue.queue.id);
  resender_.on_deleted(action.queue.queue.id);
  flow_.check_paused_publishers();
  reconciler_.execute(action, now_, host_effects());
}

}  // namespace warren::shard
