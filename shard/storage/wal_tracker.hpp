// Tracks what a shard has written to its WAL: which confirms wait until it is durable, and what the store still lacks
// of a segment before the segment can be recycled (docs/internals/recovery.md).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/confirms.hpp"
#include "broker/queue/effects.hpp"
#include "mirror/stored_in_sync.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// Writes are numbered from 1, in the order in which the driver gets them.
using WriteNumber = std::uint64_t;

// The records of one queue in a segment. Before the segment is recycled, the messages at first..last that still exist
// are copied to chunks. A queue with other records only, such as acks, has an entry too, because its metadata must be
// stored.
struct SegmentRange {
  Position first = 0;  // 0: no enqueue
  Position last = 0;
  std::optional<broker::CopyState> copy = {};  // of its last stamp record in the segment
};
using SegmentRanges = FlatMap<QueueId, SegmentRange>;

// The WAL as recovery found it. Its segments count as one, and are flushed to the store together.
struct RecoveredWal {
  bool has_segments = false;
  std::size_t segments = 0;
  SegmentRanges ranges;  // of messages that are in the WAL and in no chunk
  std::vector<broker::DefinitionWrite> definitions;
  std::uint64_t definitions_seq = 0;  // of the last write with definitions
  Epoch highest_epoch = {};           // the highest epoch of a message on this disk; for the controller
  std::uint64_t next_lsn = 0;         // of the first write of this process
  QueueId damaged_through = {};       // see StoreJob
  bool has_stopped_in_order = false;  // the former process has, and no WAL has changed since
  // The in-sync sets that the former process knew last, of its classic queues whose copies are damaged now. A queue is
  // missing if the stored catalog lacks it, or is of another epoch than the copy.
  std::map<QueueId, mirror::StoredInSync> last_in_sync;
};

// The shard's side of its WAL, without any I/O. During a step, queues and the controller write to records(). At its end
// the shard passes take_write() to the driver, which later reports the sync with on_durable(). A write passes three
// stages:
// - taken: the driver has it. It counts against the limit of unsynced bytes.
// - synced: the WAL has it on disk. That is enough for definitions.
// - durable: the store also has the messages that bypassed this write and all earlier ones (decision 59). Only now do
//   its confirms leave. Without such messages, a write is durable as soon as it is synced.
//
// The tracker also notes which queues have records in each segment. When there are too many full segments, the store's
// scheduler copies what is left of the oldest one to the store, and moves the checkpoint past it.
class WalTracker {
 public:
  explicit WalTracker(const StorageSettings& settings);

  const StorageSettings& settings() const { return settings_; }
  // Requires: only limits of memory differ.
  void change_settings(const StorageSettings& settings) {
    settings_ = settings;
    free_spare_buffers();
  }
  void restore(RecoveredWal recovered);
  // See RecoveredWal.
  Epoch highest_epoch() const { return highest_epoch_; }
  QueueId damaged_through() const { return damaged_through_; }
  bool has_stopped_in_order() const { return has_stopped_in_order_; }
  std::map<QueueId, mirror::StoredInSync> take_last_in_sync() { return std::exchange(last_in_sync_, {}); }

  // ---- writing ----

  broker::WalRecordWriter& records() { return records_; }
  // The write that will have what is being recorded now.
  WriteNumber next_write() const { return last_write_ + 1; }
  // Whether the current write needs a sync soon. Nothing waits for transient definitions, or for the deliveries and
  // acks of a queue without mirrors: a power loss before their sync only causes redeliveries.
  bool needs_sync() const;
  // Returns what has been recorded, if there is anything. The confirms for it wait until it is durable.
  std::optional<SplicedBytes> take_write();
  // Takes the buffer of a finished write back, for reuse.
  void return_buffer(ByteBuffer buffer) { buffers_.push_back(std::move(buffer)); }
  // Whether the cluster has the feature kSharedBodies.
  void share_bodies(bool on) {
    // Without it, other nodes do not say which publishes belong to a transaction.
    direct_body_bytes_ = on ? settings_.direct_body_bytes : broker::WalRecordWriter::kNeverDirect;
    using enum broker::WalRecordWriter::LargeMessages;
    records_.set_large_messages(on ? shared : copied);
  }
  // Must precede writing to records().
  void ensure_buffer();

  // ---- confirms that wait for the WAL ----

  std::vector<broker::AddressedEvent>& events_when_durable() { return confirms_; }
  // Writes up to this one are synced: moves the confirms that waited for them to `events`.
  void on_durable(WriteNumber write, std::vector<broker::AddressedEvent>& events);
  // Definitions are durable up to this write.
  WriteNumber synced_write() const { return synced_write_; }
  // Messages are durable up to this write: it is synced, and the store has those that bypassed it and earlier ones.
  WriteNumber durable_write() const { return pending_confirms_.durable_write(); }
  // Whether messages that replace a chunk are not synced yet.
  bool is_replacing_chunk() const { return synced_write_ < last_chunk_replacement_; }
  // Whether too much is written and not durable, so that publishers must wait.
  bool is_full() const { return unsynced_bytes_ > settings_.unsynced_bytes_max; }
  std::size_t unsynced_bytes() const { return unsynced_bytes_; }
  // The values for the store's WalProgress. stored_lsn() is meant for the job that has the runs from
  // take_direct_runs(), and so counts those as stored.
  std::uint64_t synced_lsn() const { return synced_lsn_; }
  std::uint64_t stored_lsn() const;

  // ---- messages that bypass the WAL (decision 59) ----

  // Must be called at the start of a step, after share_bodies(). A backlog bypasses the WAL only while publishers keep
  // the disk busy: for a single short message, a commit of the store takes longer than a sync.
  void allow_direct_writes(bool on) {
    constexpr std::size_t kNeverDirect = broker::WalRecordWriter::kNeverDirect;
    const bool is_busy = on && (was_busy_ || unsynced_bytes_ >= settings_.direct_bytes);
    records_.set_direct_after(is_busy ? settings_.chunk_bytes / 2 : kNeverDirect);
    records_.set_direct_body_bytes(on ? direct_body_bytes_ : kNeverDirect);
  }
  bool has_direct_writes() const { return !direct_writes_.empty(); }
  // Returns the oldest runs, of about the size of a job. Requires: on_stored() has followed the last call.
  std::vector<broker::WalRecordWriter::DirectRun> take_direct_runs();
  // The store has the runs that were taken: moves the confirms that waited for them to `events`.
  void on_stored(std::vector<broker::AddressedEvent>& events);

  // ---- segments ----

  // The store must be updated for this queue before the current segment is released, even if the queue is gone.
  void mark_changed(QueueId queue) { current_ranges_[queue]; }

  // The driver has started a segment. Its first write is the last one that was taken, or a later one.
  void on_segment_started(std::uint64_t segment, std::uint64_t position);
  // Whether the oldest segment should be flushed to the store, until on_segment_flushed(). oldest_ranges() has its
  // queues.
  bool should_flush_segment() const { return full_files_ > settings_.segments_kept; }
  SegmentRanges& oldest_ranges() { return segments_.front().ranges; }
  // Where recovery starts once the oldest segment is flushed. Requires: should_flush_segment().
  Checkpoint checkpoint_after_oldest(ShardIndex shard) const;
  // The store has everything in the oldest segment, durably.
  void on_segment_flushed() {
    full_files_ -= segments_.front().files;
    segments_.pop_front();
  }

  // The driver may recycle the segments before this one: the store has everything in them, even if its last commit
  // turns out to be corrupt. Zero: no change.
  void release_before(std::uint64_t segment) { released_before_ = segment; }
  std::uint64_t take_released() { return std::exchange(released_before_, 0); }

  // ---- definitions ----

  // Writes a definition to the WAL, and keeps it for the store.
  void write_definition(const broker::DefinitionWrite& write);
  // Writes a definition that a restart deletes anyway, so its sync may come late.
  void write_transient_definition(broker::DefinitionWrite write);
  // Causes a sync and a commit of the store that change no definition, unless the WAL waits for the disk anyway.
  void write_probe();
  bool has_definitions() const { return !definitions_.empty(); }
  std::size_t definition_count() const { return definitions_.size(); }
  std::vector<broker::DefinitionWrite> take_definitions();

 private:
  // A full segment, or all recovered ones together.
  struct Segment {
    std::uint64_t next_segment = 0;   // the number of the segment after it
    std::uint64_t next_position = 0;  // LSN of the next segment's start
    SegmentRanges ranges;
    std::size_t files = 1;
  };
  struct PendingWrite {
    WriteNumber write = 0;
    std::size_t bytes = 0;
  };
  struct DirectWrite {
    WriteNumber write = 0;
    std::uint64_t first_lsn = 0;  // of that write
    broker::WalRecordWriter::DirectRun run;
  };

  void release_confirms(std::vector<broker::AddressedEvent>& events);
  void free_spare_buffers();

  StorageSettings settings_;
  broker::WalRecordWriter records_;
  std::vector<ByteBuffer> buffers_;
  WriteNumber last_write_ = 0;
  WriteNumber synced_write_ = 0;
  WriteNumber last_chunk_replacement_ = 0;  // the last write whose messages replace a chunk
  // The tracker computes the LSNs itself. The WAL writer arrives at the same ones, because an LSN counts the bytes of
  // all batches.
  std::uint64_t next_lsn_ = 0;
  std::uint64_t synced_lsn_ = 0;
  Ring<std::uint64_t> unsynced_lsns_;    // the ends of the writes after synced_write_
  Ring<PendingWrite> pending_writes_;    // the writes that are not durable
  Ring<DirectWrite> direct_writes_;      // that the store does not have yet
  std::size_t taken_direct_writes_ = 0;  // the first ones of direct_writes_, which are in the store's current job
  std::size_t unsynced_bytes_ = 0;       // of pending_writes_, with the messages that bypassed them
  // Whether much was waiting when the last write became durable. One commit often confirms all that was in flight, so
  // unsynced_bytes_ alone would make a busy disk look idle.
  bool was_busy_ = false;
  std::size_t direct_body_bytes_ = broker::WalRecordWriter::kNeverDirect;  // see share_bodies()
  std::vector<broker::AddressedEvent> confirms_;                           // for what is being recorded now
  broker::PendingConfirms pending_confirms_;
  std::deque<Segment> segments_;  // full ones, the oldest first
  SegmentRanges current_ranges_;  // of the current segment
  std::size_t current_files_ = 1;
  // The files of segments_. Recovered files count one by one: as a single segment, many short runs of the process would
  // never reach the limit, and the WAL would grow for ever.
  std::size_t full_files_ = 0;
  std::uint64_t released_before_ = 0;
  QueueId damaged_through_;
  bool has_stopped_in_order_ = false;
  std::map<QueueId, mirror::StoredInSync> last_in_sync_;
  Epoch highest_epoch_;
  std::uint64_t definitions_seq_ = 0;     // numbers the writes with definitions, for recovery
  bool has_definitions_seq_ = true;       // the current write has no definitions, or has its number already
  bool has_durable_definitions_ = false;  // in the current write
  bool has_segment_ = false;              // there is a current segment
  std::map<std::string, broker::DefinitionWrite> definitions_;  // written to the WAL, and not taken for the store yet
};

}  // namespace warren::shard
