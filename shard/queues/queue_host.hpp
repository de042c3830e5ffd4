// Hosts the queues and mirrors of one shard, and carries out their effects.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/features.hpp"
#include "base/flat_map.hpp"
#include "base/log_line.hpp"
#include "base/rng.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/exchange/router.hpp"
#include "broker/queue/consumers/window_reserve.hpp"
#include "broker/queue/dropped_messages.hpp"
#include "broker/queue/queue.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/stream/stream_context.hpp"
#include "mirror/mirror_host.hpp"
#include "mirror/owner_transfers.hpp"
#include "mirror/replicator.hpp"
#include "mirror/verification.hpp"
#include "shard/dead_letters/dead_letter_service.hpp"
#include "shard/divergent/divergent_messages.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/queues/host_effects.hpp"
#include "shard/queues/local_queue.hpp"
#include "shard/queues/queue_deletions.hpp"
#include "shard/queues/queue_elections.hpp"
#include "shard/queues/queue_gate.hpp"
#include "shard/queues/queue_paging.hpp"
#include "shard/queues/queue_size_tracker.hpp"
#include "shard/queues/queue_statistics.hpp"
#include "shard/queues/queue_sweep.hpp"
#include "shard/queues/served_queue.hpp"
#include "shard/queues/timers.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// Computes the effective settings of a queue or mirror from its definition, its policy (null if there is none) and this
// node's storage settings.
broker::QueueSettings hosted_settings(const broker::Catalog& catalog, const StorageSettings& storage,
                                      const broker::QueueDefinition& definition, const broker::EffectivePolicy* policy);

// Hosts the queues and mirrors of one shard. Requires: the constructor's references outlive this object.
class QueueHost {
 public:
  QueueHost(const broker::Catalog& catalog, broker::Router& router, Timers& timers, const StorageSettings& storage,
            const Thresholds& thresholds, ShardIndex shard = 0, NodeId self = {},
            broker::DeferredConsumers* deferred_consumers = nullptr,
            Instant wait_limit_ms = broker::timeouts::kDefaultWaitLimit_ms)
      : catalog_(catalog),
        self_(self),
        timers_(timers),
        storage_(storage),
        thresholds_(thresholds),
        paging_(storage, thresholds, shard),
        mirrors_(catalog, paging_.lists()),
        divergent_(paging_.lists()),
        transfers_(catalog),
        deletions_(catalog, self, shard, wait_limit_ms),
        window_reserve_(self),
        catch_up_budget_(thresholds.catch_up_bytes),
        elections_({catalog, storage, mirrors_, divergent_, gate_, deletions_, removals_, last_replication_id_,
                    is_registered_},
                   thresholds),
        streams_{{broker::session_id(broker::Service::stream_commits), self, shard}},
        deferred_consumers_(deferred_consumers),
        removals_(catalog),
        gate_(wait_limit_ms, removals_, thresholds),
        dead_letters_(catalog, router, queues_, removals_, thresholds),
        statistics_(catalog) {}

  // Refills the work budgets; must be called at the start of each shard step. `interval` is the current statistics
  // interval, or 0 if no history is kept.
  void begin_step(broker::StatsInterval interval, const Now& now) {
    dead_letters_.begin_step(now);
    statistics_.begin_step(interval, queues_.size(), now.instant_ms);
    sweep_.work().refill();
    streams_.work.refill(WorkBudget::kStepUnits / 2);
    mirrors_.follow_wall_clock(now);
  }

  // Must be called before the recovered queues are created. `has_stopped_in_order`: the previous process of this node
  // shut down gracefully. `last_in_sync`: the in-sync set that it last knew for each classic queue whose local replica
  // is damaged.
  void start(bool has_stopped_in_order, std::map<QueueId, mirror::StoredInSync> last_in_sync, const Now& now) {
    mirrors_.set_stopped_in_order(has_stopped_in_order);
    mirrors_.follow_wall_clock(now);
    elections_.start(std::move(last_in_sync), now.instant_ms);
  }
  // Suspends these queues: they do not serve clients, and their mirrors on this shard accept no replication. Must be
  // called before start().
  void suspend(std::set<QueueId> queues) { suspended_ = std::move(queues); }
  // The number of suspended queues that still exist in the catalog.
  std::size_t suspended_count() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(suspended_, [this](QueueId id) { return catalog_.queue(id) != nullptr; }));
  }
  // Sets whether the catalog lists this process. Until it does, the epochs in the catalog may belong to an earlier
  // process of this node, and no queue may continue such an epoch.
  void set_registered(bool is_registered) { is_registered_ = is_registered; }
  // Creates a queue that this shard owns. `contents`: the messages that this node already holds, for example in a
  // mirror.
  void create(const broker::QueueDefinition& definition, const Now& now,
              std::optional<broker::QueueContents> contents = {});
  // Loads recovered contents into a queue or mirror that was just created, or else into a new mirror. Requires: the
  // catalog contains the queue, and the shared bodies are restored.
  void restore(broker::RecoveredQueue recovered, const Now& now);
  // Applies changes of policies and peers to as many queues as the step's work budget allows. Every other queue catches
  // up before its next input, or in a later call. end_batch() must follow.
  void sweep_queues(SweepScope scope, const Now& now, HostEffects effects);
  // Like sweep_queues() after a change of policies, but may leave out the queues of other vhosts.
  void sweep_vhost(VhostId vhost, const Now& now, HostEffects effects);

  // Delivers commands to their queue, dropping those that were valid only in an earlier epoch. Returns false if this
  // shard does not own the queue. Requires: all commands are for the same queue.
  bool step(std::span<broker::AddressedCommand> commands, const Now& now, HostEffects effects);
  // phase() returns the queue's phase, and admit_job() whether an operator's job may remove messages from the queue
  // now. Both require that this shard owns the queue.
  broker::QueuePhase phase(QueueId id) const { return phase_of(*find(id)); }
  const QueueGate& gate() const { return gate_; }
  QueueGate::Verdict admit_job(QueueId id) const { return gate_.admit_job(id, phase(id)); }
  // Removes ready messages for an operator's job; see Queue::remove_ready(). end_batch() must follow. Requires:
  // admit_job() returns `run`.
  std::size_t remove_ready(QueueId id, broker::Priority priority, std::span<const broker::Removal> removals,
                           const Now& now, HostEffects effects);
  // Returns the position below which a move job may already have copied messages to another queue without removing
  // them, either because they predate this owner or because the outcome of a copy was unknown. Requires: this shard
  // owns the queue.
  Position& copied_end(QueueId id) { return find(id)->copied_end; }
  // Finishes the work of every queue that has had input since the last call, including its replication and timers, and
  // routes dead letters.
  void end_batch(const Now& now, Rng& rng, HostEffects effects);
  void tick(QueueId id, const Now& now, HostEffects effects);
  DeadLetterService& dead_letters() { return dead_letters_; }
  const DeadLetterService& dead_letters() const { return dead_letters_; }

  // Requeues the unacked messages of that node's sessions, because the batch stream with the node was reset.
  // end_batch() must follow. Like policies, peer changes are applied over several steps, but reach each queue before
  // its next input.
  void on_peer_reset(NodeId node, const Now& now, HostEffects effects, bool ended = true);
  // The node is down or unreachable, so replication and elections continue without it. Its sessions keep their
  // consumers and unacked messages.
  void on_peer_absent(NodeId node, const Now& now, HostEffects effects);
  // Tells the queues that the process of an absent node has ended, so its consumers cannot return.
  void on_node_ended(NodeId node, const Now& now, HostEffects effects);

  // ---- deletions (queue_host_deletions.cpp) ----

  // The queue was deleted: cancels its consumers and drops its contents.
  void on_deleted(QueueId id, HostEffects effects);
  // Handles the controller's answer to a deletion that one of this shard's queues has proposed. end_batch() must
  // follow.
  void on_deletion_result(const broker::DeletionResult& result, HostEffects effects);
  // Takes the proposal, and returns true, if it would delete exclusive queues that must first pass on their dead
  // letters. It then reappears in HostEffects::proposals. end_batch() must follow.
  bool postpone(broker::CatalogProposal& proposal, const Now& now, HostEffects effects);
  QueueDeletions& deletions() { return deletions_; }

  // ---- mirrors (queue_host_replication.cpp) ----

  // Makes this shard host the queue, a mirror of it or neither, as the definition says. end_batch() must follow. While
  // this node is marked as down, no replica is dropped, because it may be needed later; call this again when the node
  // is back.
  void reconcile(const broker::QueueDefinition& definition, NodeId self, const Now& now, HostEffects effects);
  // Notes that this shard's out-of-sync mirror is being promoted to owner, so that its missing messages can be reported
  // as lost. Must precede the reconcile() that promotes the mirror.
  void on_unsynced_promotion(QueueId id) { elections_.on_unsynced_promotion(id); }
  // Transfers every queue to an in-sync mirror, if one can take it over. Returns whether a transfer is in progress.
  bool transfer_all(const Now& now, HostEffects effects);
  // Transfers one queue to its mirror on node `to`. A queue that has just arrived from another node first stays for two
  // seconds, because commands in flight to its former owner could otherwise arrive out of order. Returns false if this
  // shard does not own the queue, or that node cannot take it over now.
  bool transfer(QueueId id, NodeId to, const Now& now);
  const mirror::OwnerTransfers& transfers() const { return transfers_; }
  // Restarts replication to the mirrors on that node. Each queue interrupts its replication at its next input or in
  // sweep_queues(), and starts again in the following end_batch(), unless the node is stalled.
  void restart_replication(NodeId node);
  // The node is back online. Queues that have a member on it resume replication, and may regain their majority.
  void on_peer_found(NodeId node) {
    if (catalog_.node_reachable(node)) elections_.absences().on_found(node);
    if (catalog_.counters().has_had_members || elections_.may_await_node())
      sweep_.add(PeerEvent{PeerEvent::Kind::found, node});
  }
  // Handles a message between an owner and a mirror.
  void on_replication(NodeId from, mirror::ReplicationMessage& message, const Now& now, HostEffects effects);
  // Call when more WAL writes have become durable. Releases the confirms and mirror acks that were waiting for them.
  void on_wal_durable(HostEffects effects);
  // Tells a stream that the commit that it requested is complete. end_batch() must follow.
  void on_stream_committed(const broker::StreamCommitted& commit, const Now& now);
  const mirror::MirrorHost& mirrors() const { return mirrors_; }
  const mirror::CatchUpBudget& catch_up_budget() const { return catch_up_budget_; }
  // Whether this shard owns the queue, but has not finished the election that checks whether its replica is the most
  // recent.
  bool is_candidate(QueueId id) const { return find(id) != nullptr && find(id)->candidate() != nullptr; }
  // Returns the version and trust level of this shard's replica of the queue, or nothing if the shard hosts no replica.
  std::optional<broker::ReplicaState> replica_state(QueueId id) const;
  // Whether this shard owns the queue, and deleting the queue and this node's data would lose none of its messages.
  bool is_known_empty(QueueId id) const;
  // Returns the log lines about elections that were produced since the last call.
  LogLines take_log() { return elections_.take_log(); }
  // Returns the queue's replicator. Null if this shard does not own the queue, or the queue has no mirrors.
  const mirror::Replicator* replicator(QueueId id) const;

  // ---- divergent messages (queue_host_storage.cpp) ----

  // If this shard owns the queue, turns it into a mirror without an owner: its messages are kept, but neither expire
  // nor are delivered. The queue need not exist in the catalog. A later reconcile() turns the mirror back into a queue.
  void keep_as_replica(const broker::QueueDefinition& definition, HostEffects effects);
  // Marks this shard's replica as damaged, because its version comes from a discarded generation and proves nothing in
  // the current one. An owned queue becomes a mirror; reconcile() must follow.
  void mark_damaged(const broker::QueueDefinition& definition, HostEffects effects);
  // Takes the divergent messages out of this shard's queue or mirror. If there are any, the remaining contents become a
  // mirror; reconcile() must follow.
  HeldMessages& hold_divergent(DivergentQueue queue, HostEffects effects);
  DivergentMessages& divergent() { return divergent_; }
  const DivergentMessages& divergent() const { return divergent_; }

  // Whether end_batch has work.
  bool has_work() const {
    return !dirty_.empty() || mirrors_.has_work() || catch_up_budget_.has_turns() || dead_letters_.has_work() ||
           streams_.can_continue();
  }

  // Whether end_batch will have work in the next step, even without input.
  bool has_later_work() const {
    return dead_letters_.has_later_work() || mirrors_.has_work() || !streams_.interrupted.empty();
  }

  // Whether messages of purged or deleted queues still have to be freed, or policies and changes of peers applied.
  bool has_background_work() const { return !dropped_.empty() || !sweep_.idle(); }
  void free_dropped(std::int64_t work_units) {
    WorkBudget work;
    work.refill(work_units);
    if (!dropped_.empty()) dropped_.free_some(work);
  }

  // ---- comparing a queue with its mirrors ----

  // Starts comparing the queue with its mirrors, unless a comparison is already running. The comparison times out at
  // `until`. end_batch() must follow. Returns false if this shard does not own the queue.
  bool verify(QueueId id, Instant until);
  // Returns the running or finished comparison of the queue with its mirrors. Null if none was started, or this shard
  // no longer owns the queue.
  const mirror::Verification* verification(QueueId id) const;
  void drop_verification(QueueId id);

  // ---- storage (queue_host_storage.cpp) ----

  // The sizes of the queues that this shard owns. Measures again only the queues that had input since the last call.
  cluster::QueueSizes measure_sizes();
  QueuePaging& paging() { return paging_; }
  const QueuePaging& paging() const { return paging_; }
  // Calls visit(PagedMessages&) for the divergent messages of a queue, and then for the queue or mirror here.
  template <class Visit>
  void for_each_paged(QueueId id, const Visit& visit) {
    divergent_.for_each_of(id, visit);
    if (broker::PagedMessages* paged = find_paged(id)) visit(*paged);
  }
  // Adds to the job the queue's data from one WAL segment that is not in the store yet, up to about `bytes_max` of
  // messages. Returns false if more messages remain.
  bool flush_range(QueueId id, const SegmentRange& span, std::size_t bytes_max, const Now& now, StoreJob& job);
  // Tells the queues and mirrors that the store has committed the job, so that the chunks in it are now on disk.
  void on_job_committed(const StoreJob& job);
  // Slows down the catch-ups of this shard's mirrors while messages arrive faster than they can be paged out.
  void pace_catch_ups(bool is_paging_behind) { mirrors_.set_paging_behind(is_paging_behind); }
  // Requests the chunks that will soon be needed by the queues that have had input since the last call. Chunks that are
  // needed only for dead-lettering are not read while paging is behind, because they would fill the memory of the
  // target queues.
  void request_chunks(std::vector<broker::ChunkRequest>& loads, bool paging_is_behind = false);
  // Returns the messages of this shard's queue or mirror, or null if it hosts neither.
  const broker::QueueMessages* messages_of(QueueId id) const {
    const LocalQueue* hosted = find(id);
    return hosted == nullptr ? mirrors_.find(id) : &hosted->paged.messages;
  }
  // Passes a chunk that was read from the store, and may be corrupt, to the queue or mirror that requested it. Returns
  // the number of messages lost to corruption.
  std::uint32_t on_chunk_loaded(const ChunkReply& read, const Now& now, HostEffects effects);
  // Returns the chunks that have waited at the gate. They must be passed to on_chunk_loaded() again.
  std::vector<ChunkReply> take_released_chunks() { return gate_.take_released_chunks(); }
  // Sets the queues with a chunk under repair. These queues do not release the retained replicas that the repair may
  // need.
  void set_open_repairs(mirror::OpenRepairs repairs);
  bool has_open_repairs() const { return elections_.has_open_repairs(); }

  bool has(QueueId id) const { return queues_.contains(id); }
  bool has_any(QueueId id) const { return has(id) || mirrors_.find(id) != nullptr; }
  // Returns the queue's message counters. Null if this shard does not own the queue, or the queue has never had a
  // message.
  const broker::QueueTraffic* traffic(QueueId id) const {
    const LocalQueue* hosted = find(id);
    return hosted == nullptr ? nullptr : hosted->traffic.get();
  }
  // The last statistics interval in which the queue received a command or was created. Requires: this shard owns the
  // queue.
  broker::StatsInterval last_used(QueueId id) const { return find(id)->last_used; }
  broker::RemovalRecorder& removals() { return removals_; }
  const broker::RemovalRecorder& removals() const { return removals_; }
  const QueueStatistics& statistics() const { return statistics_; }
  // Returns the queue with this id. Requires: this shard owns the queue.
  const broker::Queue& queue(QueueId id) const { return *(*queues_.find(id))->queue; }
  // Calls visit(QueueId) for queues and mirrors, in no particular order.
  template <class Visit>
  void for_each(Visit&& visit) const {
    queues_.for_each([&](QueueId id, const std::unique_ptr<LocalQueue>&) { visit(id); });
    mirrors_.for_each_id(visit);
  }
  std::size_t size() const { return queues_.size(); }

  // Aborts if a queue or mirror breaks an invariant. This is slow, because it visits all messages in memory.
  void check_invariants() const;

 private:
  // Provides access to an up-to-date queue for the duration of one QueueHost call.
  //
  // A change of policies or of a peer concerns every queue, but a step has no time to visit them all (QueueSweep). So
  // a queue may be behind, and must catch up before it gets an input or produces an output. Otherwise it could, for
  // example, deliver to a consumer of a node that is known to be gone. An OpenQueue exists only for a queue that this
  // shard owns and that has caught up, and it is the only source of the effects that a call of the queue needs.
  class OpenQueue {
   public:
    // False if this shard does not own the queue. No other member function may be called in that case.
    explicit operator bool() const { return hosted_ != nullptr; }
    LocalQueue& operator*() const { return *hosted_; }
    LocalQueue* operator->() const { return hosted_; }

    // Returns the effects for one input to the queue, and lists the queue for the next end_batch().
    broker::QueueEffects begin_input() const {
      host_.mark_dirty(*hosted_);
      return host_.queue_effects(*hosted_, effects_);
    }
    // Returns the effects without listing the queue for end_batch(). For use in end_batch() itself, and when the queue
    // is deleted.
    broker::QueueEffects last_effects() const { return host_.queue_effects(*hosted_, effects_); }

   private:
    friend class QueueHost;
    OpenQueue(QueueHost& host, QueueId id, LocalQueue* hosted, const HostEffects& effects)
        : served_(host.catalog_, id), host_(host), hosted_(hosted), effects_(effects) {}

    ServedQueue served_;  // names the queue in an abort report, even if this shard hosts only a mirror
    QueueHost& host_;
    LocalQueue* hosted_;
    const HostEffects& effects_;
  };

  // Opens the queue after applying pending peer changes, which is sufficient for replicating or removing the queue.
  // Requires: `effects` outlives the result.
  OpenQueue open(QueueId id, const HostEffects& effects);
  // Like open(), but also applies a pending policy change, as needed before commands, timers and chunks from the store.
  // Requires: `effects` outlives the result.
  OpenQueue open_with_policy(QueueId id, const Now& now, const HostEffects& effects);
  // Looks up a queue without applying pending changes, so use it only for bookkeeping that no sweep affects. Null if
  // this shard does not own the queue.
  LocalQueue* find(QueueId id);
  const LocalQueue* find(QueueId id) const {
    const std::unique_ptr<LocalQueue>* found = queues_.find(id);
    return found == nullptr ? nullptr : found->get();
  }
  // Builds the effects for a call into the queue. Only OpenQueue, apply_policy() and apply_peer_changes() may use it.
  broker::QueueEffects queue_effects(LocalQueue& hosted, const HostEffects& effects);
  void apply_policy(LocalQueue& hosted, const Now& now, HostEffects effects);
  void apply_peer_changes(LocalQueue& hosted, HostEffects effects);
  broker::QueuePhase phase_of(const LocalQueue& hosted) const;
  broker::QueuePhase phase_of(const LocalQueue& hosted, broker::Majority majority) const;
  void update_gate(LocalQueue& hosted, const Now& now, const HostEffects& effects);
  // Gives commands to the queue, and starts the deletion that the last one may request.
  void run_commands(const OpenQueue& hosted, std::span<broker::AddressedCommand> commands, const Now& now,
                    HostEffects effects);
  void start_deletions(HostEffects effects);
  void drain_before(const broker::Delete& request, LocalQueue& hosted, const Now& now);
  // Starts a drain if a deletion must wait for dead letters. Returns whether the queue is draining.
  bool drain(LocalQueue& hosted, const Now& now);
  void step_drain(const LocalQueue& hosted, std::size_t finished, const Now& now, const HostEffects& effects);
  void make_persistent(std::span<broker::AddressedCommand> commands);

  // The nodes that are cut off from this node at present, but whose consumers may resubscribe later.
  std::span<const NodeId> away_nodes();
  std::span<const NodeId> running_nodes();
  // Refreshes the cached results of away_nodes() and running_nodes() if the catalog has changed.
  void list_nodes();
  void mark_dirty(LocalQueue& hosted);
  void schedule(LocalQueue& hosted);
  // When tick() is due for the queue, its gate, its replicator, its transfer or its verification.
  Instant deadline_of(const LocalQueue& hosted) const;
  void erase(LocalQueue& hosted, const HostEffects& effects);
  void check_invariants(const LocalQueue& hosted) const;

  void reconcile_as_owner(const broker::QueueDefinition& definition, const Now& now, HostEffects effects);
  void reconcile_as_mirror(const broker::QueueDefinition& definition, NodeId self, bool was_owner, HostEffects effects);
  void update_replicator(LocalQueue& hosted, const broker::QueueDefinition& definition, HostEffects effects);
  void apply_merge_batch(QueueId id, const Now& now, HostEffects effects);
  void step_release(const OpenQueue& hosted, const Now& now, HostEffects effects);
  void finish_replication(LocalQueue& hosted, broker::Majority majority, const Now& now, HostEffects effects);
  // Shortens deduplication windows until the keys fit their threshold.
  void evict_keys(const Now& now);
  void check_preferred_owner(LocalQueue& hosted, const Now& now);
  // Returns the messages of this shard's queue or mirror, or null if it hosts neither.
  broker::PagedMessages* find_paged(QueueId id);
  // Moves the contents out and erases the queue. If the queue is no longer in the catalog, its consumers are cancelled.
  // Requires: this shard owns the queue.
  broker::QueueContents take_contents(QueueId id, HostEffects effects);

  const broker::Catalog& catalog_;
  NodeId self_;
  Timers& timers_;
  const StorageSettings& storage_;
  const Thresholds& thresholds_;
  QueuePaging paging_;
  mirror::MirrorHost mirrors_;
  DivergentMessages divergent_;
  mirror::OwnerTransfers transfers_;
  QueueDeletions deletions_;                       // a queue is never being deleted and transferred at the same time
  broker::WindowReserve window_reserve_;           // the queues refer to it, so it must outlive them
  mirror::CatchUpBudget catch_up_budget_;          // the queues refer to it, so it must outlive them
  QueueElections elections_;                       // the queues refer to it, so it must outlive them
  broker::StreamContext streams_;                  // the queues refer to it, so it must outlive them
  broker::DeferredConsumers* deferred_consumers_;  // if null, consumers are never deferred
  LocalQueues queues_;
  LocalQueue* last_found_ = nullptr;               // caches the last result of find()
  mirror::ReplicationId last_replication_id_ = 0;  // the last id given to a replication or a verification
  std::vector<QueueId> pending_;                   // queues with events that wait for mirrors or the WAL
  std::vector<QueueId> dirty_;
  std::vector<QueueId> may_need_chunks_;  // queues with input since the last request_chunks()
  broker::RemovalRecorder removals_;
  QueueGate gate_;
  DeadLetterService dead_letters_;
  // The last message of this batch that make_persistent() has replaced, and its replacement.
  std::pair<broker::MessageRef, broker::MessageRef> made_persistent_;
  std::vector<broker::DeletionRequest> deletion_requests_;  // deletions requested by the last call into a queue
  std::vector<NodeId> away_nodes_;                          // the cached result of away_nodes(), as of nodes_version_
  std::vector<NodeId> running_nodes_;  // the cached result of running_nodes(), as of nodes_version_
  broker::CatalogVersion nodes_version_;
  bool is_registered_ = true;
  broker::DroppedMessages dropped_;
  QueueStatistics statistics_;
  QueueSizeTracker sizes_;
  std::vector<QueueId> resized_;  // queues with input since the last measure_sizes()
  std::set<QueueId> suspended_;
  QueueSweep sweep_;
};

}  // namespace warren::shard
