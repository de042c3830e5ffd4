#include "cluster/controller/controller.hpp"

#include <algorithm>

#include "cluster/controller/proposals/command_kind.hpp"

namespace warren::cluster {
Controller::Controller(const NodeIdentity& identity, const ControllerSettings& settings, const broker::Catalog& catalog,
                       StoredRaftState stored, const raft::SnapshotBytes& snapshot, std::uint64_t seed, Instant now)
    : parts_(identity, settings, catalog, std::move(stored), snapshot, seed, now), dispatcher_(parts_, now) {}

Instant Controller::deadline() const {
  const bool has_peers = parts_.has_peers();
  const bool is_quiet =
      is_only_member() && !has_peers && status().role == raft::Role::leader && parts_.proposals.pending().size() == 0;
  // A process whose last peer was removed while it started may still have to announce itself.
  const broker::NodeDefinition* self = parts_.catalog.node(parts_.identity.self);
  const bool may_announce = self != nullptr && self->incarnation != parts_.identity.incarnation && serves();
  const bool is_unhealthy = self != nullptr && self->running && self->health != broker::NodeHealth::healthy;
  if (is_quiet && !may_announce && !is_unhealthy && !parts_.catalog.rebalance().is_running()) return kNever;
  return std::min(
      {parts_.raft_driver.deadline(), has_peers ? parts_.liveness.deadline() : kNever, dispatcher_.next_update_at()});
}

broker::ClusterState Controller::cluster_state(Instant now) const {
  const ClusterView cluster = view();
  const broker::ClusterMode cluster_mode = cluster.cluster_mode();
  return {.reported = cluster_mode,
          .has_disc_node = cluster.is_disc_alive,
          .is_stalled = may_be_replaced(now),
          .current_until = parts_.freshness.current_until(),
          .is_stale_for_long = parts_.freshness.is_stale_for_long(),
          .is_majority_lost = cluster_mode == broker::ClusterMode::minority && !cluster.may_regain_quorum() &&
                              !cluster.outages.is_loss_recent(now),
          .will_continue_alone = cluster_mode == broker::ClusterMode::minority && continues_alone(cluster.outlook()),
          .keeps_queues_until =
              std::max(parts_.liveness.declarations_impossible_until(), parts_.recovery.clients_return_until()),
          .has_rejoining_peer = parts_.recovery.has_rejoining_peer()};
}

broker::ClusterMode Controller::cluster_mode() const {
  const broker::ClusterMode cluster_mode = view().cluster_mode();
  return parts_.freshness.is_stale() && cluster_mode != broker::ClusterMode::minority ? broker::ClusterMode::unsure
                                                                                      : cluster_mode;
}

// ---- requests ----

void Controller::propose(broker::CatalogProposal proposal, Instant now) {
  if (auto admitted = parts_.announcements.admit(std::move(proposal), view()))
    dispatcher_.step(parts_.proposals, *std::move(admitted), now);
}

bool Controller::may_skip_log(const broker::Command& command) const {
  const bool is_idle =
      parts_.proposals.pending().size() == 0 && status().applied == status().last.index && !has_effects();
  return is_alone() && is_idle && status().role == raft::Role::leader && parts_.liveness.is_disc_alive() &&
         is_transient(command, parts_.catalog) && !check_limits(parts_.definition_limits, command, parts_.catalog);
}

void Controller::on_admin_request(AdminRequestId number, std::string user, broker::Command command, Instant now,
                                  bool is_by_user) {
  dispatcher_.step(parts_.proposals, AdminRequest{number, std::move(user), std::move(command), is_by_user}, now);
}

void Controller::set_serving(bool on, Instant now) { dispatcher_.step(parts_.announcements, ServeClients{on}, now); }

void Controller::shut_down(Instant now) {
  dispatcher_.step(parts_.liveness, ProcessStops{}, now);
  dispatcher_.step(parts_.announcements, ProcessStops{}, now);
}

void Controller::on_stall(Instant now) {
  if (view().has_peers) parts_.proposals.on_isolated(now);
  dispatcher_.step(parts_.announcements, ProcessStalled{}, now);
}

// ---- nodes ----

void Controller::on_nodes_changed(Instant now) {
  dispatcher_.step(parts_.membership, NodesChanged{}, now);
  dispatcher_.step(parts_.liveness, NodesChanged{}, now);
  dispatcher_.step(parts_.freshness, NodesChanged{}, now);
  dispatcher_.step(parts_.proposals, NodesChanged{}, now);
  dispatcher_.step(parts_.announcements, AnnounceAgain{}, now);
  for (broker::CatalogProposal& proposal : parts_.announcements.take_admitted(view()))
    propose(std::move(proposal), now);
}

void Controller::on_node_up(NodeId from, Instant now) {
  if (detector().is_unreachable(from)) dispatcher_.step(parts_.liveness, DetectorInput(MessageReceived{from}), now);
}

void Controller::on_node_removed(const broker::NodeDefinition& node) {
  was_decommissioned_ |= node.id == parts_.identity.self && node.decommissioning;
  parts_.membership.on_node_removed(node);
}

bool Controller::is_decommissioning() const {
  const broker::NodeDefinition* self = parts_.catalog.node(parts_.identity.self);
  return self == nullptr ? was_decommissioned_ : self->decommissioning;
}

void Controller::on_members(std::vector<NodeInfo> members, Instant now) {
  dispatcher_.step(parts_.membership, Received<NodeList>{{}, {std::move(members)}}, now);
}

void Controller::on_port_refused(NodeId node, std::uint64_t incarnation, Instant now) {
  dispatcher_.step(parts_.liveness, ProcessRefuses{node, incarnation}, now);
}

void Controller::on_process_connected(NodeId node, std::uint64_t incarnation, Instant now) {
  dispatcher_.step(parts_.liveness, ProcessConnected{node, incarnation}, now);
}

// ---- the log ----

void Controller::on_persisted(std::uint64_t sequence, Instant now) {
  if (sequence == 0)
    parts_.recovery.on_durable();
  else
    dispatcher_.step_raft(raft::Persisted{sequence}, now);
}

bool Controller::begin_apply(const CommittedCommand& item, Instant now) {
  if (parts_.proposals.begin_apply(item.command)) return true;
  dispatcher_.step(parts_.proposals, CommandApplied{item}, now);
  return false;
}

void Controller::on_noop(const CommittedNoop& item) {
  if (!item.configuration) return;
  parts_.raft_driver.set_applied_configuration(*item.configuration);
  parts_.membership.on_configuration_applied(*item.configuration);
}

void Controller::on_applied(const CommittedCommand& item, bool changed, std::optional<broker::ClientError> error,
                            Instant now) {
  dispatcher_.step(parts_.proposals, CommandApplied{item, changed, std::move(error)}, now);
}

void Controller::on_batch_applied(raft::Index index, Instant now) { dispatcher_.on_batch_applied(index, now); }

void Controller::on_snapshot_installed(const raft::Snapshot& snapshot, ControllerSnapshot content, Instant now) {
  parts_.raft_driver.set_applied_configuration(snapshot.configuration);
  parts_.membership.restore(std::move(content.removed_nodes));
  dispatcher_.step(parts_.proposals, SnapshotApplied{std::move(content.applied_proposals)}, now);
  on_nodes_changed(now);
}

void Controller::on_snapshot_taken(raft::Index index, raft::SnapshotBytes snapshot, Instant now) {
  dispatcher_.step_raft(raft::SnapshotTaken{index, std::move(snapshot)}, now);
}

// ---- forced recovery ----

void Controller::force_recovery(Instant now) {
  dispatcher_.step(parts_.recovery, BeginRecovery{.is_by_operator = true}, now);
}

}  // namespace warren::cluster
