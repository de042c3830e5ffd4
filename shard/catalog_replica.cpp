#include "shard/catalog_replica.hpp"

#include <algorithm>
#include <concepts>
#include <iterator>
#include <set>
#include <utility>

#include "base/check.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "cluster/controller/cluster_shape.hpp"
#include "shard/divergent/divergent_queue.hpp"
#include "shard/sessions/close_reasons.hpp"

namespace warren::shard {
namespace {

bool has_stored_catalog(const ShardSettings& settings) {
  return settings.catalog_image != nullptr && !settings.catalog_image->empty();
}

bool has_hand_over(const broker::Catalog& catalog, QueueId first) {
  const broker::QueueDefinition* queue = catalog.queue(first);
  return queue != nullptr && !queue->partitioning->slots->sources().empty();
}

// The partitioned queues whose partitions must learn of these changes. A hand-over waits for all nodes that may run,
// and a new owner or process of its source begins it again.
std::set<QueueId> affected_partitioned_queues(const broker::Catalog& catalog, const broker::CatalogChanges& applied) {
  std::set<QueueId> queues;
  if (catalog.partitioned_queues().empty()) return queues;
  bool has_node_changed = false;
  for (const broker::Change& change : applied.changes) {
    has_node_changed |=
        std::holds_alternative<broker::NodeWentUp>(change) || std::holds_alternative<broker::NodeWentDown>(change) ||
        std::holds_alternative<broker::NodeEnded>(change) || std::holds_alternative<broker::NodeRemoved>(change);
    if (const auto* changed = std::get_if<broker::PartitionsChanged>(&change)) queues.insert(changed->queue);
    const auto* moved = std::get_if<broker::OwnerChanged>(&change);
    const broker::QueueDefinition* queue = moved == nullptr ? nullptr : catalog.queue(moved->queue);
    if (queue != nullptr && has_hand_over(catalog, queue->partitioning->first))
      queues.insert(queue->partitioning->first);
  }
  if (has_node_changed)
    for (const QueueId first : catalog.partitioned_queues())
      if (has_hand_over(catalog, first)) queues.insert(first);
  return queues;
}

// Requires: the reaction to the change is Reaction::policies.
VhostId vhost_of_policy(const broker::ChangeVariant& change) {
  const auto* set = std::get_if<broker::PolicySet>(&change);
  return set != nullptr ? set->vhost : std::get<broker::PolicyCleared>(change).vhost;
}

}  // namespace

bool CatalogReplica::is_registered() const {
  const broker::NodeDefinition* self = catalog_.node(self_);
  return self != nullptr && self->running && self->incarnation == incarnation_;
}

bool CatalogReplica::is_rejoining() const {
  const broker::NodeDefinition* self = catalog_.node(self_);
  return self != nullptr && self->may_return && self->incarnation == incarnation_ && !self->draining &&
         !refuses_clients_;
}

bool CatalogReplica::has_ended(NodeId id) const {
  const broker::NodeDefinition* node = catalog_.node(id);
  return node == nullptr || (!node->running && !node->may_return);
}

CatalogActions CatalogReplica::refuse_clients(bool on) {
  if (std::exchange(refuses_clients_, on) == on || !on) return {};
  return {TransferQueues{}, CloseSessions{kShutdownReason}};
}

broker::RestoreReport CatalogReplica::restore(const ShardSettings& settings) {
  return has_stored_catalog(settings) ? settings.catalog_image->restore(catalog_) : broker::RestoreReport{};
}

void CatalogReplica::bootstrap(const ShardSettings& settings,
                               const std::function<void(const broker::CatalogChanges&)>& on_applied) {
  const cluster::NodeIdentity& identity = settings.identity;
  if (!identity.bootstraps) return;
  const auto apply = [&](const broker::Command& command) {
    const Result<broker::CatalogChanges, broker::ClientError> applied = catalog_.apply(command);
    WARREN_CHECK(applied.ok(), "the first definitions of a cluster are valid");
    on_applied(*applied);
  };
  if (!has_stored_catalog(settings))
    for (const broker::Command& command : settings.initial_commands) apply(command);
  if (catalog_.node_count() == 0)
    apply(broker::AddNode{.name = identity.name,
                          .kind = identity.kind,
                          .host = identity.host,
                          .cluster_port = identity.cluster_port,
                          .feature_level = identity.feature_level});
}

// ---- the removal of this node ----

Result<broker::CatalogChanges, broker::ClientError> CatalogReplica::apply_to_catalog(const broker::Command& command,
                                                                                     CatalogActions& actions) {
  const auto* removal = std::get_if<broker::RemoveNode>(&command);
  if (removal == nullptr || removal->node != self_ || !queues_run_ || kept_) return catalog_.apply(command);
  KeepQueues own = own_queues();
  std::vector<QueueOwnership> all = ownership_of(catalog_);
  Result<broker::CatalogChanges, broker::ClientError> applied = catalog_.apply(command);
  if (applied && !applied->changes.empty()) {
    kept_ = std::move(all);
    actions.push_back(std::move(own));
  }
  return applied;
}

KeepQueues CatalogReplica::own_queues() const {
  KeepQueues own;
  catalog_.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog_.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (queue.owner == self_) own.queues.push_back(queue);
    });
  });
  return own;
}

void CatalogReplica::guard_kept_queues(CatalogActions& actions) {
  if (!kept_) return;
  if (!is_registered()) {
    std::erase_if(actions, [](const CatalogAction& action) {
      return std::holds_alternative<ReconcileQueue>(action) || std::holds_alternative<ReconcileQueues>(action) ||
             std::holds_alternative<DropQueue>(action) || std::holds_alternative<ReviewMissingQueue>(action);
    });
    return;
  }
  // These come first, because another generation may have given the id of a kept queue to another one.
  CatalogActions missing;
  for (const QueueOwnership& queue : *kept_)
    if (same_queue(queue, catalog_) == nullptr) missing.push_back(ReviewMissingQueue{queue});
  kept_.reset();
  const auto first = std::ranges::find_if(
      actions, [](const CatalogAction& action) { return !std::holds_alternative<CompareGenerations>(action); });
  actions.insert(first, missing.begin(), missing.end());
  actions.push_back(ReconcileQueues{});
}

// ---- the changes of a command ----

AppliedCommand CatalogReplica::apply(const broker::Command& command) {
  CatalogActions actions;
  Result<broker::CatalogChanges, broker::ClientError> changes = apply_to_catalog(command, actions);
  if (changes && !changes->changes.empty()) {
    if (CloseSubscribers lost = lost_queues(command, *changes); !lost.queues.empty())
      actions.push_back(std::move(lost));
    react(*changes, false, actions);
  }
  return {std::move(changes), std::move(actions)};
}

CloseSubscribers CatalogReplica::lost_queues(const broker::Command& command,
                                             const broker::CatalogChanges& applied) const {
  CloseSubscribers lost;
  const auto* down = std::get_if<broker::NodeDown>(&command);
  const bool ends_self = down != nullptr && down->node == self_ && down->incarnation == incarnation_;
  // A queue's owner, on any node, finds it unused when it gives up on the consumers of a cut-off node.
  const auto* deletion = std::get_if<broker::DeleteOwnedQueue>(&command);
  const bool is_unused = deletion != nullptr && deletion->cause != broker::DeletionCause::request;
  if (!ends_self && (!is_unused || !queues_run_ || is_registered())) return lost;
  for (const broker::Change& change : applied.changes)
    if (const auto* deleted = std::get_if<broker::QueueDeleted>(&change))
      lost.add(deleted->queue.ref.id, deleted->queue.exclusive_owner);
  return lost;
}

AppliedCommand CatalogReplica::start_generation(const broker::Catalog::NewGeneration& generation) {
  CatalogActions actions;
  broker::CatalogChanges changes = catalog_.start_generation(generation);
  react(changes, true, actions);
  return {std::move(changes), std::move(actions)};
}

namespace {

template <class Change, class... Kinds>
constexpr bool kIsOneOf = (std::same_as<Change, Kinds> || ...);

// A node that gets a snapshot sees no changes. So each kind must say here what covers it then, or this does not
// compile.
enum class Reaction : std::uint8_t {
  none,      // its readers look at the catalog's present state
  queues,    // after a snapshot, all queues are reconciled and their owners compared
  sessions,  // after a snapshot, all sessions are reviewed
  policies,  // after a snapshot, all queues get their policies
  nodes,     // after a snapshot, compare_nodes() derives the same changes
};

template <class Change>
constexpr Reaction reaction_to() {
  using namespace broker;
  if constexpr (kIsOneOf<Change, QueueCreated, QueueDeleted, OwnerChanged, MirrorsChanged, PartitionsChanged,
                         QueueUpdated>) {
    return Reaction::queues;
  } else if constexpr (kIsOneOf<Change, VhostDeleted, UserDeleted, PermissionSet, PermissionCleared>) {
    return Reaction::sessions;
  } else if constexpr (kIsOneOf<Change, PolicySet, PolicyCleared>) {
    return Reaction::policies;
  } else if constexpr (kIsOneOf<Change, NodeWentUp, NodeWentDown, NodeEnded, NodeRemoved, NodeDraining,
                                NodeHealthChanged>) {
    return Reaction::nodes;
  } else {
    static_assert(
        kIsOneOf<Change, ExchangeCreated, ExchangeDeleted, BindingCreated, BindingDeleted, VhostCreated, UserChanged,
                 NodeAdded, ClusterNameChanged, TopicPermissionSet, TopicPermissionCleared, VhostLimitsChanged,
                 VhostMetadataChanged, UserLimitsChanged, ParameterSet, ParameterCleared, ReassignmentChanged,
                 NodeLeaving, NodeDecommissioning, RebalanceChanged, ConditionalDeletionRecorded>);
    return Reaction::none;
  }
}

ReviewSessions review_after(const broker::Change& change) {
  if (const auto* set = std::get_if<broker::PermissionSet>(&change)) return {set->user};
  if (const auto* cleared = std::get_if<broker::PermissionCleared>(&change)) return {cleared->user};
  return {};
}

}  // namespace

void CatalogReplica::react_to_queue(const broker::Change& change, ChangeOwners& moves, CatalogActions& actions) const {
  const auto reconcile = [&](QueueId queue) {
    if (queues_run_) actions.push_back(ReconcileQueue{queue});
  };
  if (const auto* created = std::get_if<broker::QueueCreated>(&change)) {
    reconcile(created->queue);
  } else if (const auto* deleted = std::get_if<broker::QueueDeleted>(&change)) {
    actions.push_back(DropQueue{deleted->queue.ref.id});
  } else if (const auto* moved = std::get_if<broker::OwnerChanged>(&change)) {
    if (moved->is_unsynced && moved->to == self_) actions.push_back(ReportUnsyncedPromotion{moved->queue});
    reconcile(moved->queue);
    moves.changes.push_back(*moved);
  } else if (const auto* mirrors = std::get_if<broker::MirrorsChanged>(&change)) {
    reconcile(mirrors->queue);
  } else if (const auto* updated = std::get_if<broker::QueueUpdated>(&change)) {
    reconcile(updated->queue);
  }
}

void CatalogReplica::react(const broker::CatalogChanges& applied, bool is_forced, CatalogActions& actions) {
  const auto reconcile = [&](QueueId queue) {
    if (queues_run_) actions.push_back(ReconcileQueue{queue});
  };
  ApplyPolicies policies;
  ChangeOwners moves;
  for (const broker::Change& change : applied.changes) {
    const broker::ChangeVariant& any = change;
    switch (std::visit([]<class Kind>(const Kind&) { return reaction_to<Kind>(); }, any)) {
      case Reaction::none: break;
      case Reaction::queues: react_to_queue(change, moves, actions); break;
      case Reaction::sessions: actions.push_back(review_after(change)); break;
      case Reaction::policies: policies.vhosts.push_back(vhost_of_policy(change)); break;
      case Reaction::nodes:
        if (const auto* down = std::get_if<broker::NodeWentDown>(&change))
          react_to_loss(down->node, is_forced, actions);
        else
          react_to_node(change, actions);
        break;
    }
  }
  if (!moves.changes.empty()) actions.push_back(std::move(moves));
  if (!policies.vhosts.empty()) actions.push_back(std::move(policies));
  const std::set<QueueId> partitioned = affected_partitioned_queues(catalog_, applied);
  for (const QueueId first : partitioned)
    if (const broker::QueueDefinition* queue = catalog_.queue(first))
      std::ranges::for_each(queue->partitioning->partitions, reconcile);
  if (!partitioned.empty()) actions.push_back(UpdatePartitions{{partitioned.begin(), partitioned.end()}});
  guard_kept_queues(actions);
}

// A node that a forced recovery leaves behind may continue in another generation, so its batches must not arrive later.
void CatalogReplica::react_to_loss(NodeId node, bool is_forced, CatalogActions& actions) const {
  if (node == self_) return;
  if (is_forced || has_ended(node))
    actions.push_back(DropPeer{{node, has_ended(node)}, true});
  else
    actions.push_back(AwaitPeer{node});
}

void CatalogReplica::react_to_node(const broker::Change& change, CatalogActions& actions) {
  if (const auto* up = std::get_if<broker::NodeWentUp>(&change)) {
    if (up->node != self_) {
      // It is the former process that has failed, and the actions must see the new process as available.
      broker::PeerStates peers = catalog_.peers();
      for (broker::PeerState& peer : peers)
        if (up->restarted && peer.node == up->node && !peer.may_be_awaited())
          peer.observed = broker::PeerState::Observed::unresponsive;
      catalog_.set_peers(std::move(peers));
      // A restart does not drop the peer's state here: this entry may be applied late, when batches from the new
      // process have arrived. PeerReset comes at the right time.
      if (up->restarted) actions.push_back(RestartPeer{up->node});
      actions.push_back(ResolvePeer{{up->node, up->restarted}});
      return;
    }
    lists_former_process_ &= !is_registered();
    // If a former process of this node went up, this is an old entry, and the catalog does not have all queues yet.
    if (queues_run_) {
      // This node was marked down. Queues that were kept meanwhile become owners or mirrors again, or are dropped.
      actions.push_back(ReconcileQueues{.hosted = true});
      if (is_registered()) actions.push_back(DeleteAbandonedQueues{});
    } else if (is_registered()) {
      queues_run_ = true;
      actions.push_back(StartQueues{});
    }
    actions.push_back(CheckDiscardedGeneration{});
  } else if (const auto* ended = std::get_if<broker::NodeEnded>(&change)) {
    if (ended->node == self_) return;
    const bool is_dropped = std::ranges::any_of(actions, [&](const CatalogAction& action) {
      const auto* drop = std::get_if<DropPeer>(&action);
      return drop != nullptr && drop->lost.node == ended->node;
    });
    if (!is_dropped && catalog_.peer(ended->node).may_be_awaited()) actions.push_back(DropPeer{{ended->node}, true});
    actions.push_back(ResolvePeer{{ended->node, true}});
  } else if (const auto* removed = std::get_if<broker::NodeRemoved>(&change)) {
    if (removed->node.id != self_) return actions.push_back(DropPeer{{removed->node.id}});
    actions.push_back(ReviewSessions{});
  } else if (const auto* health = std::get_if<broker::NodeHealthChanged>(&change)) {
    // The queues here look for a better owner. Some may have waited for this node as their next one.
    const bool has_recovered = catalog_.node(health->node)->health == broker::NodeHealth::healthy;
    if ((health->node == self_ || has_recovered) && queues_run_) actions.push_back(ReconcileQueues{.hosted = true});
  } else if (const auto* draining = std::get_if<broker::NodeDraining>(&change)) {
    if (!catalog_.node(draining->node)->draining && queues_run_) actions.push_back(ReconcileQueues{.hosted = true});
    if (draining->node != self_ || is_serving()) return;
    actions.push_back(ReviewSessions{});
    actions.push_back(TransferQueues{});
  }
}

CatalogActions CatalogReplica::set_peers(const broker::PeerStates& peers) {
  if (peers == catalog_.peers()) return {};
  const broker::PeerStates before = catalog_.peers();
  catalog_.set_peers(peers);
  CatalogActions actions;
  bool ends_waits = false;
  for (const broker::PeerState& now : peers) {
    const broker::PeerState was = state_of(before, now.node);
    if (now.is_missing() && !was.is_missing()) actions.push_back(AwaitPeer{now.node});
    if (!now.may_be_awaited() && was.may_be_awaited()) actions.push_back(DropPeer{{now.node, false}, true});
    if (now.seems_gone && !was.seems_gone) actions.push_back(ResolvePeer{{now.node, false}});
    ends_waits |= now.is_overdue && !was.is_overdue;
  }
  for (const broker::PeerState& was : before) {
    const broker::PeerState now = catalog_.peer(was.node);
    const bool is_resolved = (was.is_missing() && !now.is_missing()) ||
                             (!was.may_be_awaited() && now.may_be_awaited()) || (was.is_ending && !now.is_ending);
    if (is_resolved) actions.push_back(ResolvePeer{{was.node, has_ended(was.node)}});
    ends_waits |= was.is_overdue && !now.is_overdue;
  }
  if (ends_waits) actions.push_back(EndWaits{});
  return actions;
}

// The definitions are proven current several times a second, so the sessions are visited only if one may be waiting.
CatalogActions CatalogReplica::set_cluster_state(const broker::ClusterState& cluster_state, Instant now) {
  const broker::ClusterState before = catalog_.cluster_state();
  catalog_.set_cluster_state(cluster_state);
  const auto ends_wait = [&](broker::Activity activity) {
    return before.must_await(activity, now) && !cluster_state.must_await(activity, now);
  };
  const bool has_lost_majority = cluster_state.is_majority_lost && !before.is_majority_lost;
  const bool has_left_minority =
      before.reported == broker::ClusterMode::minority && cluster_state.reported != before.reported;
  if (ends_wait(broker::Activity::route) || ends_wait(broker::Activity::drop) || has_lost_majority || has_left_minority)
    return {EndWaits{}};
  return {};
}

// ---- snapshots ----

bool CatalogReplica::start_before(const broker::CatalogImage& next) {
  // A catalog that has removed this node lacks the queues whose messages recovery has kept.
  if (queues_run_ || catalog_.node(self_) == nullptr) return false;
  broker::Catalog next_catalog;
  (void)next.restore(next_catalog);
  queues_run_ = next_catalog.counters().generations.ids != catalog_.counters().generations.ids;
  return queues_run_;
}

CatalogReplica::Former CatalogReplica::describe() const {
  Former former{
      ownership_of(catalog_), {}, catalog_.counters().generations.ids, cluster::find_partner(catalog_, self_), {}};
  catalog_.for_each_node([&](const broker::NodeDefinition& node) { former.nodes.push_back(node); });
  for (const QueueOwnership& owned : former.queues) {
    const broker::QueueDefinition& queue = *catalog_.queue(owned.queue.id);
    if (queue.owner == self_ && queue.exclusive()) former.exclusive_owners.emplace(queue.ref.id, queue.exclusive_owner);
  }
  return former;
}

CloseSubscribers CatalogReplica::lost_queues(const Former& former) const {
  CloseSubscribers lost;
  if (!has_ended(self_) && !was_marked_down(former)) return lost;
  // A snapshot does not show why a queue was deleted.
  for (const QueueOwnership& owned : former.queues) {
    if (catalog_.queue(owned.queue.id) != nullptr) continue;
    const auto exclusive = former.exclusive_owners.find(owned.queue.id);
    lost.add(owned.queue.id, exclusive == former.exclusive_owners.end() ? SessionRef() : exclusive->second);
  }
  return lost;
}

CatalogActions CatalogReplica::replace(const broker::CatalogImage& image) {
  CatalogActions actions;
  const Former former = describe();
  CompareGenerations replaced{catalog_.counters(), catalog_.last_epoch()};
  const bool may_be_removed = queues_run_ && !kept_ && catalog_.node(self_) != nullptr;
  KeepQueues own = may_be_removed ? own_queues() : KeepQueues{};
  catalog_.reset();
  for (std::string& warning : image.restore(catalog_).warnings)
    actions.push_back(WriteLog{{std::move(warning), LogLevel::warning}});
  const bool has_lost_changes = find_discarded_changes(replaced.former, catalog_.counters().generations).has_value();
  actions.push_back(std::move(replaced));
  // Clients that reconnect declare their queues and bindings again. Those that stayed would publish into nothing.
  if (has_lost_changes) actions.push_back(CloseSessions{kSplitLostReason});
  const broker::NodeDefinition* self = catalog_.node(self_);
  if (may_be_removed && self == nullptr) {
    kept_ = former.queues;
    actions.push_back(std::move(own));
  }
  lists_former_process_ = self == nullptr || self->incarnation != incarnation_;
  // The queues rest until the cluster has committed that this process is up. Another partition may delay that for any
  // time, and clients that stayed would get no replies.
  if (lists_former_process_ && queues_run_ && self != nullptr) actions.push_back(CloseSessions{kShutdownReason});
  actions.push_back(ReviewSessions{});
  if (CloseSubscribers lost = lost_queues(former); !lost.queues.empty()) actions.push_back(std::move(lost));
  for (const QueueOwnership& queue : former.queues)
    if (same_queue(queue, catalog_) == nullptr) actions.push_back(ReviewMissingQueue{queue});
  // A process that has not been up yet has nothing to lose, and messages that arrive now are meant for it.
  if (queues_run_) compare_nodes(former, actions);
  if (std::vector<broker::OwnerChanged> moves = owner_changes(former.queues, catalog_); !moves.empty())
    actions.push_back(ChangeOwners{std::move(moves), true});
  if (queues_run_) {
    actions.push_back(ReconcileQueues{});
    actions.push_back(ApplyPolicies{.to_all = true});
    if (was_marked_down(former)) actions.push_back(ReconcileQueues{.hosted = true});
    if (has_begun_draining(former)) actions.push_back(TransferQueues{});
    if (is_registered()) actions.push_back(DeleteAbandonedQueues{});
  } else if (is_registered()) {
    queues_run_ = true;
    actions.push_back(StartQueues{});
  }
  if (const std::set<QueueId>& partitioned = catalog_.partitioned_queues(); !partitioned.empty())
    actions.push_back(UpdatePartitions{{partitioned.begin(), partitioned.end()}});
  guard_kept_queues(actions);
  return actions;
}

// Nodes went down or ended while the catalog was behind: does the same as the commands that this shard has not seen.
void CatalogReplica::compare_nodes(const Former& former, CatalogActions& actions) const {
  // Revisions of two generations cannot be compared, so a batch that waits for one might wait for ever. Two nodes
  // need no reset, which could arrive after this one is listed as running: each has marked the other down before it
  // committed anything alone, so their batches name only revisions that both generations have. That is not so if the
  // partner had rejoined the discarded generation, and then continued alone before it received the log.
  const bool is_pair = former.partner && former.partner == cluster::find_partner(catalog_, self_);
  const bool is_forced = former.generations != catalog_.counters().generations.ids;
  const bool has_lost =
      !former.generations.empty() && !catalog_.counters().generations.contains(former.generations.back());
  for (const broker::NodeDefinition& was : former.nodes) {
    if (was.id == self_) continue;
    const broker::NodeDefinition* now = catalog_.node(was.id);
    const bool ended = has_ended(was.id) || now->incarnation != was.incarnation;
    const bool is_down = now == nullptr || !now->running;
    const bool was_in_use = was.running || (was.may_return && catalog_.peer(was.id).may_be_awaited());
    if (was_in_use && is_down && (ended || is_forced)) {
      actions.push_back(DropPeer{{was.id, ended}, true});
    } else {
      if (is_pair ? has_lost && was.running : is_forced)
        actions.push_back(DropPeer{{was.id, false}, true});
      else if (!ended && now->down_count != was.down_count)
        actions.push_back(AwaitPeer{was.id});
      if (now != nullptr && was.incarnation != 0 && was.incarnation != now->incarnation)
        actions.push_back(RestartPeer{was.id});
    }
    actions.push_back(ResolvePeer{{was.id, ended}});
  }
}

// Whether the other nodes had marked this process as down, and know by now that it is not.
bool CatalogReplica::was_marked_down(const Former& former) const {
  const auto self = std::ranges::find(former.nodes, self_, &broker::NodeDefinition::id);
  if (self == former.nodes.end() || self->incarnation != incarnation_ || !is_registered()) return false;
  return !self->running || self->down_count != catalog_.node(self_)->down_count;
}

bool CatalogReplica::has_begun_draining(const Former& former) const {
  const auto self = std::ranges::find(former.nodes, self_, &broker::NodeDefinition::id);
  return self != former.nodes.end() && !self->draining && is_registered() && catalog_.node(self_)->draining;
}

std::shared_ptr<const broker::CatalogImage> CatalogReplica::image() const {
  auto image = std::make_shared<broker::CatalogImage>();
  WARREN_CHECK(image->read_snapshot(broker::catalog_snapshot(catalog_)), "a catalog can read its own snapshot");
  return image;
}

}  // namespace warren::shard
