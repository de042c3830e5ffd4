// One shard as one state machine: sessions, queues, their storage, and a copy of the catalog.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "broker/exchange/router.hpp"
#include "broker/queue/consumers/deferred_consumers.hpp"
#include "cluster/controller/controller.hpp"
#include "shard/catalog_replica.hpp"
#include "shard/control/control_port.hpp"
#include "shard/events/internal_publishers.hpp"
#include "shard/flow/flow_control.hpp"
#include "shard/pending_messages.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/queues/queue_reconciler.hpp"
#include "shard/queues/timers.hpp"
#include "shard/routing/forwarder.hpp"
#include "shard/routing/order_barriers.hpp"
#include "shard/routing/resender.hpp"
#include "shard/routing/shard_sender.hpp"
#include "shard/sessions/session_host.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"
#include "shard/status/shard_queries.hpp"
#include "shard/storage/chunk_repairs.hpp"
#include "shard/storage/scrubber.hpp"
#include "shard/storage/store_scheduler.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// The event loop of a shard's components. Each step passes one input to the components, and then delivers their
// messages to each other until none is left. The driver carries out the resulting effects.
class Shard final : private CatalogFollower {
 public:
  explicit Shard(ShardSettings settings);

  // Processes one input. Appends the resulting effects to `effects`, and sets its wake_at_ms.
  void step(ShardInput input, const Now& now, ShardEffects& effects);
  // Tells the shard how much memory all large message bodies of the process use, counting each shared body once. Later
  // steps use this to decide on paging. Without this call, the shard assumes that its queues share no bodies.
  void set_large_body_bytes(std::size_t bytes) { queues_.paging().set_large_body_bytes(bytes); }
  // Aborts if the state breaks an invariant of the catalog, a queue or a mirror. It may be called between any two
  // steps, and has no effect on them. It visits all messages in memory, so optimised servers do not call it.
  void check_invariants();

  // After a Shutdown input: whether the shard may stop. That requires that no client work is left, that the store is up
  // to date (or failing), and that the other nodes know of the shutdown or do not need to.
  bool can_stop(Instant now) const {
    const bool is_stored =
        (!wal_tracker_.has_direct_writes() && store_scheduler_.is_up_to_date()) || store_scheduler_.is_failing();
    // Dead messages that are not persistent, or whose queue was deleted, would be lost.
    const bool are_queues_done = !queues_.has_later_work() || !may_queues_serve();
    return sessions_.idle() && !delivery_.interrupted() && are_queues_done && is_stored && control_->has_left(now);
  }

  // The number of publishes without confirms that may not have reached their queues yet, and would be lost if this
  // process ended now.
  std::uint64_t waiting_publishes() const;
  // The current size of each buffer outside the queues in which messages wait.
  std::vector<WaitingBytes> waiting_bytes() const;

  // Read-only accessors for the driver and the tests.
  std::size_t queue_count() const { return queues_.size(); }
  const broker::Catalog& catalog() const { return replica_.catalog(); }
  const QueueHost& queues() const { return queues_; }
  const SessionHost& sessions() const { return sessions_; }
  const RepairCounts& repair_counts() const { return repairs_.counts(); }
  const ScrubCounts& scrub_counts() const { return scrubber_.counts(); }
  // Returns this node's controller. Null on other shards than the controller shard, and before the first step.
  const cluster::Controller* controller() const { return control_->controller(); }
  const ShardSettings& settings() const { return settings_; }
  // Returns the host of the service registry. Null except on the controller shard.
  const RegistryHost* registry() const { return control_->registry(); }
  bool serving() const { return control_->is_serving() && !replica_.is_rejoining(); }
  // Whether messages of a discarded generation still have to be sent to their queues' owners.
  bool is_replaying() const { return reconciler_.is_changing_generation() || !reconciler_.replay().idle(); }
  // Other nodes that do not process what this shard sends them.
  const std::vector<NodeId>& stalled_nodes() const { return shard_sender_.windows().stalled(); }
  // The alarms of this node (a set of broker::session::Alarm), as far as this shard knows.
  std::uint8_t own_alarms() const { return flow_.alarms().own(); }
  std::uint64_t alarms_raised() const { return flow_.alarms().raised(); }
  // The alarms that currently block publishers, raised by any node (a set of broker::session::Alarm).
  std::uint8_t blocking_alarms() const { return flow_.alarms().blocking(); }

 private:
  // ---- inputs (shard.cpp) ----

  void on(BatchReceived& input);
  void on(PeerBatchReceived& input) { on_batch({input.from, input.batch.from}, input.batch); }
  void on(PeerReset& input) { execute(DropPeer{{input.node, input.ended}}); }
  void on(Tick& input);
  void on(ResourceUsage& input);
  void on(Shutdown& input);
  void on(WalDurable& input);
  void on(WalSegmentStarted& input) { wal_tracker_.on_segment_started(input.segment, input.position); }
  void on(WalHealth& input);
  void on(StoreJobDone& input);
  void on(ChunkReply& input);
  // Passes a chunk that was read from the store, and repaired if necessary, to its queue. Logs any lost messages.
  void deliver_chunk(const ChunkReply& reply);
  void on(RefuseClients& input) { follow(replica_.refuse_clients(input.on)); }
  void on(SetConsumerTimeout& input) { settings_.session.consumer_timeout_ms = input.timeout_ms; }
  void on(RunQuery& input);
  // Passes client input to the sessions, and any other input to the control plane.
  template <class Input>
  void on(Input& input) {
    if constexpr (requires { sessions_.on(input); })
      sessions_.on(input);
    else
      control_->on_input(std::move(input));
  }

  // ---- the event loop (shard.cpp, shard_routing.cpp) ----

  bool route_all();
  // Whether the queues may process input. False before they have started, and while this node may have lost their
  // ownership.
  bool may_queues_serve() const;
  void on_batch(ShardAddress from, ShardBatch& batch);
  auto accept_batches() {
    return [this](ShardAddress from, ShardBatch& batch) {
      pending_.add(from.node, batch);
      if (batch.publish_bytes != 0) shard_sender_.add_owed_credit(from, batch.publish_bytes);
    };
  }
  void resume_deferred_consumer();
  void deliver_queue_commands();
  // The three functions below deliver commands to a local queue, forward them or hold them back. Requires: all commands
  // are for the same queue.
  void deliver_outgoing(std::span<broker::AddressedCommand> commands);
  void deliver_or_forward(std::span<broker::AddressedCommand> commands);
  void deliver_behind_barriers(std::span<broker::AddressedCommand> commands);
  // Publishes pending client or node events to amq.rabbitmq.event. Returns whether there were any.
  bool publish_events();
  // Tells the control plane, once per generation, that a user was served. Returns whether this call sent the report.
  bool report_use();
  // Whether the InternalPublisher has waiting messages, and their queues can take more.
  bool may_publish_waiting() const;
  void deliver_session_events();
  void deliver_to_service(broker::Service service, const broker::QueueEvent& event);
  SessionRef address_of(broker::Service service) const {
    return {broker::session_id(service), settings_.identity.self, settings_.shard};
  }
  // Stops waiting for confirms of the publishes that former queue owners have forwarded to the node `owner`.
  void fail_forwarded(NodeId owner);
  void store_history();
  void replay_divergent(bool may_publish);
  void repair_chunks();
  void send_probe(const OrderBarriers::Probe& probe);
  void release_barriers();
  void collect_effects(ShardEffects& effects);
  bool must_store_wait() const;
  void collect_storage_effects(ShardEffects& effects);
  Instant deadline() const;

  // ---- the catalog (shard_catalog.cpp) ----

  void follow(const CatalogActions& actions) override;
  void replace_catalog(const broker::CatalogImage& image, std::vector<DivergentQueue> divergent) override;
  bool set_peer_states(const broker::PeerStates& peers) override;
  void set_cluster_state(const broker::ClusterState& cluster_state) override;
  void release_held_batches() override { pending_.held_batches.release(catalog(), accept_batches()); }

  void execute(const StartQueues& action);
  void execute(const DropQueue& action);
  void execute(const AwaitPeer& action);
  void execute(const DropPeer& action);
  void execute(const ResolvePeer& action);
  void execute(const EndWaits& action);
  void execute(const RestartPeer& action) { fail_forwarded(action.node); }
  void execute(const ChangeOwners& action);
  void execute(const CompareGenerations& action);
  void execute(const ReviewMissingQueue& action);
  void execute(const ReportUnsyncedPromotion& action) { queues_.on_unsynced_promotion(action.queue); }
  void execute(const WriteLog& action) { pending_.log.push_back(action.line); }
  // Passes any other catalog action to the sessions if they handle it, and otherwise to the queue reconciler.
  template <class Action>
  void execute(const Action& action) {
    if constexpr (requires { sessions_.execute(action); })
      sessions_.execute(action);
    else
      reconciler_.execute(action, now_, host_effects());
  }

  HostEffects host_effects() {
    return {pending_.queue_commands,
            pending_.requeued_commands,
            pending_.session_events,
            pending_.proposals,
            pending_.history,
            wal_tracker_.records(),
            wal_tracker_.events_when_durable(),
            store_scheduler_.erased_chunks(),
            pending_.outbound_replication,
            store_scheduler_.chunk_requests(),
            wal_tracker_.next_write(),
            wal_tracker_.durable_writes(),
            &wal_tracker_.queues_of_events(),
            shard_sender_.windows().stalled(),
            shard_sender_.windows().overloaded(),
            flow_.is_disk_behind(),
            settings_.thresholds.deferred_bytes,
            settings_.thresholds.long_batch_bytes()};
  }
  RepairEffects repair_effects() {
    return {pending_.outbound_replication, store_scheduler_.chunk_requests(), pending_.log};
  }

  ShardSettings settings_;
  CatalogReplica replica_;
  broker::Router router_;
  Rng rng_;
  Now now_;
  std::uint64_t used_generation_ = 0;  // the last generation that report_use() has reported
  bool is_stopping_ = false;
  PendingMessages pending_;
  CommandDelivery delivery_;
  ShardSender shard_sender_;
  Timers timers_;
  WalTracker wal_tracker_;
  broker::DeferredConsumers deferred_consumers_;
  QueueHost queues_;
  QueueReconciler reconciler_;
  ChunkRepairs repairs_;
  Scrubber scrubber_;
  StoreScheduler store_scheduler_;
  SessionHost sessions_;
  std::unique_ptr<ControlPort> control_;  // the shard's interface to the control plane; never null
  InternalPublishers publishers_;
  OrderBarriers order_barriers_;
  Resender resender_;
  ShardQueries queries_;
  Forwarder forwarder_;
  FlowControl flow_;
  broker::CatalogVersion checked_catalog_;  // the catalog version that check_invariants() last checked
};

}  // namespace warren::shard
