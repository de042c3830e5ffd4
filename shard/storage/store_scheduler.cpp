#include "shard/storage/store_scheduler.hpp"

#include <algorithm>
#include <utility>

#include "broker/queue/storage/erases.hpp"

namespace warren::shard {
namespace {

// This many erased chunks are worth a job of their own; fewer wait for other work.
constexpr std::size_t kErasesPerJobMin = 128;
constexpr std::size_t kErasesPerJobMax = 1024;
constexpr Instant kErasesWait_ms = 500;
// Between two jobs with definitions. Until such a job, new definitions are only in the WAL, where one corrupt record
// can lose them.
constexpr Instant kDefinitionsWait_ms = 50;
// This number of definitions does not wait, because LMDB keeps the memory of its largest transaction.
constexpr std::size_t kDefinitionsPerJob = 500;
// While a segment is flushed, one job visits at most this number of its queues.
constexpr std::size_t kQueuesPerJobMax = 5000;
// The store learns of a fsync of the WAL after this time at the latest. Until then, a crash followed by damage to the
// last write looks like a write that was never finished.
constexpr Instant kProgressWait_ms = 1000;
constexpr Instant kRetry_ms = 250;
constexpr Instant kReadRetry_ms = 100;

// Removes from the job what `erases` would erase right after it. Consumed messages then need no space on the disk.
void drop_erased_writes(StoreJob& erases, StoreJob& job) {
  std::ranges::sort(erases.erased_chunks);
  std::ranges::sort(erases.erased_bodies);
  const auto is_erased = [&](const auto& chunk) { return std::ranges::binary_search(erases.erased_chunks, chunk.key); };
  std::erase_if(job.writes, is_erased);
  std::erase_if(job.rewrites, is_erased);
  std::erase_if(job.chunk_metas, is_erased);
  std::erase_if(job.bodies,
                [&](const BodyWrite& write) { return std::ranges::binary_search(erases.erased_bodies, write.body); });
}

}  // namespace

std::optional<StoreJob> StoreScheduler::next(const Now& now) {
  if (job_running_ || !wal_tracker_.settings().enabled) return std::nullopt;
  if (failed_job_) {
    if (now.instant_ms < retry_ms_) return std::nullopt;
    job_running_ = true;
    return retry_failed_job();
  }
  if (!progress_) progress_ = WalProgress{shard_, wal_tracker_.synced_lsn()};
  StoreJob job;
  // Confirms wait for these, and for the end of a job even if no message is left.
  const bool is_awaited = wal_tracker_.has_direct_writes();
  for (const auto& run : wal_tracker_.take_direct_runs())
    host_.for_each_paged(run.queue, [&](auto& paged) { host_.paging().flush_direct(paged.messages, run, now, job); });
  if (flushing_segment_ || wal_tracker_.should_flush_segment()) flush_oldest_segment(now, job);
  page_out(now, job);
  repairs_.take_rewrites(job.rewrites);
  if (has_new_progress()) flush_ms_ = std::min(flush_ms_, now.instant_ms + (is_stopping_ ? 0 : kProgressWait_ms));
  if (!erased_chunks_.empty()) flush_ms_ = std::min(flush_ms_, now.instant_ms + kErasesWait_ms);
  if (wal_tracker_.definition_count() >= kDefinitionsPerJob) definitions_ms_ = now.instant_ms;
  if (wal_tracker_.has_definitions()) flush_ms_ = std::min(flush_ms_, std::max(now.instant_ms, definitions_ms_));
  if (!is_awaited && job.empty() && erased_chunks_.size() < kErasesPerJobMin && flush_ms_ > now.instant_ms)
    return std::nullopt;
  broker::take_overlapping(erased_chunks_, job.writes, job.erased_chunks);
  // The store must have every removal in a segment before the segment is released, so all erases go into this job.
  const std::size_t erases =
      !job.checkpoints.empty() ? erased_chunks_.size() : std::min(erased_chunks_.size(), kErasesPerJobMax);
  job.erased_chunks.insert(job.erased_chunks.end(), erased_chunks_.begin(),
                           erased_chunks_.begin() + static_cast<std::ptrdiff_t>(erases));
  erased_chunks_.erase(erased_chunks_.begin(), erased_chunks_.begin() + static_cast<std::ptrdiff_t>(erases));
  if (erased_chunks_.capacity() > kErasesPerJobMax && erased_chunks_.empty())
    erased_chunks_ = std::vector<broker::ChunkKey>();
  flush_ms_ = kNever;
  host_.paging().bodies().release(job);
  job.definitions = wal_tracker_.take_definitions();
  if (!job.definitions.empty()) definitions_ms_ = now.instant_ms + kDefinitionsWait_ms;
  paging_ = !job.writes.empty();
  if (!is_awaited && job.empty() && !has_new_progress()) return std::nullopt;
  progress_ = WalProgress{shard_, wal_tracker_.synced_lsn(), wal_tracker_.stored_lsn(), is_stopping_};
  job.progress.push_back(*progress_);
  job_running_ = true;
  return job;
}

// The disk may be full, and only erases can make room. So they neither wait behind the failed job nor share its
// transaction, in which the store would need the space for the writes before it frees any.
StoreJob StoreScheduler::retry_failed_job() {
  StoreJob& failed = *failed_job_;
  StoreJob erases;
  erases.erased_chunks = std::exchange(erased_chunks_, {});
  host_.paging().bodies().release(erases);
  drop_erased_writes(erases, failed);
  // The failed job keeps all erases until they have succeeded, because its checkpoint may depend on them.
  failed.erased_chunks.insert(failed.erased_chunks.end(), erases.erased_chunks.begin(), erases.erased_chunks.end());
  failed.erased_bodies.insert(failed.erased_bodies.end(), erases.erased_bodies.begin(), erases.erased_bodies.end());
  if (failed.erased_chunks.empty() && failed.erased_bodies.empty()) return *std::exchange(failed_job_, std::nullopt);
  erases.erased_chunks = failed.erased_chunks;
  erases.erased_bodies = failed.erased_bodies;
  return erases;
}

void StoreScheduler::on_erases_done(bool is_committed, const Now& now) {
  retry_ms_ = now.instant_ms + (is_committed ? 0 : kRetry_ms);
  if (!is_committed) return;
  failed_job_->erased_chunks.clear();
  failed_job_->erased_bodies.clear();
}

bool StoreScheduler::has_new_progress() const {
  return progress_ && (progress_->synced_lsn != wal_tracker_.synced_lsn() || progress_->is_final != is_stopping_);
}

// Messages that the store has already leave memory without a job. A step handles a bounded part of them.
void StoreScheduler::page_out(const Now& now, StoreJob& job) {
  const StorageSettings& settings = wal_tracker_.settings();
  QueuePaging& paging = host_.paging();
  const std::size_t before = paging.memory_bytes();
  if (const std::size_t excess = paging.ready_excess_bytes(); excess != 0)
    paging.page_out(std::min(settings.job_bytes, excess + settings.chunk_bytes), now, job);
  if (const std::size_t excess = paging.unacked_excess_bytes(); excess != 0)
    paging.page_out_unacked(std::min(settings.job_bytes, excess + settings.chunk_bytes), now, job);
  // Only small messages reach this limit before that of the bytes, so an empty one is the measure.
  if (const std::size_t excess = paging.replicated_excess() * sizeof(broker::Message); excess != 0)
    paging.page_out_replicated(std::min(settings.job_bytes, excess + settings.chunk_bytes), now, job);
  const bool is_left =
      paging.ready_excess_bytes() != 0 || paging.unacked_excess_bytes() != 0 || paging.replicated_excess() != 0;
  page_out_ms_ = is_left && job.writes.empty() && paging.memory_bytes() < before ? now.instant_ms : kNever;
}

void StoreScheduler::flush_oldest_segment(const Now& now, StoreJob& job) {
  if (!std::exchange(flushing_segment_, true)) {
    wal_tracker_.oldest_ranges().for_each(
        [this](QueueId id, const SegmentRange& span) { unflushed_ranges_.emplace_back(id, span); });
    std::ranges::sort(unflushed_ranges_, std::greater<>(), [](const auto& one) { return one.first; });
    wal_tracker_.oldest_ranges().clear();
  }
  const std::size_t bytes_max = wal_tracker_.settings().job_bytes;
  std::size_t bytes = 0;
  for (std::size_t left = kQueuesPerJobMax; left > 0 && !unflushed_ranges_.empty() && bytes < bytes_max; --left) {
    const std::size_t first = job.writes.size();
    const std::size_t repeated_before = job.repeated_bytes;
    const bool all =
        host_.flush_range(unflushed_ranges_.back().first, unflushed_ranges_.back().second, bytes_max - bytes, now, job);
    for (std::size_t i = first; i < job.writes.size(); ++i)
      for (const broker::StoredMessage& one : job.writes[i].messages) bytes += one.message->footprint_bytes();
    bytes -= job.repeated_bytes - repeated_before;
    if (!all) return;
    unflushed_ranges_.pop_back();
  }
  if (unflushed_ranges_.empty()) job.checkpoints.push_back(wal_tracker_.checkpoint_after_oldest(shard_));
}

std::uint64_t StoreScheduler::on_job_done(StoreJobDone done, const Now& now) {
  job_running_ = false;
  if (failed_job_) {
    on_erases_done(!done.error, now);
    return 0;
  }
  failing_ = done.error.has_value();
  if (failing_) {
    failed_job_ = std::move(done.job);
    retry_ms_ = now.instant_ms + kRetry_ms;
    return 0;
  }
  paging_ = false;
  host_.on_job_committed(done.job);
  const std::uint64_t confirmed = std::exchange(free_before_, 0);
  if (!done.job.checkpoints.empty()) {
    wal_tracker_.on_segment_flushed();
    flushing_segment_ = false;
    free_before_ = done.job.checkpoints.front().segment;
  }
  return confirmed;
}

void StoreScheduler::retry_requests() {
  for (const broker::ChunkRequest& request : std::exchange(failed_requests_, {})) chunk_requests_.push_back(request);
}

Instant StoreScheduler::deadline(Instant now) const {
  const Instant read = failed_requests_.empty() ? kNever : now + kReadRetry_ms;
  if (job_running_) return read;
  return std::min(read, failed_job_ ? retry_ms_ : std::min(flush_ms_, page_out_ms_));
}

}  // namespace warren::shard
