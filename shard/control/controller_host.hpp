// Runs the controller for the control plane: stores the Raft log and the definitions, and serves requests for
// membership.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ring.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "cluster/controller/controller.hpp"
#include "cluster/membership/membership_service.hpp"
#include "shard/control/held_replies.hpp"
#include "shard/control/registry_host.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"
#include "shard/storage/queue_manifest.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// ControlPlane applies committed items to the catalog, and reports them here, because the stored definitions must match
// the stored index. Requires: the constructor's arguments outlive this.
class ControllerHost {
 public:
  ControllerHost(const ShardSettings& settings, const broker::Catalog& catalog, WalTracker& wal_tracker)
      : settings_(settings),
        catalog_(catalog),
        wal_tracker_(wal_tracker),
        replies_(settings.shards),
        registry_(settings, catalog) {}

  // Starts the controller from its stored state. Must be called once, before the functions below.
  void start(const cluster::RaftStateRecords& records, std::uint64_t seed, Instant now, LogLines& log);
  cluster::Controller& controller() { return *controller_; }
  const cluster::Controller& controller() const { return *controller_; }
  bool is_started() const { return controller_.has_value(); }
  HeldReplies& replies() { return replies_; }
  RegistryHost& registry() { return registry_; }
  const RegistryHost& registry() const { return registry_; }

  // ---- inputs of the shard that are for the controller ----

  void on(const ControlReceived& input, Instant now) {
    if (!registry_.on_control(input.bytes, now)) controller_->on_control(input.from, input.bytes, now);
  }
  void on(RegistryInputs& input, Instant) { registry_.on(input); }
  void on(const PortRefused& input, Instant now) { controller_->on_port_refused(input.node, input.incarnation, now); }
  void on(const PeerConnected& input, Instant now) {
    controller_->on_process_connected(input.node, input.incarnation, now);
  }
  void on(const RpcReceived& request, Instant now);
  void on(AdminProposal& input, Instant now) {
    controller_->on_admin_request(input.request, std::move(input.user), std::move(input.command), now);
  }
  void on(const SetServing& input, Instant now) { controller_->set_serving(input.on, now); }
  void on(const SetListeners& input, Instant) { controller_->set_listeners(input.listeners); }
  void on(const ForceRecovery&, Instant now) { controller_->force_recovery(now); }

  // Requires: all committed items are applied.
  void tick(Instant now);
  Instant deadline(Instant now) const;

  // ---- effects ----

  // Takes the controller's effects, and writes its log to the WAL.
  cluster::ControllerEffects take_effects(Instant now);
  // WAL writes are durable.
  void on_wal_durable(Instant now);

  // ---- committed items, in order ----

  // The catalog has this entry, or will have it before the next call.
  void advance_applied(raft::LogId id, bool is_transient = false);
  void on_noop(const cluster::CommittedNoop& item) {
    advance_applied(item.log_id);
    controller_->on_noop(item);
  }
  void apply_registry_batch(const cluster::CommittedCommand& item, Instant now);
  // Stores the definitions that a command has changed.
  void write_changes(const broker::CatalogChanges& applied);
  // Stores those of a command without a log entry. Nothing waits for their sync.
  void write_unlogged_changes(const broker::CatalogChanges& applied);
  // Decodes a snapshot. If this version cannot, halts and returns false.
  bool read_snapshot(const raft::Snapshot& snapshot, cluster::ControllerSnapshot& content, broker::CatalogImage& image,
                     registry::RegistryStore& store);
  // The catalog was replaced with this snapshot.
  void on_snapshot_applied(const raft::Snapshot& snapshot, cluster::ControllerSnapshot content, Instant now);
  // This version cannot decode `what`, which the cluster has committed at that index. The node must stop: its catalog
  // would differ from that of its peers.
  void halt(std::string_view what, raft::Index index);
  // Why the node must stop; empty: it may continue.
  const std::string& fatal_error() const { return fatal_error_; }
  // The catalog's list of nodes, or the state of one of them, has changed.
  void on_nodes_changed() { nodes_changed_ = true; }
  bool take_nodes_changed() { return std::exchange(nodes_changed_, false); }
  // All committed items were applied.
  void on_batch_applied(Instant now);

  // ---- definitions ----

  // The catalog was restored from the disk: logs and stores the repairs.
  void on_catalog_restored(const broker::RestoreReport& report, LogLines& log);
  // The catalog is up to date for the first time.
  void on_catalog_ready();
  // This node has started a generation of the catalog. A ram node is a disc node from now on.
  void on_generation_started();
  raft::SnapshotBytes snapshot() const;
  // Gives Raft a snapshot if it wants one, or if a new node needs changes that the log lacks. Requires: all committed
  // items are applied.
  void take_due_snapshot(Instant now);

  // ---- divergent messages ----

  // The image is about to replace the catalog. Returns the queues that may have divergent messages then. Their records
  // are durable no later than the image.
  std::vector<DivergentQueue> take_divergent(const broker::CatalogImage& next);
  // Erases the records with these keys.
  void erase_divergent(const std::vector<std::string>& keys);

  // ---- the end of a step ----

  void collect_effects(Instant now, ShardEffects& effects);
  // Tells the driver when the node begins or ends to serve clients, or to refuse them.
  void announce(bool serves, bool refuses, ShardEffects& effects);
  bool has_announced_serving() const { return announced_.serves.value_or(false); }

 private:
  // A write of Raft state that is not durable yet.
  struct PendingPersist {
    std::uint64_t sequence = 0;
    WriteNumber write = 0;
  };

  struct Announced {
    std::optional<bool> serves;
    bool refuses = false;
    bool has_peers = false;  // the driver has the present list of them
  };

  struct SlowSnapshot {
    broker::SnapshotBuilder builder;
    // These are set when the builder has read everything.
    raft::Index index = 0;
    cluster::ControllerSnapshot content = {};
    std::vector<registry::SharedRecord> registry = {};  // not yet in `bytes`
    std::string bytes = {};                             // set when the builder has written everything
  };

  bool keeps_definitions() const { return settings_.identity.kind == broker::NodeKind::disc || has_become_disc_node_; }
  // A ram node that starts receives old log entries first. Until it has caught up, its disk keeps the former manifest,
  // which has the queues of the messages on the disk.
  bool stores_definitions() const { return settings_.storage.enabled && (keeps_definitions() || catalog_ready_); }
  bool new_member_needs_snapshot() const;
  // The snapshot of a large catalog or registry takes several steps.
  void continue_snapshot(Instant now);
  void finish_snapshot(raft::Index index, raft::SnapshotBytes bytes, Instant now);
  void erase_raft_state(const cluster::LogGeneration& generation);
  void persist(const raft::Persist& persist, Instant now);
  void persist_snapshot(const raft::Snapshot& snapshot);
  void store_divergent(const broker::CatalogImage& next);
  void persist_applied(raft::LogId id);
  void write_applied(const broker::DefinitionWrite& write);
  void write_all_definitions(const broker::CatalogImage& image, const registry::RegistryStore& store,
                             raft::Index index);
  // Returns those of a disc node's writes that this node makes.
  std::vector<broker::DefinitionWrite> select_writes(std::vector<broker::DefinitionWrite> writes);
  void write(std::vector<broker::DefinitionWrite> writes);
  void write_registry(const RegistryHost::Writes& writes);
  void write_manifest();

  const ShardSettings& settings_;
  const broker::Catalog& catalog_;
  WalTracker& wal_tracker_;
  std::optional<cluster::Controller> controller_;
  std::optional<cluster::MembershipService> membership_service_;
  Ring<PendingPersist> pending_persists_;
  WriteNumber unsynced_write_ = 0;         // writes up to it may have counted before they were durable
  std::optional<QueueManifest> manifest_;  // of a node that is no disc node
  // The definitions on disk and their log index, if a received snapshot is stored but not applied yet.
  std::optional<std::vector<broker::DefinitionWrite>> pending_snapshot_;
  raft::Index pending_snapshot_index_ = 0;
  std::optional<SlowSnapshot> slow_snapshot_;
  std::map<std::string, DivergentQueue> divergent_;  // by key; stored for snapshots that are not applied yet
  std::set<std::string> unreplayed_;                 // the keys of all such records on the disk
  raft::Index last_stored_index_ = 0;                // log entries up to this one may be on disk
  raft::LogId applied_;
  raft::Index unlogged_after_ = 0;  // changes that neither log nor snapshot has follow this entry; 0: none
  bool has_become_disc_node_ = false;
  bool catalog_ready_ = false;
  bool applies_transient_ = false;  // the last command of this batch is transient
  bool nodes_changed_ = false;
  std::string fatal_error_;
  Announced announced_;
  HeldReplies replies_;
  RegistryHost registry_;
  std::vector<std::pair<NodeId, std::string>> control_messages_;
  std::vector<cluster::AdminReply> admin_replies_;
};

}  // namespace warren::shard
