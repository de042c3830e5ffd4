// The control plane of a node: runs the controller and the registry, and distributes their results to all shards.
//
// A change of the catalog passes through the control plane like this:
//   1. A shard proposes a command, and the controller replicates it in the Raft log.
//   2. When the entry is committed, run() applies it to the catalog of shard 0, and ControllerHost stores the changed
//      definitions together with the index of the entry.
//   3. The command goes to the other shards, which apply it to their copies and report that.
//   4. When all have reported, the proposer gets its reply (HeldReplies). It may then use any connection to this node.
//
// The control plane also distributes the state of other nodes, which the controller learns from heartbeats: alarms,
// failed disks, reachability and client counts. share_node_states() passes each change on to the shards.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "shard/control/control_port.hpp"
#include "shard/control/controller_host.hpp"

namespace warren::shard {

class ControlPlane final : public ControlPort {
 public:
  explicit ControlPlane(const ShardParts& parts);

  void restore_catalog() override;

  void propose(broker::CatalogProposal proposal) override;
  void store_history(broker::HistoryMessage message) override;
  void report_clients(broker::session::ClientTotals totals) override;
  void report_space(cluster::QueueSizes sizes, std::uint64_t room_bytes) override;
  void report_replayed(std::vector<std::string> keys) override { host_.erase_divergent(keys); }
  void report_use(std::uint64_t generation) override;
  void warn_once(std::string text) override;

  void on_batch(ShardBatch& batch) override;
  void on_input(ControlInput input) override;
  void on_tick() override;
  void on_shutdown() override;
  void on_wal_durable() override { host_.on_wal_durable(now_ms()); }
  void on_storage_health() override { share_node_states(); }
  void on_alarms_changed(Alarms::Change change) override;
  void on_queues_starting() override { host_.on_catalog_ready(); }
  void reset_connection(NodeId node) override;

  void begin_step() override;
  void after_input() override;
  bool run() override { return apply_controller_effects() || run_registry(); }
  bool report_fatal_error(ShardEffects& effects) const override;
  void end_step(ShardEffects& effects) override;
  Instant deadline() const override { return host_.deadline(now_ms()); }

  bool may_have_lost_queues() const override;
  bool has_left(Instant now) const override { return host_.controller().has_left(now); }
  bool is_serving() const override { return host_.has_announced_serving(); }
  const cluster::Controller* controller() const override { return host_.is_started() ? &host_.controller() : nullptr; }
  const RegistryHost* registry() const override { return &host_.registry(); }

 private:
  Instant now_ms() const { return shard_.now.instant_ms; }
  const broker::Catalog& catalog() const { return shard_.replica.catalog(); }
  bool must_halt() const { return !host_.fatal_error().empty(); }

  // ---- inputs, and the state of other nodes (control_plane.cpp) ----

  void on(ControlReceived& input);
  void on(DiskMeasured& input);
  // Forwards every input without an overload of its own to ControllerHost.
  template <class Input>
  void on(Input& input) {
    host_.on(input, now_ms());
  }
  void share_node_states();
  void share_cluster_state();
  // Tells all shards which disks make no progress.
  void watch_disks();
  void probe_disk();
  void share_clients();
  // apply_controller_effects() and run_registry() each return whether they did any work.
  bool apply_controller_effects();
  bool run_registry();

  // ---- changes of the catalog (catalog_changes.cpp) ----

  // Applies a command without writing it to the Raft log. Only for commands whose effects do not survive a restart, on
  // a single-node cluster (decision 18).
  void apply_unlogged(broker::CatalogProposal proposal);
  // Applies `items`, then further committed Raft entries until the step's work budget is spent.
  void apply_committed(std::vector<cluster::CommittedItem> items);
  void apply(const cluster::CommittedNoop& item) { host_.on_noop(item); }
  void apply(cluster::CommittedCommand& item);
  void apply(const cluster::CommittedSnapshot& item);
  // Performs a forced recovery, which starts a new generation of the Raft log. From then on, this node's log contains
  // entries that no other log does.
  void start_generation();
  // Writes committed catalog changes to disk, and notifies the controller of those that affect nodes or policies.
  void record_committed(const broker::CatalogChanges& changes);
  // Passes catalog changes to the server log, the timeline and the exchange histories. `user` is set if the changes
  // were requested through this node, which then also publishes their events; otherwise another node does.
  void publish(const broker::CatalogChanges& changes, const std::optional<std::string>& user);

  ShardParts shard_;
  std::map<ShardIndex, cluster::QueueSizes> sizes_of_shards_;  // the queue sizes that each other shard last reported
  ControllerHost host_;
  Instant last_step_ms_ = 0;
  Instant next_probe_at_ms_ = 0;
  bool is_stopping_ = false;
};

}  // namespace warren::shard
