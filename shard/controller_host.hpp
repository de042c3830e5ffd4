// Runs the controller on its shard: stores the Raft log and the definitions, and serves requests for membership.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ring.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "cluster/controller/controller.hpp"
#include "cluster/membership/membership_service.hpp"
#include "shard/held_replies.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// The shard applies committed items to the catalog, and reports them here, because the stored definitions must match
// the stored index. Requires: the constructor's arguments outlive this.
class ControllerHost {
 public:
  ControllerHost(const ShardSettings& settings, const broker::Catalog& catalog, WalTracker& wal_tracker)
      : settings_(settings), catalog_(catalog), wal_tracker_(wal_tracker), replies_(settings.shards) {}

  // Starts the controller from its stored state. Must be called once, before the functions below.
  void start(const cluster::RaftStateRecords& records, std::uint64_t seed, Instant now, LogLines& log);
  cluster::Controller& controller() { return *controller_; }
  const cluster::Controller& controller() const { return *controller_; }
  bool is_started() const { return controller_.has_value(); }
  HeldReplies& replies() { return replies_; }

  // ---- inputs of the shard that are for the controller ----

  void on(const ControlReceived& input, Instant now) { controller_->on_control(input.from, input.bytes, now); }
  void on(const PeerEnded& input, Instant now) { controller_->on_process_ended(input.node, input.incarnation, now); }
  void on(const PeerConnected& input, Instant now) {
    controller_->on_process_connected(input.node, input.incarnation, now);
  }
  void on(const RpcReceived& request, Instant now);
  void on(AdminProposal& input, Instant now) {
    controller_->on_admin_request(input.request, std::move(input.user), std::move(input.command), now);
  }
  void on(const SetServing& input, Instant now) { controller_->set_serving(input.on, now); }
  void on(const ForceRecovery&, Instant now) { controller_->force_recovery(now); }

  // ---- effects ----

  // Takes the controller's effects, and writes its log to the WAL.
  cluster::ControllerEffects take_effects(Instant now);
  // WAL writes are durable.
  void on_wal_durable(Instant now);

  // ---- committed items, in order ----

  // The catalog has this entry, or will have it before the next call.
  void advance_applied(raft::LogId id);
  void on_noop(const cluster::CommittedNoop& item) {
    advance_applied(item.log_id);
    controller_->on_noop(item);
  }
  // Stores the definitions that a command has changed.
  void write_changes(const broker::CatalogChanges& applied);
  // Stores those of a command without a log entry. Nothing waits for their sync.
  void write_unlogged_changes(const broker::CatalogChanges& applied);
  // The catalog will be replaced with this snapshot.
  void on_snapshot_committed(const raft::Snapshot& snapshot, const broker::CatalogImage& image);
  void on_snapshot_applied();
  // The snapshot cannot be applied. The catalog stays as it is.
  void skip_snapshot(const raft::Snapshot& snapshot) { applied_ = snapshot.last; }
  // The catalog's list of nodes, or the state of one of them, has changed.
  void on_nodes_changed() { nodes_changed_ = true; }
  bool take_nodes_changed() { return std::exchange(nodes_changed_, false); }
  // All committed items were applied.
  void on_batch_applied(Instant now);

  // ---- definitions ----

  // A ram node that starts receives old log entries first. Until it has caught up, its disk keeps the former
  // definitions, because they name the queues whose messages are on the disk.
  void keep_former_definitions() {
    if (!stores_definitions()) former_definitions_ = broker::all_definition_writes(catalog_);
  }
  void write(const std::vector<broker::DefinitionWrite>& writes) {
    for (const broker::DefinitionWrite& write : writes) wal_tracker_.write_definition(write);
  }
  // The catalog is up to date. Writes the current definitions if the disk has older ones.
  void on_catalog_ready();
  // The generation of the catalog has changed.
  void write_counters() {
    if (stores_definitions()) wal_tracker_.write_definition(broker::counters_write(catalog_));
  }
  raft::SnapshotBytes snapshot() const;
  // Gives Raft a snapshot if it wants one, or if a new node needs changes that the log lacks. Requires: all committed
  // items are applied.
  void take_due_snapshot(Instant now);

  // ---- the end of a step ----

  void collect_effects(Instant now, ShardEffects& effects);

 private:
  // A write of Raft state that is not durable yet.
  struct PendingPersist {
    std::uint64_t sequence = 0;
    WriteNumber write = 0;
  };

  bool keeps_definitions() const { return settings_.identity.kind == broker::NodeKind::disc; }
  bool stores_definitions() const { return settings_.storage.enabled && (keeps_definitions() || catalog_ready_); }
  void erase_raft_state(const cluster::LogGeneration& generation);
  void persist(const raft::Persist& persist, Instant now);
  void persist_snapshot(const raft::Snapshot& snapshot);
  void persist_applied(raft::LogId id);
  void write_all_definitions(const broker::CatalogImage& image, raft::Index index);
  void write_all_definitions(std::vector<broker::DefinitionWrite> stored, const broker::Catalog& next_catalog);

  const ShardSettings& settings_;
  const broker::Catalog& catalog_;
  WalTracker& wal_tracker_;
  std::optional<cluster::Controller> controller_;
  std::optional<cluster::MembershipService> membership_service_;
  Ring<PendingPersist> pending_persists_;
  WriteNumber unsynced_write_ = 0;  // writes up to it may have counted before they were durable
  std::vector<broker::DefinitionWrite> former_definitions_;  // on disk, while stores_definitions() is false
  // The definitions on disk and their log index, if a received snapshot is stored but not applied yet.
  std::optional<std::vector<broker::DefinitionWrite>> pending_snapshot_;
  raft::Index pending_snapshot_index_ = 0;
  raft::Index last_stored_index_ = 0;  // log entries up to this one may be on disk
  raft::LogId applied_;
  raft::Index unlogged_after_ = 0;  // changes that neither log nor snapshot has follow this entry; 0: none
  bool catalog_ready_ = false;
  bool peers_changed_ = false;
  bool nodes_changed_ = false;
  HeldReplies replies_;
  std::vector<std::pair<NodeId, std::string>> control_messages_;
  std::vector<cluster::AdminReply> admin_replies_;
};

}  // namespace warren::shard
