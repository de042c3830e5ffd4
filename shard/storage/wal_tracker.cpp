#include "shard/storage/wal_tracker.hpp"

#include <algorithm>

#include "base/check.hpp"
#include "persist/wal/format.hpp"
#include "shard/storage/store_codec.hpp"

namespace warren::shard {
namespace {

constexpr std::size_t kBuffersKept = 8;
// Publishers keep about two latencies' worth of data waiting, so this stands for a throughput of 200 MB/s.
constexpr std::size_t kBusyBytesPerMicrosecond = 400;

void widen(SegmentRange& span, Position first, Position last) {
  if (first == 0) return;
  span.first = span.first == 0 ? first : std::min(span.first, first);
  span.last = std::max(span.last, last);
}

}  // namespace

// A spliced body takes a write of its own. For less than a chunk, that costs more than the copy.
WalTracker::WalTracker(const StorageSettings& settings, const Thresholds& thresholds)
    : settings_(settings), thresholds_(thresholds) {
  records_.splice_bodies_from(settings.chunk_bytes);
}

void WalTracker::restore(RecoveredWal recovered) {
  definitions_seq_ = recovered.definitions_seq;
  next_lsn_ = synced_lsn_ = recovered.next_lsn;
  damaged_through_ = recovered.damaged_through;
  has_stopped_in_order_ = recovered.has_stopped_in_order;
  last_in_sync_ = std::move(recovered.last_in_sync);
  highest_epoch_ = recovered.highest_epoch;
  if (!recovered.has_segments) return;
  current_ranges_ = std::move(recovered.ranges);
  current_files_ = std::max<std::size_t>(recovered.segments, 1);
  for (broker::DefinitionWrite& write : recovered.definitions) definitions_[write.key] = std::move(write);
  has_segment_ = true;
}

void WalTracker::ensure_buffer() {
  if (records_.begun() || !settings_.enabled) return;
  ByteBuffer buffer;
  if (!buffers_.empty()) {
    buffer = std::move(buffers_.back());
    buffers_.pop_back();
  }
  buffer.clear();
  buffer.extend(persist::kBatchHeaderBytes);
  records_.begin(std::move(buffer), next_lsn_);
}

bool WalTracker::needs_sync() const {
  if (has_durable_definitions_ || !confirms_.empty()) return true;
  // Replication waits for writes with a version, and the store for those that must precede its next job.
  return !records_.versions().empty() || records_.must_precede_store();
}

std::uint64_t WalTracker::awaited_items() const {
  if (!needs_sync()) return 0;
  const std::uint64_t items = has_durable_definitions_ ? 1 : 0;
  return items + (records_.begun() ? records_.enqueue_count() : 0);
}

std::optional<SplicedBytes> WalTracker::take_write() {
  if (!records_.begun() || (records_.empty() && has_definitions_seq_)) {
    WARREN_CHECK(confirms_.empty(), "confirms that wait for the WAL have a write to wait for");
    return std::nullopt;
  }
  if (!has_definitions_seq_)
    write_definition({definitions_seq_key(), encode_definitions_seq(++definitions_seq_), false});
  has_definitions_seq_ = true;
  has_durable_definitions_ = false;
  ++last_write_;
  if (records_.must_precede_store()) last_before_store_ = last_write_;
  for (const broker::WalRecordWriter::TouchedQueue& touched : records_.touched()) {
    SegmentRange& span = current_ranges_[touched.queue];
    widen(span, touched.first, touched.last);
    span.keys.cover(touched.keys);
  }
  for (const auto& [queue, state] : records_.versions()) current_ranges_[queue].replica = state;
  std::size_t bytes = records_.bytes();
  for (const broker::WalRecordWriter::DirectRun& run : records_.direct_runs()) {
    direct_writes_.push_back({last_write_, next_lsn_, run});
    note_unstored(direct_writes_.back());
    bytes += run.bytes;
  }
  next_lsn_ += persist::batch_bytes(records_.bytes());
  unsynced_lsns_.push_back(next_lsn_);
  pending_writes_.push_back({last_write_, bytes});
  unsynced_bytes_ += bytes;
  add_confirms();
  return records_.take_spliced();
}

void WalTracker::note_unstored(const DirectWrite& direct) {
  first_unstored_.try_emplace(direct.run.queue, direct.write);
  if (direct.run.first == direct.run.last && direct.run.bytes >= settings_.job_bytes)
    oversized_bytes_ = std::max(oversized_bytes_, direct.run.bytes);
}

void WalTracker::add_confirms() {
  WARREN_CHECK(queues_of_confirms_.size() == confirms_.size(), "each confirm names its queue");
  for (std::size_t i = 0; i < confirms_.size(); ++i) {
    const QueueId queue = queues_of_confirms_[i];
    const bool is_held = first_unstored_.contains(queue) || held_confirms_.contains(queue);
    (is_held ? held_confirms_[queue] : pending_confirms_).add(std::move(confirms_[i]), last_write_);
  }
  confirms_.clear();
  queues_of_confirms_.clear();
}

void WalTracker::set_disk_latency(std::int64_t latency_us) {
  const std::size_t in_flight = kBusyBytesPerMicrosecond * static_cast<std::size_t>(latency_us);
  busy_bytes_ = std::max(settings_.direct_bytes, std::min(in_flight, thresholds_.unsynced_bytes / 2));
}

void WalTracker::on_durable(WriteNumber write, std::vector<broker::AddressedEvent>& events) {
  synced_write_ = std::max(synced_write_, write);
  while (!unsynced_lsns_.empty() && last_write_ - unsynced_lsns_.size() < synced_write_)
    synced_lsn_ = unsynced_lsns_.pop_front();
  release_confirms(events);
  free_spare_buffers();
}

std::vector<broker::WalRecordWriter::DirectRun> WalTracker::take_direct_runs() {
  std::vector<broker::WalRecordWriter::DirectRun> runs;
  // Recovery knows only which writes are stored completely (stored_lsn()), so a job never ends within a write.
  const auto continues_write = [this] {
    return taken_direct_writes_ != 0 &&
           direct_writes_[taken_direct_writes_].write == direct_writes_[taken_direct_writes_ - 1].write;
  };
  for (std::size_t bytes = 0;
       taken_direct_writes_ < direct_writes_.size() && (bytes < settings_.job_bytes || continues_write());) {
    const broker::WalRecordWriter::DirectRun& next = direct_writes_[taken_direct_writes_++].run;
    bytes += next.bytes;
    if (std::ranges::none_of(runs, [&](auto& run) { return run.extend(next); })) runs.push_back(next);
  }
  return runs;
}

std::uint64_t WalTracker::stored_lsn() const {
  return taken_direct_writes_ < direct_writes_.size() ? direct_writes_[taken_direct_writes_].first_lsn : next_lsn_;
}

void WalTracker::on_stored(std::vector<broker::AddressedEvent>& events) {
  for (; taken_direct_writes_ > 0; --taken_direct_writes_) direct_writes_.pop_front();
  first_unstored_.clear();
  oversized_bytes_ = 0;
  for (std::size_t i = 0; i < direct_writes_.size(); ++i) note_unstored(direct_writes_[i]);
  release_confirms(events);
}

void WalTracker::release_confirms(std::vector<broker::AddressedEvent>& events) {
  const std::size_t before = unsynced_bytes_;
  while (!pending_writes_.empty() && pending_writes_.front().write <= durable_write())
    unsynced_bytes_ -= pending_writes_.pop_front().bytes;
  if (unsynced_bytes_ != before) was_busy_ = before >= busy_bytes_;
  // These come first, because they may include earlier confirms of a queue whose later ones are held.
  pending_confirms_.on_wal_durable(synced_write_);
  pending_confirms_.release(0, events);
  for (auto held = held_confirms_.begin(); held != held_confirms_.end();) {
    held->second.on_wal_durable(durable_writes().of(held->first));
    held->second.release(0, events);
    held = held->second.empty() ? held_confirms_.erase(held) : std::next(held);
  }
}

// Spare buffers take no more memory than unsynced writes may.
void WalTracker::free_spare_buffers() {
  std::size_t kept = 0;
  for (std::size_t bytes = 0; kept < std::min(buffers_.size(), kBuffersKept); ++kept)
    if (bytes += buffers_[kept].capacity(); bytes > thresholds_.unsynced_bytes) break;
  buffers_.resize(kept);
}

// Everything recorded so far counts to the segment that ends. The last write may really be in the new one, and is then
// copied to the store a little earlier than necessary. The opposite mistake would lose it. That also covers
// the writes of the new segment that refer to messages in the old one: the store has theirs before the old one goes.
void WalTracker::on_segment_started(std::uint64_t segment, std::uint64_t position) {
  if (!std::exchange(has_segment_, true)) return;
  records_.forget_written();
  segments_.push_back({segment, position, std::exchange(current_ranges_, {}), current_files_});
  full_files_ += std::exchange(current_files_, 1);
}

Checkpoint WalTracker::checkpoint_after_oldest(ShardIndex shard) const {
  return {shard, segments_.front().next_segment, segments_.front().next_position};
}

void WalTracker::write_definition(const broker::DefinitionWrite& write) {
  write_transient_definition(write);
  has_durable_definitions_ = true;
}

void WalTracker::write_transient_definition(broker::DefinitionWrite write) {
  ensure_buffer();
  records_.definition(write.key, write.value, write.erased);
  broker::DefinitionWrite& kept = definitions_[write.key];
  kept = std::move(write);
  has_definitions_seq_ = false;
}

// The write consists of the number that take_write() adds.
void WalTracker::write_probe() {
  if (!settings_.enabled || unsynced_bytes_ != 0) return;
  ensure_buffer();
  has_definitions_seq_ = false;
  has_durable_definitions_ = true;
}

std::vector<broker::DefinitionWrite> WalTracker::take_definitions() {
  std::vector<broker::DefinitionWrite> writes;
  writes.reserve(definitions_.size());
  for (auto& [key, write] : definitions_) writes.push_back(std::move(write));
  definitions_.clear();
  return writes;
}

}  // namespace warren::shard
