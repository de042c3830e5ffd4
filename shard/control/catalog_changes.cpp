// The control plane applies commands and snapshots to the catalog of shard 0, and sends them on to the other shards.
#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/codec/command_codec.hpp"
#include "shard/control/control_plane.hpp"
#include "shard/events/internal_publishers.hpp"
#include "shard/events/mirror_events.hpp"
#include "shard/status/shard_queries.hpp"

namespace warren::shard {
namespace {

// Applying an entry, and each change that it makes, in units of WorkBudget.
constexpr std::uint64_t kEntryUnits = 300;
constexpr std::uint64_t kChangeUnits = 300;

constexpr const char* kMarkedDown = "controller: this node was marked down while running; resynchronising its queues";

std::uint64_t down_count_of(const broker::Catalog& catalog, NodeId id) {
  const broker::NodeDefinition* node = catalog.node(id);
  return node == nullptr ? 0 : node->down_count;
}

// Whether the nodes that are connected to this one are a majority of all nodes, and of the members of each queue. They
// will follow the new generation, and their elections find confirmed messages that this node lacks.
bool are_majorities_present(const cluster::ClusterView& view) {
  const auto is_present = [&](NodeId node) {
    return node == view.identity.self || (view.reaches(node) && view.peer_statuses.find(node) != nullptr);
  };
  std::size_t nodes = 0;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) { nodes += is_present(node.id); });
  bool are_present = 2 * nodes > view.catalog.node_count();
  view.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    view.catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (!queue.has_members()) return;
      const auto members = static_cast<std::size_t>(std::ranges::count_if(broker::members_of(queue), is_present));
      are_present &= members >= broker::majority_of(queue);
    });
  });
  return are_present;
}

}  // namespace

// ---- proposals ----

void ControlPlane::propose(broker::CatalogProposal proposal) {
  if (proposal.is_barrier) {
    host_.replies().hold(catalog().revision(), {proposal.from, broker::ProposalReply{proposal.channel, {}, false}});
    host_.replies().release(shard_.pending.session_messages);
  } else if (shard_.replica.is_serving() && host_.controller().may_skip_log(proposal.command)) {
    apply_unlogged(std::move(proposal));
  } else {
    host_.controller().propose(std::move(proposal), now_ms());
  }
}

void ControlPlane::apply_unlogged(broker::CatalogProposal proposal) {
  const AppliedCommand applied = shard_.replica.apply(proposal.command);
  host_.replies().on_applied(kControllerShard, catalog().revision());
  // The controller reports errors, and continues long removals.
  if (!applied.changes || catalog().rest_of(proposal.command))
    host_.controller().propose(proposal, now_ms());
  else if (std::optional<broker::SessionMessage> result = cluster::result_message(proposal, {}, applied.has_changed()))
    host_.replies().hold(catalog().revision(), *std::move(result));
  host_.replies().release(shard_.pending.session_messages);
  if (!applied.has_changed()) return;
  host_.write_unlogged_changes(*applied.changes);
  shard_.follower.follow(applied.actions);
  shard_.sender.broadcast(proposal.command);
  publish(*applied.changes, std::move(proposal.user));
}

// ---- committed items ----

void ControlPlane::apply_committed(std::vector<cluster::CommittedItem> items) {
  WorkBudget work;
  work.refill(shard_.settings.step_units);
  while (!items.empty()) {
    for (cluster::CommittedItem& item : items) {
      std::visit([this](auto& any) { apply(any); }, item);
      if (must_halt()) return;
    }
    work.spend(kEntryUnits);
    if (work.spent()) break;
    items = host_.controller().take_committed(now_ms());
  }
  host_.on_batch_applied(now_ms());
  if (!must_halt()) shard_.follower.release_held_batches();
}

void ControlPlane::apply(cluster::CommittedCommand& item) {
  cluster::Controller& controller = host_.controller();
  cluster::LogCommand& logged = item.command;
  const NodeId self = shard_.settings.identity.self;
  if (!logged.registry_batch.empty()) return host_.apply_registry_batch(item, now_ms());
  broker::Command command;
  if (!broker::decode(logged.command, command)) return host_.halt("the committed command", item.log_id.index);
  host_.advance_applied(item.log_id, logged.transient);
  // A proposal that was sent twice is in the log twice.
  if (!controller.begin_apply(item, now_ms())) return;
  // A forced recovery commits the rest of the log. This node must stay a member, because it is the only one to
  // continue.
  if (const auto* removal = std::get_if<broker::RemoveNode>(&command);
      removal != nullptr && removal->node == self && controller.wants_forced_recovery()) {
    const broker::ClientError error{amqp::ReplyCode::precondition_failed, "the node has performed a forced recovery"};
    return controller.on_applied(item, false, error, now_ms());
  }
  AppliedCommand applied = shard_.replica.apply(command);
  host_.replies().on_applied(kControllerShard, catalog().revision());
  if (!applied.changes) return controller.on_applied(item, false, std::move(applied.changes.error()), now_ms());
  if (!applied.has_changed()) return controller.on_applied(item, false, std::nullopt, now_ms());
  record_committed(*applied.changes);
  const auto user = logged.proposer == self ? std::optional(std::move(logged.user)) : std::nullopt;
  controller.on_applied(item, true, std::nullopt, now_ms());
  shard_.follower.follow(applied.actions);
  shard_.sender.broadcast(command);
  publish(*applied.changes, user);
}

void ControlPlane::apply(const cluster::CommittedSnapshot& item) {
  cluster::ControllerSnapshot content;
  auto image = std::make_shared<broker::CatalogImage>();
  registry::RegistryStore store;
  if (!host_.read_snapshot(item.snapshot, content, *image, store)) return;
  host_.split_report().on_snapshot(*image, store, host_.registry().store(), host_.controller());
  host_.registry().replace(std::move(store));
  std::vector<DivergentQueue> of_this_shard;
  for (DivergentQueue& queue : host_.take_divergent(*image)) {
    const ShardIndex to = shard_.sender.shard_of(queue.definition);
    if (to == kControllerShard)
      of_this_shard.push_back(std::move(queue));
    else
      shard_.sender.send(to, std::move(queue));
  }
  HeldBatches& held = shard_.pending.held_batches;
  held.set_catalog_number(held.catalog_number() + 1);
  const std::uint64_t down_count = down_count_of(catalog(), shard_.settings.identity.self);
  shard_.follower.replace_catalog(*image, std::move(of_this_shard));
  host_.registry().review_clients();
  shard_.publishers.history().drop_deleted();
  if (is_serving() && down_count_of(catalog(), shard_.settings.identity.self) > down_count)
    shard_.pending.warn(kMarkedDown);
  host_.replies().limit(catalog().revision());
  host_.on_snapshot_applied(item.snapshot, std::move(content), now_ms());
  shard_.sender.broadcast(std::shared_ptr<const broker::CatalogImage>(std::move(image)));
}

void ControlPlane::start_generation() {
  cluster::Controller& controller = host_.controller();
  const cluster::NodeIdentity& identity = shard_.settings.identity;
  const bool drops_members = controller.is_recovery_by_operator() && !are_majorities_present(controller.view());
  // The other node of a pair cannot have committed anything without this one.
  const ControllerHost::CommittedCounters shared =
      controller.view().partner() ? ControllerHost::CommittedCounters{catalog().revision(), catalog().counters().queue}
                                  : host_.committed_counters();
  const AppliedCommand applied =
      shard_.replica.start_generation({.founder = identity.self,
                                       .id = Rng(shard_.rng.next() ^ identity.incarnation).next(),
                                       .unreported_epoch = controller.unreported_epochs(),
                                       .excluded_nodes = controller.excluded_nodes(),
                                       .is_by_operator = drops_members,
                                       .makes_disc_node = controller.is_recovery_by_operator(),
                                       .is_from_backup = identity.is_restored && !controller.view().has_registered(),
                                       .doubtful_revisions = catalog().revision().value - shared.revision.value,
                                       .doubtful_queues = catalog().counters().queue.value - shared.queue.value});
  host_.replies().on_applied(kControllerShard, catalog().revision());
  host_.on_generation_started();
  record_committed(*applied.changes);
  shard_.follower.follow(applied.actions);
  publish(*applied.changes, "");
  // No command describes this change, so the other shards get the whole catalog.
  if (shard_.settings.shards > 1) shard_.sender.broadcast(shard_.replica.image());
  controller.start_generation(host_.snapshot(), now_ms());
}

void ControlPlane::record_committed(const broker::CatalogChanges& changes) {
  cluster::Controller& controller = host_.controller();
  const NodeId self = shard_.settings.identity.self;
  host_.write_changes(changes);
  for (const broker::Change& change : changes.changes) {
    const auto* up = std::get_if<broker::NodeWentUp>(&change);
    const auto* down = std::get_if<broker::NodeWentDown>(&change);
    const auto* removed = std::get_if<broker::NodeRemoved>(&change);
    if (up != nullptr || down != nullptr || removed != nullptr || std::holds_alternative<broker::NodeAdded>(change) ||
        std::holds_alternative<broker::NodeDraining>(change) || std::holds_alternative<broker::NodeLeaving>(change))
      host_.on_nodes_changed();
    if (up != nullptr && up->node != self) controller.on_node_up(up->node, now_ms());
    if (removed != nullptr) controller.on_node_removed(removed->node);
    if (std::holds_alternative<broker::PolicySet>(change) || std::holds_alternative<broker::PolicyCleared>(change))
      controller.on_policies_changed(now_ms());
    if (down != nullptr && down->node == self && controller.serves() && !controller.view().is_shutting_down)
      shard_.pending.warn(kMarkedDown);
  }
}

void ControlPlane::publish(const broker::CatalogChanges& changes, const std::optional<std::string>& user) {
  WorkBudget::spend_from_all(kChangeUnits * changes.changes.size());
  shard_.publishers.history().apply_changes(changes);
  // Entries from before the queues run are history, and would read as if it happened now.
  if (shard_.replica.queues_run())
    shard_.pending.add_log(change_log_lines(catalog(), changes, shard_.settings.identity.self));
  if (is_serving()) shard_.queries.timeline().add(catalog(), changes, shard_.now);
  if (user) shard_.publishers.events().emit(changes, *user, shard_.now);
}

}  // namespace warren::shard
