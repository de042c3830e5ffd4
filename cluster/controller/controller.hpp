// One node's part in the Raft group that replicates the catalog, and the interface that the hosting shard uses. The
// controller turns each call into inputs for its components. No I/O: the shard applies committed entries and reports
// back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/controller/components.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/dispatcher.hpp"

namespace warren::cluster {

class Controller {
 public:
  // Requires: `catalog` outlives the controller, and matches the applied state in `stored` or is a founder's initial
  // catalog. `snapshot` is the same state as an encoded ControllerSnapshot.
  Controller(const NodeIdentity& identity, const ControllerSettings& settings, const broker::Catalog& catalog,
             StoredRaftState stored, const raft::SnapshotBytes& snapshot, std::uint64_t seed, Instant now);

  // ---- inputs ----

  void propose(broker::CatalogProposal proposal, Instant now);
  void on_admin_request(AdminRequestId number, std::string user, broker::Command command, Instant now,
                        bool is_by_user = true);
  void propose(RegistryRequest request, Instant now) { dispatcher_.step(parts_.proposals, std::move(request), now); }
  // Handles a control message from another node. Every message counts as a sign of life.
  void on_control(NodeId from, std::string_view bytes, Instant now) { dispatcher_.on_control(from, bytes, now); }
  void tick(Instant now) { dispatcher_.tick(now); }
  void on_persisted(std::uint64_t sequence, Instant now);
  // Call it when the catalog's list of nodes, or the state of a node, has changed.
  void on_nodes_changed(Instant now);
  // Call it when the catalog marks node `from` as running. This counts as a sign of life, because the node's own
  // messages may arrive later.
  void on_node_up(NodeId from, Instant now);
  // Call it when the catalog has removed `node`, which may be this node or a peer.
  void on_node_removed(const broker::NodeDefinition& node);
  // Call it when a policy was set or cleared.
  void on_policies_changed(Instant now) { parts_.placement.on_policies_changed(now); }
  // Call it when another node of the cluster has sent its list of members.
  void on_members(std::vector<NodeInfo> members, Instant now);
  void on_port_refused(NodeId node, std::uint64_t incarnation, Instant now);
  void on_process_connected(NodeId node, std::uint64_t incarnation, Instant now);
  // Starts or stops serving clients.
  void set_serving(bool on, Instant now);
  // Sets this node's alarms (a set of broker::session::Alarm), which heartbeats report to the other nodes.
  void set_alarms(std::uint8_t alarms) { parts_.liveness.set_alarms(alarms); }
  void set_disk_status(DiskStatus disk) { parts_.liveness.set_disk_status(disk); }
  void set_space(SpaceStatus space) { parts_.liveness.set_space(std::move(space)); }
  // Sets whether this node still has divergent messages (from a split brain) on disk to republish.
  void set_replaying(bool on) { parts_.liveness.set_replaying(on); }
  void set_listeners(std::vector<ListenerInfo> listeners) { parts_.liveness.set_listeners(std::move(listeners)); }
  // Sets this node's client connection counts by vhost and user, which heartbeats report to the other nodes.
  void set_connections(broker::session::ClientTotals counts) { parts_.liveness.set_connections(std::move(counts)); }
  void report_epochs(Epoch up_to) { parts_.announcements.report_epochs(up_to); }
  void on_stall(Instant now);
  // Announces that this node stops, and transfers leadership.
  void shut_down(Instant now);

  ControllerEffects take_effects() { return dispatcher_.take_effects(); }
  bool has_effects() const { return dispatcher_.has_effects(); }
  // Whether the pending effects contain committed items, which are not applied to the catalog yet.
  bool has_committed_items() const { return dispatcher_.has_committed_items(); }
  Instant deadline() const;

  // ---- committed items ----

  // Returns further committed items, after those from take_effects(). A lagging follower gets them one at a time, so
  // that the caller can leave the rest to a later tick().
  std::vector<CommittedItem> take_committed(Instant now) { return dispatcher_.take_committed(now); }
  // Call it before applying a committed command. Returns false if the command was applied before. Only this call marks
  // the proposal as applied, so that the stored ids always match the stored catalog.
  bool begin_apply(const CommittedCommand& item, Instant now);
  void on_noop(const CommittedNoop& item);
  void on_applied(const CommittedCommand& item, bool changed, std::optional<broker::ClientError> error, Instant now);
  // Call it when all committed items taken so far are applied; `index` is the last one.
  void on_batch_applied(raft::Index index, Instant now);
  // Call it after this snapshot has replaced the catalog. Restores the ids of applied proposals from `content`.
  void on_snapshot_installed(const raft::Snapshot& snapshot, ControllerSnapshot content, Instant now);
  // Whether a new Raft snapshot is needed. If so, call on_snapshot_taken() with the state after the last applied entry.
  bool wants_snapshot() const {
    return parts_.raft_driver.wants_snapshot() || parts_.membership.wants_snapshot(status());
  }
  // While `on` is true, no node is added to the Raft group. Set it while the catalog contains changes that are in
  // neither Raft's snapshot nor its log, because a new member would miss them.
  void hold_new_members(bool on) { parts_.membership.hold_requests(on); }
  void on_snapshot_taken(raft::Index index, raft::SnapshotBytes snapshot, Instant now);

  // ---- forced recovery (decision 17) ----

  // Whether a forced recovery has begun: this node continues without the other members, and has emitted its whole log
  // as committed. Once that log is applied and the catalog has a new generation, call start_generation() with the
  // resulting snapshot.
  bool wants_forced_recovery() const { return parts_.recovery.is_pending(); }
  bool is_recovery_by_operator() const { return parts_.recovery.is_by_operator(); }
  // The peers that the catalog lists as running. A forced recovery excludes them from this node's new generation until
  // they discard their log and follow it.
  std::vector<NodeId> excluded_nodes() const { return cluster::excluded_nodes(peers()); }
  void start_generation(raft::SnapshotBytes snapshot, Instant now) {
    dispatcher_.start_generation(std::move(snapshot), now);
  }
  // Starts a forced recovery at the request of an operator, who confirms that the other members will not return with
  // their state. A ram node becomes a disc node.
  void force_recovery(Instant now);
  // Marks the current generation as used, which helps it to win after a split brain. Call it when a user was served.
  void on_used(Instant now) { dispatcher_.step(parts_.recovery, GenerationUsed{}, now); }
  const LogGeneration& generation() const { return parts_.recovery.generation(); }

  // ---- state ----

  // Returns a view of the cluster state, valid until the next input.
  ClusterView view() const { return parts_.view(); }
  const raft::Status& status() const { return parts_.raft_driver.status(); }
  bool skips_sync(const raft::Persist& persist) const { return parts_.raft_driver.skips_sync(persist); }
  // Whether this node is the whole cluster, and no other node is joining or leaving.
  bool is_alone() const { return is_only_member() && !parts_.has_peers(); }
  // Whether the command may be applied at once, without a Raft log entry: this node is the whole cluster, the command's
  // effect need not survive a restart, and no earlier proposal is pending.
  bool may_skip_log(const broker::Command& command) const;
  bool is_only_member() const { return parts_.raft_driver.is_only_member(); }
  // All other nodes of the cluster that this node knows.
  std::vector<broker::NodeDefinition> peers() const { return parts_.membership.peers(view()); }
  bool is_majority_reachable() const { return view().is_majority_reachable(); }
  // Returns the cluster state, which determines what this node may do now. ClusterState::current_until is valid only if
  // has_committed_items() is false.
  broker::ClusterState cluster_state(Instant now) const;
  // The ClusterMode at the last periodic update, for status reports.
  broker::ClusterMode cluster_mode() const;
  const StartCheck& start_check() const { return parts_.start_check; }
  const FailureDetector& detector() const { return parts_.liveness.detector(); }
  broker::PeerStates peer_states(Instant now) const { return parts_.liveness.peer_states(parts_.catalog, now); }
  const NodeStatus* status_of(NodeId node) const { return parts_.liveness.status_of(node, parts_.catalog); }
  std::uint8_t peer_alarms() const { return parts_.liveness.peer_alarms(parts_.catalog); }
  std::vector<NodeId> failed_disks() const { return parts_.liveness.failed_disks(parts_.catalog); }
  broker::session::ClientTotals peer_connections() const { return parts_.liveness.peer_connections(parts_.catalog); }
  // The error that prevents entries of this type from being committed now; nullopt if they can be committed.
  std::optional<broker::ClientError> rejection_reason(raft::EntryType type = kDefinitions) const {
    return parts_.proposals.rejection_reason(type, view());
  }

  bool serves() const { return parts_.announcements.serves(); }
  // Whether all reachable nodes know that this node is running, or the wait for them has timed out.
  bool is_announced() const { return !parts_.proposals.pending().contains(parts_.announcements.last()); }
  // Whether this process has just been stalled, and does not know yet whether other nodes have taken over its queues.
  bool may_be_replaced(Instant now) const {
    return parts_.announcements.may_be_replaced(parts_.proposals.pending(), now);
  }
  bool has_left(Instant now) const { return parts_.announcements.has_left(view(), now); }
  Epoch unreported_epochs() const { return parts_.announcements.unreported_epochs(); }
  // Whether clients are disconnected and rejected, because of an operator's command or cluster_partition_handling.
  bool refuses_clients() const {
    return parts_.announcements.refuses_clients(parts_.proposals.pending()) ||
           parts_.partitions.refuses_clients(parts_.proposals.pending());
  }
  bool is_paused() const { return parts_.partitions.is_paused(); }
  // Whether this node is being decommissioned, or was when the cluster removed it.
  bool is_decommissioning() const;
  const PlacementSettings& placement_settings() const { return parts_.placement.settings(); }

  // applied_proposals(), removed_nodes() and applied_configuration() are replicated state that the caller must store
  // together with the applied index.
  const std::vector<AppliedProposals>& applied_proposals() const { return parts_.proposals.applied(); }
  const std::vector<NodeInfo>& removed_nodes() const { return parts_.membership.removed_nodes(); }
  const raft::Configuration& applied_configuration() const { return parts_.raft_driver.applied_configuration(); }

 private:
  Components parts_;
  Dispatcher dispatcher_;
  bool was_decommissioned_ = false;  // this process has applied its own node's removal at the end of a decommission
};

}  // namespace warren::cluster
