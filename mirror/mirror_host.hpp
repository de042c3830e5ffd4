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
#include "broker/queue/settings.hpp"
#include "broker/queue/storage/paging_list.hpp"
#include "mirror/digest_scan.hpp"
#include "mirror/mirror.hpp"

namespace warren::mirror {

// Requires: the referenced objects outlive the call. The host only appends to them.
struct MirrorHostEffects {
  broker::WalRecordWriter& wal;
  std::vector<broker::ChunkKey>& erased_chunks;
  std::vector<OutboundReplication>& outbound_replication;
  std::vector<broker::ChunkRequest>& loads;
  std::uint64_t next_write = 1;     // the WAL write that will have the records
  std::uint64_t durable_write = 0;  // WAL writes up to it are durable
  bool is_disk_behind = false;      // see MirrorEffects
  // The limit for Mirror::deferred_bytes() of all mirrors together. It is exceeded by at most one batch.
  std::size_t deferred_bytes_max = SIZE_MAX;
};

// Passes each replication message to its mirror, and sends the acks. A mirror is not asked for its ack after each
// batch, but once at the end of the step, and again after a sync of the WAL. Two lists name the mirrors that need this,
// so that a step does not visit the idle ones.
class MirrorHost {
 public:
  // Requires: the arguments outlive this.
  MirrorHost(const broker::Catalog& catalog, broker::PagingLists& paging) : catalog_(catalog), paging_(paging) {}

  // Requires: no mirror of the queue is here.
  void add(const broker::QueueDefinition& definition, const broker::QueueSettings& settings,
           broker::QueueContents contents);
  // Erases the mirror with its messages, if it is here. `reserved`: see MirrorEffects.
  void drop(QueueId id, MirrorHostEffects effects, const broker::PositionSet& reserved = {});
  // Moves the contents out and erases the mirror. Requires: it is here.
  broker::QueueContents take(QueueId id);
  // Call in each step. Deadlines from the disk were converted by the wall clock of the node's start, which is often
  // corrected soon afterwards. So when the clock is set back, deadlines in memory keep their time of day, as those in
  // chunks do. Otherwise a mirror that takes over would expire its messages early, on all copies.
  void follow_wall_clock(const Now& now);
  // See StampResponse.
  void set_stopped_in_order(bool on) { has_stopped_in_order_ = on; }
  bool has_stopped_in_order() const { return has_stopped_in_order_; }
  // The damaged copies that a catch-up has made whole, since this process started.
  std::uint64_t repaired_copies() const { return repaired_copies_; }

  // Null: it is not here.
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

  // A message from the queue's owner. Ignored if the mirror is not here, or in another epoch.
  void on_replication(NodeId from, const ReplicationMessage& message, const Now& now, MirrorHostEffects effects,
                      const broker::PositionSet& reserved = {});
  // A chunk that a mirror requested to compute digests.
  void on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages,
                       MirrorHostEffects effects);

  // Whether send_acks() has work.
  bool has_work() const { return !ack_due_.empty(); }
  // Sends one ack per mirror with input since the last call.
  void send_acks(MirrorHostEffects effects);
  // More WAL writes are durable. send_acks() must follow.
  void on_wal_durable();
  // While messages arrive faster than paging moves them out of memory, mirrors that are catching up report no batch as
  // durable. That stops their owners, which no alarm does. send_acks() must follow if has_work().
  void set_paging_behind(bool is_behind);
  bool is_paging_behind() const { return is_paging_behind_; }

  void check_invariants() const;

 private:
  struct LocalMirror {
    LocalMirror(QueueRef ref, std::size_t levels, bool durable, bool is_first_copy)
        : mirror(ref, levels, durable, is_first_copy) {}

    Mirror mirror;
    broker::PagedMessages paged{mirror};
    NodeId owner;                           // the sender of the last message that was accepted
    std::optional<DigestScan> digest_scan;  // requested by its owner
    std::size_t deferred_bytes = 0;         // of the mirror, after its last message
    // One of these two is set while the mirror has unacked batches, unless its queue is deleted.
    bool ack_due = false;     // is in ack_due_
    bool is_pending = false;  // is in pending_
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
  // The queues that still exist, and of which this process has dropped a mirror. The WAL has a removal of their
  // messages, and a later mirror may get the same ones again, so it is no first copy (Mirror::Mirror).
  std::set<QueueId> dropped_;
  std::vector<QueueId> ack_due_;    // mirrors with input or a sync since the last send_acks()
  std::vector<QueueId> pending_;    // mirrors with acks that wait for the WAL or for paging
  std::size_t deferred_bytes_ = 0;  // the sum over mirrors_
  // The lead is that of the wall clock over the monotonic one. A step forward and back again changes no deadline.
  std::optional<std::int64_t> lowest_lead_ms_;
  bool is_paging_behind_ = false;
  bool has_stopped_in_order_ = false;
  std::uint64_t repaired_copies_ = 0;
};

}  // namespace warren::mirror
