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
#include "shard/control/split_report.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"
#include "shard/storage/queue_manifest.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// Hosts the Raft controller and persists its log and the definitions. ControlPlane applies committed items to the
// catalog and reports each one to this class, because the stored definitions must match the stored log index. Requires:
// the constructor's arguments outlive this object.
class ControllerHost {
 public:
  ControllerHost(const ShardSettings& settings, const broker::Catalog& catalog, WalTracker& wal_tracker)
      : settings_(settings),
        catalog_(catalog),
        wal_tracker_(wal_tracker),
        replies_(settings.shards),
        registry_(settings, catalog),
        split_report_(settings, catalog) {}

  // Starts the controller from its stored state. Must be called once, before the functions below.
  void start(const cluster::RaftStateRecords& records, std::uint64_t seed, Instant now, LogLines& log);
  cluster::Controller& controller() { return *controller_; }
  const cluster::Controller& controller() const { return *controller_; }
  bool is_started() const { return controller_.has_value(); }
  HeldReplies& replies() { return replies_; }
  SplitReport& split_report() { return split_report_; }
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
    controller_->on_admin_request(input.request, std::move(input.user), std::move(input.command), now,
                                  input.is_by_user);
  }
  void on(const SetServing& input, Instant now) { controller_->set_serving(input.on, now); }
  void on(const SetListeners& input, Instant) { controller_->set_listeners(input.listeners); }
  void on(const ForceRecovery&, Instant now) { controller_->force_recovery(now); }
  void on(const TakeSnapshot&, Instant);

  struct CommittedCounters {
    Revision revision = {};
    QueueId queue = {};
  };
  // The catalog's counters before the last forced recovery applied the rest of the log.
  CommittedCounters committed_counters() const { return committed_counters_; }

  // Runs the timers of the controller and the registry, and continues a snapshot. Requires: all committed items are
  // applied.
  void tick(Instant now);
  Instant deadline(Instant now) const;

  // ---- effects ----

  // Returns the controller's pending effects, after writing the Raft log changes among them to the WAL.
  cluster::ControllerEffects take_effects(Instant now);
  // Call after a WAL fsync. Tells the controller which of its Raft writes are now durable.
  void on_wal_durable(Instant now);

  // ---- committed items, in order ----

  // Records `id` as the last applied log entry. The caller has applied the entry to the catalog, or will before the
  // next call.
  void advance_applied(raft::LogId id, bool is_transient = false);
  void on_noop(const cluster::CommittedNoop& item) {
    advance_applied(item.log_id);
    controller_->on_noop(item);
  }
  void apply_registry_batch(const cluster::CommittedCommand& item, Instant now);
  // Stores the definitions that a command has changed.
  void write_changes(const broker::CatalogChanges& applied);
  // Stores the definitions changed by a command that bypassed the Raft log. Nothing waits for their fsync.
  void write_unlogged_changes(const broker::CatalogChanges& applied);
  // Decodes a snapshot. If this version of Warren cannot decode it, calls halt() and returns false.
  bool read_snapshot(const raft::Snapshot& snapshot, cluster::ControllerSnapshot& content, broker::CatalogImage& image,
                     registry::RegistryStore& store);
  // Updates the controller and the stored state. Call after this snapshot has replaced the catalog.
  void on_snapshot_applied(const raft::Snapshot& snapshot, cluster::ControllerSnapshot content, Instant now);
  // Sets fatal_error() because this version cannot decode `what`, which the cluster committed at log index `index`. The
  // node must stop, or its catalog would differ from that of its peers.
  void halt(std::string_view what, raft::Index index);
  // Why the node must stop; empty if it may continue.
  const std::string& fatal_error() const { return fatal_error_; }
  // Records that a node was added or removed, or changed its state, in the catalog. take_nodes_changed() returns and
  // clears the flag.
  void on_nodes_changed() { nodes_changed_ = true; }
  bool take_nodes_changed() { return std::exchange(nodes_changed_, false); }
  // Call after applying a batch of committed items. Stores the applied log index and reports it to the controller.
  void on_batch_applied(Instant now);

  // ---- definitions ----

  // Call after restoring the catalog from disk. Logs and stores the repairs listed in `report`.
  void on_catalog_restored(const broker::RestoreReport& report, LogLines& log);
  // Call when the catalog is up to date for the first time. A ram node then starts to update its queue manifest.
  void on_catalog_ready();
  // Call when a forced recovery on this node has started a new generation. If an operator has forced it, a ram node
  // becomes a disc node.
  void on_generation_started();
  raft::SnapshotBytes snapshot() const;
  // Takes a snapshot if Raft or the driver asks for one, or if a new node needs changes that bypassed the log.
  // Requires: all committed items are applied.
  void take_due_snapshot(Instant now);

  // ---- divergent messages ----

  // Call just before `next` replaces the catalog. Returns the queues that may then hold divergent messages. Their
  // DivergentQueue records become durable no later than `next`.
  std::vector<DivergentQueue> take_divergent(const broker::CatalogImage& next);
  // Erases the stored DivergentQueue records with these keys, once their messages have been republished.
  void erase_divergent(const std::vector<std::string>& keys);

  // ---- the end of a step ----

  void collect_effects(Instant now, ShardEffects& effects);
  // Tells the driver when the node starts or stops serving clients, and when it starts or stops refusing them.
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
    bool has_peers = false;  // the driver has received the current list of peers
  };

  struct SlowSnapshot {
    broker::SnapshotBuilder builder;
    // `index`, `content` and `registry` are set when the builder has read the whole catalog.
    raft::Index index = 0;
    cluster::ControllerSnapshot content = {};
    std::vector<registry::SharedRecord> registry = {};  // records not yet appended to `bytes`
    std::string bytes = {};  // the encoded snapshot; set when the builder has written everything
  };

  bool keeps_definitions() const { return settings_.identity.kind == broker::NodeKind::disc || has_become_disc_node_; }
  // Whether catalog changes are written to disk now. A starting ram node first receives old log entries. Until it has
  // caught up, it keeps its previous manifest, which lists the queues whose messages are on its disk.
  bool stores_definitions() const { return settings_.storage.enabled && (keeps_definitions() || catalog_ready_); }
  bool new_member_needs_snapshot() const;
  bool raft_needs_snapshot() const { return new_member_needs_snapshot() || controller_->wants_snapshot(); }
  // Does the next part of building a snapshot. A large catalog or registry takes several steps.
  void continue_snapshot(Instant now);
  void finish_snapshot(raft::Index index, raft::SnapshotBytes bytes, Instant now);
  void erase_raft_state(const cluster::LogGeneration& generation);
  void persist(const raft::Persist& persist, Instant now);
  void persist_generation(const cluster::LogGeneration& generation, Instant now);
  void record_baseline();
  void persist_snapshot(const raft::Snapshot& snapshot);
  void store_divergent(const broker::CatalogImage& next);
  void persist_applied(raft::LogId id);
  void write_applied(const broker::DefinitionWrite& write);
  void write_all_definitions(const broker::CatalogImage& image, const registry::RegistryStore& store,
                             raft::Index index);
  // Given the writes that a disc node would make, returns those that this node makes: a ram node stores only its queue
  // manifest.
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
  WriteNumber unsynced_write_ = 0;         // the last WAL write that was reported to Raft as persisted before its fsync
  std::optional<QueueManifest> manifest_;  // the stored list of this node's queues; only on a ram node or witness
  // The definitions on disk and their log index, if a received snapshot is stored but not applied yet.
  std::optional<std::vector<broker::DefinitionWrite>> pending_snapshot_;
  raft::Index pending_snapshot_index_ = 0;
  std::optional<SlowSnapshot> slow_snapshot_;
  bool is_snapshot_requested_ = false;      // the driver has requested a snapshot
  raft::SnapshotBytes requested_snapshot_;  // the requested snapshot, from its completion until the end of the step
  // The DivergentQueue records stored for snapshots that are not applied yet, by key.
  std::map<std::string, DivergentQueue> divergent_;
  std::set<std::string> unreplayed_;   // the keys of all DivergentQueue records on disk
  raft::Index last_stored_index_ = 0;  // the highest log index that may be on disk
  raft::LogId applied_;
  // The log index after which the catalog contains changes that are in neither the log nor a snapshot; 0 if there are
  // no such changes.
  raft::Index unlogged_after_ = 0;
  bool has_baseline_ = false;  // the baseline of the forced recovery in progress has been recorded
  CommittedCounters committed_counters_;
  bool has_become_disc_node_ = false;
  bool catalog_ready_ = false;
  bool applies_transient_ = false;  // the last applied command changes nothing that survives a restart
  bool nodes_changed_ = false;
  std::string fatal_error_;
  Announced announced_;
  HeldReplies replies_;
  RegistryHost registry_;
  SplitReport split_report_;
  std::vector<std::pair<NodeId, std::string>> control_messages_;
  std::vector<cluster::AdminReply> admin_replies_;
};

}  // namespace warren::shard
