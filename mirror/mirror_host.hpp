// Hosts the mirrors of other nodes' queues on one shard. The check that fences a former owner is here
// (docs/internals/failover.md, invariant 2).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/confirms.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/storage/paging_list.hpp"
#include "mirror/digest_scan.hpp"
#include "mirror/mirror.hpp"

namespace warren::mirror {

// The outputs of a MirrorHost, and the shard state that it depends on. Requires: the referenced objects outlive the
// call. The host only appends to them.
struct MirrorHostEffects {
  broker::WalRecordWriter& wal;
  std::vector<broker::ChunkKey>& erased_chunks;
  std::vector<OutboundReplication>& outbound_replication;
  std::vector<broker::ChunkRequest>& loads;
  std::uint64_t next_write = 1;  // the number of the WAL write that will contain the records
  broker::DurableWrites durable = {};
  bool is_disk_behind = false;  // the local disk cannot keep up, so mirrors refuse batches
  // The limit for Mirror::deferred_bytes() of all mirrors together. It is exceeded by at most one batch.
  std::size_t deferred_bytes_max = SIZE_MAX;
};

// Dispatches each replication message to its mirror, and sends the mirrors' acks. Acks are not sent per batch, but once
// at the end of a step, and again after a WAL fsync. Two lists track the mirrors that owe an ack, so that a step does
// not visit idle mirrors.
class MirrorHost {
 public:
  // Requires: the arguments outlive this.
  MirrorHost(const broker::Catalog& catalog, broker::PagingLists& paging) : catalog_(catalog), paging_(paging) {}

  // Creates a mirror with these contents. Requires: this shard hosts no mirror of the queue yet.
  void add(const broker::QueueDefinition& definition, const broker::QueueSettings& settings,
           broker::QueueContents contents);
  // Erases the mirror and its messages, if this shard hosts it. `reserved`: the positions of divergent messages, which
  // are excluded from the removal.
  void drop(QueueId id, MirrorHostEffects effects, const broker::PositionSet& reserved = {});
  // Moves the mirror's contents out and erases the mirror. Requires: this shard hosts the mirror.
  broker::QueueContents take(QueueId id);
  // Call in each step. If the wall clock was set back, postpones the expiry of in-memory messages so that it keeps its
  // wall-clock time, as for messages in chunks. Deadlines recovered from disk were converted with the wall clock at
  // startup, which is often corrected soon afterwards. Without this, a promoted mirror would expire its messages early,
  // on all replicas.
  void follow_wall_clock(const Now& now);
  // Whether this node's previous process shut down cleanly. Mirrors report this in elections (see VersionResponse).
  void set_stopped_in_order(bool on) { has_stopped_in_order_ = on; }
  bool has_stopped_in_order() const { return has_stopped_in_order_; }
  // The number of damaged replicas that a catch-up has repaired since this process started.
  std::uint64_t repaired_replicas() const { return repaired_replicas_; }

  // Returns null if this shard hosts no mirror of the queue.
  Mirror* find(QueueId id) {
    LocalMirror* found = find_local(id);
    return found == nullptr ? nullptr : &found->mirror;
  }
  const Mirror* find(QueueId id) const { return const_cast<MirrorHost*>(this)->find(id); }
  broker::PagedMessages* find_paged(QueueId id) {
    LocalMirror* found = find_local(id);
    return found == nullptr ? nullptr : &found->paged;
  }
  template <class Visit>
  void for_each_id(Visit&& visit) const {
    mirrors_.for_each([&](QueueId id, const std::unique_ptr<LocalMirror>&) { visit(id); });
  }

  // Handles a message from the queue's owner. Ignores it if the mirror is in another epoch. If this shard hosts no such
  // mirror, only the requests of an election or merge get an answer, which reports an empty replica.
  void on_replication(NodeId from, const ReplicationMessage& message, const Now& now, MirrorHostEffects effects,
                      const broker::PositionSet& reserved = {});
  // Continues a mirror's digest scan with the chunk that the scan requested from the store.
  void on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages,
                       MirrorHostEffects effects);

  // Whether any mirror may owe an ack, so that send_acks() must be called.
  bool has_work() const { return !ack_due_.empty(); }
  // Sends one ack per mirror with input since the last call.
  void send_acks(MirrorHostEffects effects);
  // Schedules the acks that were waiting for the WAL. Call it when more WAL writes have become durable; send_acks()
  // must follow.
  void on_wal_durable();
  // Set while messages arrive faster than they can be paged out. Mirrors that are catching up then ack no batch as
  // durable. This applies backpressure to their owners' catch-ups, which no resource alarm does. send_acks() must
  // follow if has_work().
  void set_paging_behind(bool is_behind);
  bool is_paging_behind() const { return is_paging_behind_; }

  std::size_t deferred_bytes() const { return deferred_bytes_; }
  void check_invariants() const;

 private:
  struct LocalMirror {
    LocalMirror(QueueRef ref, std::size_t levels, bool durable, bool is_first_replica)
        : mirror(ref, levels, durable, is_first_replica) {}

    Mirror mirror;
    broker::PagedMessages paged{mirror};
    NodeId owner;                           // the sender of the last message that was accepted
    std::optional<DigestScan> digest_scan;  // the running scan for the owner's DigestRequest
    std::size_t deferred_bytes = 0;         // Mirror::deferred_bytes() after the last replication message
    // ack_due or is_pending is set while the mirror has unacked batches, unless its queue is deleted.
    bool ack_due = false;     // the mirror is listed in ack_due_
    bool is_pending = false;  // the mirror is listed in pending_
  };

  LocalMirror* find_local(QueueId id) {
    std::unique_ptr<LocalMirror>* found = mirrors_.find(id);
    return found == nullptr ? nullptr : found->get();
  }
  void erase(LocalMirror& hosted);
  void request_ack(LocalMirror& hosted);
  void request_pending_acks();
  void on_verify_request(LocalMirror& hosted, const ReplicationBody& content, MirrorHostEffects effects,
                         std::vector<ReplicationMessage>& replies);
  void continue_digest(LocalMirror& hosted, MirrorHostEffects effects, std::vector<ReplicationMessage>& replies);

  const broker::Catalog& catalog_;
  broker::PagingLists& paging_;
  FlatMap<QueueId, std::unique_ptr<LocalMirror>> mirrors_;
  // The existing queues whose mirror this process has dropped. The WAL contains a removal of their messages, and a
  // later mirror may receive the same messages again, so it must be constructed with `is_first_replica` false.
  std::set<QueueId> dropped_;
  std::vector<QueueId> ack_due_;    // mirrors with input or an fsync since the last send_acks()
  std::vector<QueueId> pending_;    // mirrors with acks that wait for the WAL or for paging
  std::size_t deferred_bytes_ = 0;  // the total size of all mirrors' deferred catch-up batches
  // The lowest observed value of wall clock minus monotonic clock. Tracking the minimum means that a clock that jumps
  // forward and back again changes no deadline.
  std::optional<std::int64_t> lowest_lead_ms_;
  bool is_paging_behind_ = false;
  bool has_stopped_in_order_ = false;
  std::uint64_t repaired_replicas_ = 0;
};

}  // namespace warren::mirror
