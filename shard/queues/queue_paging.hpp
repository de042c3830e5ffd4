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
#include "shard/storage/shared_bodies.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/store_jobs.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

class QueuePaging {
 public:
  // Requires: the settings outlive this.
  QueuePaging(const StorageSettings& settings, ShardIndex shard) : settings_(settings), bodies_(shard) {}

  // Queues and mirrors keep their entries up to date.
  broker::PagingLists& lists() { return lists_; }
  // See Shard::set_large_body_bytes().
  void set_large_body_bytes(std::size_t bytes) { large_body_bytes_ = bytes; }
  // An upper bound of the memory of ready messages. Each queue counts a shared body in full, but together they cannot
  // hold more than the process has. Without that correction, a fanout to many queues would page a few messages of each
  // queue at a time, and write far more to the index of the store than to its bodies.
  std::size_t ready_bytes() const {
    const std::size_t counted = lists_.ready_large_body_bytes;
    return lists_.ready.total() - counted + std::min(counted, large_body_bytes_);
  }
  // Footprints of all messages in memory.
  std::size_t memory_bytes() const { return lists_.ready.total() + lists_.unacked.total(); }
  // By how much unacked messages exceed their memory limit.
  std::size_t unacked_excess_bytes() const { return lists_.unacked.excess_over(settings_.unacked_bytes); }
  // By how many messages the replicated queues and the mirrors exceed their limit.
  std::size_t replicated_excess() const { return lists_.replicated.excess_over(settings_.replicated_messages); }
  // Whether messages arrive faster than paging moves them out of memory.
  bool is_overfull() const {
    return ready_bytes() > 2 * settings_.ready_bytes || unacked_excess_bytes() > settings_.unacked_bytes;
  }

  // Pages out the last ready messages of the largest queues, about this many bytes.
  void page_out(std::size_t bytes, const Now& now, StoreJob& job) {
    page_out_largest(lists_.ready, kept_bytes(), &broker::QueueMessages::page_out, bytes, now, job);
  }
  // Does the same with the replicated queues and mirrors that have the most messages.
  void page_out_replicated(std::size_t bytes, const Now& now, StoreJob& job) {
    page_out_largest(lists_.replicated, kKeptMessages, &broker::QueueMessages::page_out, bytes, now, job);
  }
  // Does the same with unacked messages. Those that the store has already leave memory at once.
  void page_out_unacked(std::size_t bytes, const Now& now, StoreJob& job) {
    page_out_largest(lists_.unacked, kept_bytes(), &broker::QueueMessages::page_out_unacked, bytes, now, job);
  }
  // Adds to the job what the store lacks of the records in a segment, with about `bytes_max` of messages. False: there
  // are more messages.
  bool flush_range(broker::QueueMessages& messages, const SegmentRange& span, std::size_t bytes_max, const Now& now,
                   StoreJob& job);
  // Adds to the job the messages of the run that are left and in no chunk.
  void flush_direct(broker::QueueMessages& messages, const broker::WalRecordWriter::DirectRun& run, const Now& now,
                    StoreJob& job);
  // The bodies that several queues share in the store.
  SharedBodies& bodies() { return bodies_; }

 private:
  using PageOut = decltype(&broker::QueueMessages::page_out);

  // A queue with no more than this in memory is not worth a chunk.
  static constexpr std::size_t kKeptBytes = 4 << 10;
  static constexpr std::size_t kKeptMessages = 1000;

  std::size_t kept_bytes() const { return std::min(kKeptBytes, settings_.chunk_bytes / 2); }
  // Whether queues must give up their first messages too. Consumers then wait for reads, so this limit is far above
  // that of paging.
  bool must_evict() const { return ready_bytes() > settings_.ready_bytes + settings_.unacked_bytes; }
  // Calls page_out for the largest entries of a list until they have freed about this many bytes. Spares the entries
  // whose size is at most `kept`, in the unit of the list.
  void page_out_largest(broker::PagingList& list, std::size_t kept, PageOut page_out, std::size_t bytes, const Now& now,
                        StoreJob& job);
  // Completes the job for the chunks from `first_write` on and the metadata from `first_meta` on.
  void add_chunk_metas(const broker::QueueMessages& messages, std::size_t first_write, std::size_t first_meta,
                       StoreJob& job);

  const StorageSettings& settings_;
  SharedBodies bodies_;
  broker::PagingLists lists_;
  std::size_t large_body_bytes_ = std::numeric_limits<std::size_t>::max();  // of the process, at most
};

}  // namespace warren::shard
