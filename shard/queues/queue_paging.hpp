// Moves messages of the queues and mirrors of one shard from memory to the store.
#pragma once

#include <algorithm>
#include <cstddef>
#include <limits>
#include <memory>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/storage/paging_list.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/storage/key_blocks.hpp"
#include "shard/storage/shared_bodies.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/store_jobs.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

class QueuePaging {
 public:
  // Requires: the references outlive this.
  QueuePaging(const StorageSettings& settings, const Thresholds& thresholds, ShardIndex shard)
      : settings_(settings), thresholds_(thresholds), bodies_(shard) {}

  // The lists from which paging picks the largest queues. Queues and mirrors keep their own entries up to date.
  broker::PagingLists& lists() { return lists_; }
  // Sets the memory used by all large message bodies in the process, counting each shared body once.
  void set_large_body_bytes(std::size_t bytes) { large_body_bytes_ = bytes; }
  // An upper bound on the memory used by ready messages. Each queue counts a shared body in full, so the sum is capped
  // at the size of all large bodies in the process. Without that cap, a fanout to many queues would page out a few
  // messages per queue at a time, and write far more index entries than bodies to the store.
  std::size_t ready_bytes() const {
    const std::size_t counted = lists_.ready_large_body_bytes;
    return lists_.ready.total() - counted + std::min(counted, large_body_bytes_);
  }
  // The total footprint of all messages in memory.
  std::size_t memory_bytes() const { return lists_.ready.total() + lists_.unacked.total(); }
  // By how much ready messages exceed their memory limit.
  std::size_t ready_excess_bytes() const { return ready_bytes() - std::min(ready_bytes(), thresholds_.ready_bytes); }
  // By how much unacked messages exceed their memory limit.
  std::size_t unacked_excess_bytes() const { return lists_.unacked.excess_over(thresholds_.unacked_bytes); }
  // By how many messages the ready messages in memory of all replicated queues and mirrors exceed their limit.
  std::size_t replicated_excess() const { return lists_.replicated.excess_over(settings_.replicated_messages); }
  // Whether messages arrive faster than paging moves them out of memory. `exempt_bytes`: an amount of memory that is
  // tolerated in addition to the limits.
  bool is_overfull(std::size_t exempt_bytes = 0) const {
    return ready_bytes() > 2 * thresholds_.ready_bytes + exempt_bytes ||
           unacked_excess_bytes() > thresholds_.unacked_bytes + exempt_bytes;
  }

  // Pages out about `bytes` of ready messages from the tails of the largest queues.
  void page_out(std::size_t bytes, const Now& now, StoreJob& job) {
    page_out_largest(lists_.ready, kept_bytes(), &broker::QueueMessages::page_out, bytes, now, job);
  }
  // Pages out about `bytes` of ready messages from the replicated queues and mirrors that contain the most messages.
  void page_out_replicated(std::size_t bytes, const Now& now, StoreJob& job) {
    page_out_largest(lists_.replicated, kKeptMessages, &broker::QueueMessages::page_out, bytes, now, job);
  }
  // Pages out about `bytes` of unacked messages. Messages that are already in the store leave memory immediately.
  void page_out_unacked(std::size_t bytes, const Now& now, StoreJob& job) {
    page_out_largest(lists_.unacked, kept_bytes(), &broker::QueueMessages::page_out_unacked, bytes, now, job);
  }
  // Adds to the job the queue's data from one WAL segment that is not in the store yet, up to about `bytes_max` of
  // messages. Returns false if more messages remain.
  bool flush_range(broker::QueueMessages& messages, const SegmentRange& span, std::size_t bytes_max, const Now& now,
                   StoreJob& job);
  // Adds to the job the messages of `run`, which bypass the WAL, unless they are already removed or stored in a chunk.
  void flush_direct(broker::QueueMessages& messages, const broker::WalRecordWriter::DirectRun& run, const Now& now,
                    StoreJob& job);
  // The bodies that several queues share in the store.
  SharedBodies& bodies() { return bodies_; }
  KeyBlocks& key_blocks() { return key_blocks_; }

 private:
  using PageOut = decltype(&broker::QueueMessages::page_out);

  // Paging skips queues with at most this much in memory, because writing such a small chunk is not worthwhile.
  static constexpr std::size_t kKeptBytes = 4 << 10;
  static constexpr std::size_t kKeptMessages = 1000;

  std::size_t kept_bytes() const { return std::min(kKeptBytes, settings_.chunk_bytes / 2); }
  // Whether even the messages at the heads of the queues must be paged out. Consumers then wait for disk reads, so this
  // threshold is far above that of ordinary paging.
  bool must_evict() const { return ready_bytes() > thresholds_.ready_bytes + thresholds_.unacked_bytes; }
  // Calls `page_out` for the largest queues in `list` until about `bytes` are freed. Skips queues whose size is at most
  // `kept`, in the list's unit (bytes or messages).
  void page_out_largest(broker::PagingList& list, std::size_t kept, PageOut page_out, std::size_t bytes, const Now& now,
                        StoreJob& job);
  // Adds the metadata and shared-body references for the job's new entries: job.writes from `first_write` on, and
  // job.chunk_metas from `first_meta` on.
  void add_chunk_metas(const broker::QueueMessages& messages, std::size_t first_write, std::size_t first_meta,
                       StoreJob& job);

  const StorageSettings& settings_;
  const Thresholds& thresholds_;
  SharedBodies bodies_;
  KeyBlocks key_blocks_;
  broker::PagingLists lists_;
  // Upper bound for all large bodies in the process.
  std::size_t large_body_bytes_ = std::numeric_limits<std::size_t>::max();
};

}  // namespace warren::shard
