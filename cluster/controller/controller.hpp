// One node's part in the Raft group that replicates the catalog. Its components decide; the controller gives each input
// to the component that it is for, and carries out the effects. No I/O: the shard applies what is committed and reports
// back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/members/announcements.hpp"
#include "cluster/controller/members/liveness.hpp"
#include "cluster/controller/members/membership.hpp"
#include "cluster/controller/proposals/proposals.hpp"
#include "cluster/controller/raft_driver.hpp"
#include "cluster/partition/forced_recovery.hpp"
#include "cluster/partition/partition_handler.hpp"

namespace warren::cluster {

class Controller {
 public:
  // Requires: the catalog outlives the controller. It matches the stored applied state, or is a founder's initial
  // catalog. `whole` is that state as an encoded ControllerSnapshot.
  Controller(const NodeIdentity& identity, const ControllerSettings& settings, const broker::Catalog& catalog,
             StoredRaftState stored, const raft::SnapshotBytes& whole, std::uint64_t seed, Instant now);
  // The components refer to this object's identity.
  Controller(const Controller&) = delete;

  // ---- inputs ----

  void propose(broker::CatalogProposal proposal, Instant now);
  void on_admin_request(AdminRequestId number, std::string user, broker::Command command, Instant now);
  // A message from another node; every message counts as a sign of life.
  void on_control(NodeId from, std::string_view bytes, Instant now);
  void tick(Instant now);
  void on_persisted(std::uint64_t sequence, Instant now);
  // The catalog's list of nodes, or the state of one of them, has changed.
  void on_nodes_changed(Instant now);
  // The catalog lists that node as running. This counts as a sign of life, because the node's own messages may arrive
  // later.
  void on_node_up(NodeId from, Instant now);
  // The catalog has removed this node.
  void on_node_removed(const broker::NodeDefinition& node) { membership_.on_node_removed(node); }
  // Another node of the cluster has sent its list of members.
  void on_members(std::vector<NodeInfo> members, Instant now);
  void on_process_ended(NodeId node, std::uint64_t incarnation, Instant now);
  void on_process_connected(NodeId node, std::uint64_t incarnation, Instant now);
  // Starts or stops serving clients.
  void set_serving(bool on, Instant now);
  // This node's alarms (a set of broker::session::Alarm).
  void set_alarms(std::uint8_t alarms) { liveness_.set_alarms(alarms); }
  // This node's client connections by vhost.
  void set_connections(broker::session::ClientTotals counts) { liveness_.set_connections(std::move(counts)); }
  void set_client_count(std::uint64_t connections) { partitions_.set_client_count(connections); }
  void report_epochs(Epoch up_to) { announcements_.report_epochs(up_to); }
  void on_stall(Instant now);
  // Announces that this node stops, and transfers leadership.
  void shut_down(Instant now);

  ControllerEffects take_effects() { return std::exchange(effects_, {}); }
  bool has_effects() const { return !effects_.empty(); }
  Instant deadline() const;

  // ---- committed items ----

  // Call it before applying a committed command. Returns false if the command was applied before. Only this call marks
  // the proposal as applied, so that the stored ids always match the stored catalog.
  bool begin_apply(const CommittedCommand& item, Instant now);
  void on_noop(const CommittedNoop& item);
  void on_applied(const CommittedCommand& item, bool changed, std::optional<broker::ClientError> error, Instant now);
  // All committed items so far are applied, up to `index`.
  void on_batch_applied(raft::Index index, Instant now);
  // The catalog and the ids of applied proposals were replaced by this snapshot.
  void on_snapshot_installed(const raft::Snapshot& snapshot, ControllerSnapshot whole, Instant now);
  // Raft wants a snapshot: call on_snapshot_taken with the state after the entry at `index`.
  bool wants_snapshot() const { return raft_.wants_snapshot(); }
  void on_snapshot_taken(raft::Index index, raft::SnapshotBytes whole, Instant now);

  // ---- forced recovery (clustering.md 5) ----

  // This node must continue without the other members. It treats its whole log as committed and emits it. When that
  // is applied and the catalog has a new generation, call start_generation with the resulting snapshot.
  bool wants_forced_recovery() const { return recovery_.is_pending(); }
  // Nodes that the catalog lists as running and that will not follow this node's new generation.
  std::vector<NodeId> excluded_nodes() const { return cluster::excluded_nodes(peers(), view()); }
  void start_generation(raft::SnapshotBytes whole, Instant now);
  // An operator confirms that the other members will not return with their state.
  void force_recovery(Instant now);
  const LogGeneration& generation() const { return recovery_.generation(); }

  // ---- state ----

  // Valid until the next input.
  ClusterView view() const;
  const raft::Status& status() const { return raft_.status(); }
  bool skips_sync(const raft::Persist& persist) const { return raft_.skips_sync(persist); }
  // This node is the whole cluster, and no other node is joining or leaving.
  bool is_alone() const { return is_only_member() && !membership_.has_peers(catalog_, identity_.self); }
  // Whether the command may be applied at once, without a log entry: no other node and no restart needs it, and no
  // earlier proposal is pending.
  bool may_skip_log(const broker::Command& command) const;
  bool is_only_member() const { return raft_.is_only_member(); }
  // All other nodes of the cluster that this node knows.
  std::vector<broker::NodeDefinition> peers() const { return membership_.peers(view()); }
  bool is_majority_reachable() const { return view().is_majority_reachable(); }
  const FailureDetector& detector() const { return liveness_.detector(); }
  std::vector<NodeId> unavailable_nodes(Instant now) const { return liveness_.unavailable_nodes(catalog_, now); }
  const NodeStatus* status_of(NodeId node) const { return liveness_.status_of(node, catalog_); }
  std::uint8_t peer_alarms() const { return liveness_.peer_alarms(catalog_); }
  broker::session::ClientTotals peer_connections() const { return liveness_.peer_connections(catalog_); }
  // Why entries of this type cannot be committed at present; none: they can.
  std::optional<broker::ClientError> rejection_reason(raft::EntryType type = kDefinitions) const {
    return proposals_.rejection_reason(type, view());
  }

  bool serves() const { return announcements_.serves(); }
  // All reachable nodes know that this node runs, or the wait for them has timed out.
  bool is_announced() const { return !proposals_.pending().contains(announcements_.last()); }
  // After a stall, this node does not know yet whether other nodes have replaced it.
  bool is_unsure(Instant now) const { return announcements_.is_unsure(proposals_.pending(), now); }
  bool has_left(Instant now) const { return announcements_.has_left(view(), now); }
  Epoch unreported_epochs() const { return announcements_.unreported_epochs(); }
  // Clients are disconnected and rejected, because of an operator's command or of partition handling.
  bool refuses_clients() const {
    return announcements_.refuses_clients(proposals_.pending()) || partitions_.refuses_clients(proposals_.pending());
  }
  bool is_paused() const { return partitions_.is_paused(); }
  std::vector<NodeId> partitioned_from(NodeId observer) const { return partitions_.partitioned_from(observer, view()); }

  // Replicated state that is stored with the applied index.
  const std::vector<AppliedProposals>& applied_proposals() const { return proposals_.applied(); }
  const std::vector<NodeInfo>& removed_nodes() const { return membership_.removed_nodes(); }
  const raft::Configuration& applied_configuration() const { return raft_.applied_configuration(); }

 private:
  // Gives the input to the component and carries out the effects.
  template <class Component, class Input>
  void step(Component& component, Input&& input, Instant now);
  void step_raft(raft::Input input, Instant now);
  void carry_out(StepEffects& effects, Instant now);
  void follow(const FollowGeneration& input, Instant now);
  void on_log_replaced(const LogReplaced& input, Instant now);
  void update_partitions(Instant now);

  void on(const raft::RoleChanged& event, Instant now);

  void receive(NodeId from, EncodedRaftMessage& encoded, Instant now);
  void receive(NodeId from, MembershipRequest& request, Instant now);
  void receive(NodeId from, Heartbeat& heartbeat, Instant now);
  template <class Message>
  void receive(NodeId from, Message& message, Instant now);

  const NodeIdentity identity_;
  const PartitionHandling handling_;
  const DefinitionLimits definition_limits_;
  const broker::Catalog& catalog_;
  RaftDriver raft_;
  Proposals proposals_;
  Membership membership_;
  Announcements announcements_;
  Liveness liveness_;
  PartitionHandler partitions_;
  ForcedRecovery recovery_;
  Instant next_update_at_ = 0;
  ControllerEffects effects_;
};

}  // namespace warren::cluster
