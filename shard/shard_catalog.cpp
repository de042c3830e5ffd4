// Applies what the controller has committed to the catalog, and gives the resulting actions to the components.
#include <utility>
#include <variant>

#include "base/mutants.hpp"
#include "shard/events/mirror_events.hpp"
#include "shard/shard.hpp"

namespace warren::shard {
namespace {

// Applying an entry, and each change that it makes, in units of WorkBudget.
constexpr std::uint64_t kEntryUnits = 300;
constexpr std::uint64_t kChangeUnits = 300;

std::vector<NodeId> running_but_unreachable(const broker::Catalog& catalog, const cluster::FailureDetector& detector) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.running && detector.is_unreachable(node.id)) nodes.push_back(node.id);
  });
  return nodes;
}

bool is_discarded(const std::vector<std::uint64_t>& generations, const broker::Catalog& next) {
  return !generations.empty() && !next.counters().generations.contains(generations.back());
}

}  // namespace

// ---- effects of the controller ----

bool Shard::apply_controller_effects() {
  if (!controller_ || !controller_->controller().has_effects() || must_halt()) return false;
  cluster::Controller& controller = controller_->controller();
  cluster::ControllerEffects effects = controller_->take_effects(now_.instant_ms);
  if (!effects.committed.empty()) apply_committed(std::move(effects.committed));
  if (must_halt()) return false;
  for (broker::SessionMessage& reply : effects.session_messages)
    controller_->replies().hold(catalog().revision(), std::move(reply));
  for (LogLine& line : effects.log_lines) pending_.log.push_back(std::move(line));
  for (const cluster::NodeEvent& event : effects.node_events) queries_.timeline().add(event, now_);
  for (cluster::NodeEvent& event : effects.node_events) publishers_.add(std::move(event));
  if (controller_->take_nodes_changed()) {
    controller.on_nodes_changed(now_.instant_ms);
    apply_peer_status();
  }
  // A snapshot must contain every committed entry, so it is taken when the controller has no more effects.
  if (controller.has_effects()) return true;
  controller_->take_due_snapshot(now_.instant_ms);
  if (controller.wants_forced_recovery()) {
    const std::uint64_t generation = Rng(rng_.next() ^ settings_.identity.incarnation).next();
    execute(replica_.start_generation(generation, *controller_, now_.instant_ms));
    if (settings_.shards > 1) shard_sender_.broadcast(replica_.image());
    controller.start_generation(controller_->snapshot(), now_.instant_ms);
  }
  controller_->replies().release(pending_.session_messages);
  return true;
}

bool Shard::run_registry() {
  if (!controller_ || !controller_->registry().is_due() || must_halt()) return false;
  const bool may_publish = replica_.queues_run() && !shard_sender_.full();
  controller_->registry().step({now_, serving() && replica_.is_serving() && !is_stopping_, blocking_alarms() != 0,
                                may_publish ? &publishers_.events() : nullptr},
                               controller_->controller());
  return true;
}

// Applies these items, and further ones while the work of a step lasts.
void Shard::apply_committed(std::vector<cluster::CommittedItem> items) {
  WorkBudget work;
  work.refill(settings_.step_units);
  while (!items.empty()) {
    for (cluster::CommittedItem& item : items) {
      std::visit([this](auto& any) { apply(any); }, item);
      if (must_halt()) return;
    }
    work.spend(kEntryUnits);
    if (work.spent()) break;
    items = controller_->controller().take_committed(now_.instant_ms);
  }
  controller_->on_batch_applied(now_.instant_ms);
  if (!must_halt() && !mutant("strand_early_batches")) pending_.held_batches.release(catalog(), accept_batches());
}

void Shard::apply(const cluster::CommittedSnapshot& item) {
  cluster::ControllerSnapshot content;
  auto image = std::make_shared<broker::CatalogImage>();
  registry::Store store;
  if (!controller_->read_snapshot(item.snapshot, content, *image, store)) return;
  controller_->registry().replace(std::move(store));
  std::vector<DivergentQueue> own;
  for (DivergentQueue& queue : controller_->take_divergent(*image))
    if (const auto to = static_cast<ShardIndex>(queue.definition.declared_on % settings_.shards); to == settings_.shard)
      own.push_back(std::move(queue));
    else
      shard_sender_.send(to, std::move(queue));
  pending_.held_batches.set_catalog_number(pending_.held_batches.catalog_number() + 1);
  replace_catalog(*image, std::move(own));
  controller_->on_snapshot_applied(item.snapshot, std::move(content), now_.instant_ms);
  shard_sender_.broadcast(std::shared_ptr<const broker::CatalogImage>(std::move(image)));
}

void Shard::replace_catalog(const broker::CatalogImage& image, std::vector<DivergentQueue> divergent) {
  // All shards must decide alike. One that starts early drops the batches of other nodes when this node is registered,
  // and the senders learn of that only if the controller shard does the same and resets the streams.
  const bool node_may_have_queues = !settings_.queues.empty() || settings_.shards > 1;
  if (node_may_have_queues && replica_.start_before(image)) execute(StartQueues{});
  const bool queues_ran = replica_.queues_run();
  const CatalogActions actions = replica_.replace(image);
  if (queues_ran)
    reconciler_.set_aside(std::move(divergent), now_, host_effects());
  else
    settings_.divergent.insert(settings_.divergent.end(), divergent.begin(), divergent.end());
  if (controller_) controller_->replies().limit(catalog().revision());
  execute(actions);
}

// ---- other nodes ----

void Shard::apply_peer_status() {
  if (!controller_) return;
  const cluster::Controller& controller = controller_->controller();
  shard_sender_.announce_unreachable(running_but_unreachable(catalog(), controller.detector()));
  if (sessions_.totals().set_peers(controller.peer_connections())) share_connections();
  set_unavailable_nodes(controller.unavailable_nodes(now_.instant_ms));
  if (const std::vector<NodeId> failed = controller.failed_disks(); shard_sender_.announce_failed_disks(failed)) {
    flow_.set_failed_disks(failed);
    flow_.update_alarms();
  }
  const std::uint8_t alarms = controller.peer_alarms();
  if (!flow_.alarms().set_peers(alarms)) return;
  shard_sender_.announce_alarms(alarms);
  flow_.update_alarms();
}

void Shard::set_unavailable_nodes(const std::vector<NodeId>& nodes) {
  const CatalogActions actions = replica_.set_unreachable(nodes);
  if (actions.empty()) return;
  execute(actions);
  pending_.held_batches.release(catalog(), accept_batches());
  if (controller_) shard_sender_.announce_unavailable(nodes);
}

// ---- actions ----

void Shard::execute(const CatalogActions& actions) {
  for (const CatalogAction& action : actions) std::visit([this](const auto& any) { execute(any); }, action);
  if (!actions.empty() && flow_.has_failed_disks()) flow_.unblock_for_disks();
}

void Shard::execute(const StartQueues&) {
  if (controller_) controller_->on_catalog_ready();
  reconciler_.start(std::exchange(settings_.bodies, {}), std::exchange(settings_.queues, {}),
                    std::exchange(settings_.divergent, {}), now_, host_effects());
}

void Shard::execute(const DropPeer& action) {
  const NodeId node = action.lost.node;
  if (controller_ && action.reset_stream) shard_sender_.reset_stream(node);
  shard_sender_.reset(node);
  pending_.held_batches.drop(node);
  order_barriers_.on_peer_reset(node);
  release_barriers();
  if (!mutant("keep_unacked_of_down_node")) queues_.on_peer_reset(node, now_, host_effects(), action.lost.ended);
  queues_.dead_letter_publisher().on_peer_reset(node, now_.instant_ms);
  resender_.on_peer_lost(node, now_.instant_ms);
  sessions_.notify(action.lost);
  // Publishers that waited for that node may continue.
  flow_.check_paused_publishers();
}

void Shard::execute(const ResolvePeer& action) {
  if (action.found.ended) queues_.on_node_ended(action.found.node, now_, host_effects());
  queues_.on_peer_found(action.found.node);
  sessions_.notify(broker::NodeResolved{action.found});
}

void Shard::execute(const RestartPeer& action) {
  sessions_.notify(broker::NodeRestarted{action.node});
  queues_.dead_letter_publisher().on_node_restart(action.node, now_.instant_ms);
}

// From now on sessions use the new owners of their queues.
void Shard::execute(const ChangeOwners& action) {
  const std::vector<broker::OwnerChanged>& moves = action.changes;
  DeadLetterPublisher& dead_letters = queues_.dead_letter_publisher();
  if (action.missed) {
    sessions_.notify(broker::MovesMissed{moves});
    dead_letters.on_owner_changes(moves, true, now_.instant_ms);
  }
  for (const broker::OwnerChanged& move : moves)
    if (const auto route = order_barriers_.start(move, catalog(), shard_sender_, now_.instant_ms))
      send_probe({catalog().queue(move.queue)->ref, *route});
  release_barriers();
  dead_letters.on_owner_changes(moves, false, now_.instant_ms);
  for (const broker::OwnerChanged& move : moves) resender_.on_owner_changed(move.queue, now_.instant_ms);
  sessions_.follow_owners(moves);
  flow_.check_paused_publishers();
}

// The former owner republishes what it has accepted under a discarded generation, so that is not sent again.
void Shard::execute(const CompareGenerations& action) {
  if (is_discarded(action.former.generations.ids, catalog())) resender_.reject_all();
  flow_.check_paused_publishers();
  reconciler_.execute(action, now_, host_effects());
}

void Shard::execute(const ReviewMissingQueue& action) {
  resender_.reject(action.queue.queue.id);
  flow_.check_paused_publishers();
  reconciler_.execute(action, now_, host_effects());
}

void Shard::execute(const PublishChanges& action) {
  WorkBudget::spend_from_all(kChangeUnits * action.changes.changes.size());
  if (action.command) shard_sender_.broadcast(*action.command);
  publishers_.history().apply_changes(action.changes);
  // Entries from before the queues run are history, and would read as if it happened now.
  if (replica_.queues_run()) pending_.add_log(change_log_lines(catalog(), action.changes, settings_.identity.self));
  if (serving()) queries_.timeline().add(catalog(), action.changes, now_);
  if (action.user) publishers_.events().emit(action.changes, *action.user, now_);
}

}  // namespace warren::shard
