// Decides which job the store gets next, and collects the chunks that must be read.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/storage/chunk_repairs.hpp"
#include "shard/storage/store_jobs.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// Builds a shard's store jobs, one at a time, and collects its chunk reads. Requires: the arguments outlive this.
class StoreScheduler {
 public:
  StoreScheduler(WalTracker& wal_tracker, QueueHost& host, ChunkRepairs& repairs, ShardIndex shard)
      : wal_tracker_(wal_tracker), host_(host), repairs_(repairs), shard_(shard) {}

  // The chunks that are no longer needed. Callers append to this list, and later jobs erase the chunks from the store.
  std::vector<broker::ChunkKey>& erased_chunks() { return erased_chunks_; }

  // Returns the next job, if there is work and no other job is running.
  std::optional<StoreJob> next(const Now& now);
  // Handles the result of a job. Returns the first WAL segment that recovery still needs, or 0 if unchanged. Segments
  // are released one commit late: if the store's last commit is corrupt, the previous one and the WAL still hold
  // everything. A failed job is kept, and returned again by next() after a delay. Its erases, and those that
  // have become due since, run first as a job of their own.
  std::uint64_t on_job_done(StoreJobDone done, const Now& now);
  // The chunk reads that the shard passes to the driver at the end of this step.
  std::vector<broker::ChunkRequest>& chunk_requests() { return chunk_requests_; }
  // Keeps a failed chunk read for retry_requests(), which must be called with every Tick.
  void on_read_failed(const broker::ChunkRequest& request) { failed_requests_.push_back(request); }
  void retry_requests();
  // When next() or retry_requests() should be called again without other input, or kNever.
  Instant deadline(Instant now) const;
  // Whether a store job of this shard is running, so that no other one can start.
  bool is_busy() const { return job_running_; }
  // Whether messages are being moved from memory to the store.
  bool is_paging() const { return paging_; }
  // Whether the last store job failed.
  bool is_failing() const { return failing_; }

  // Call when a graceful shutdown begins. From then on, each WAL fsync is recorded in the store without delay.
  void stop() { is_stopping_ = true; }
  // Whether no job is running and the store has recorded the WAL's latest durable LSN and, after stop(), the shutdown.
  bool is_up_to_date() const { return !job_running_ && !has_new_progress(); }

 private:
  // Returns a job with only the pending erases, which must run before failed_job_ is retried, or failed_job_ itself if
  // there are none. Requires: a job has failed.
  StoreJob retry_failed_job();
  void on_erases_done(bool is_committed, const Now& now);
  bool has_new_progress() const;
  void flush_oldest_segment(const Now& now, StoreJob& job);
  void page_out(const Now& now, StoreJob& job);

  WalTracker& wal_tracker_;
  QueueHost& host_;
  ChunkRepairs& repairs_;
  ShardIndex shard_;
  // The WAL progress as of the last job, or of startup; none before the first next().
  std::optional<WalProgress> progress_;
  bool is_stopping_ = false;
  bool job_running_ = false;
  bool failing_ = false;
  bool paging_ = false;
  std::uint64_t free_before_ = 0;  // the WAL segments below this one are released after the next commit
  // The job that awaits a retry; a job that runs meanwhile performs only its erases.
  std::optional<StoreJob> failed_job_;
  Instant retry_ms_ = kNever;
  bool flushing_segment_ = false;  // the oldest WAL segment is being flushed; unflushed_ranges_ lists what is left
  std::vector<std::pair<QueueId, SegmentRange>> unflushed_ranges_;
  std::vector<broker::ChunkKey> erased_chunks_;
  std::vector<broker::ChunkRequest> chunk_requests_;
  std::vector<broker::ChunkRequest> failed_requests_;
  Instant page_out_ms_ = kNever;  // when to drop more already stored messages from memory
  Instant flush_ms_ = kNever;  // when to start a job just for a few pending erases, new definitions or the WAL progress
  Instant definitions_ms_ = 0;  // when the next job with definitions may start
};

}  // namespace warren::shard
