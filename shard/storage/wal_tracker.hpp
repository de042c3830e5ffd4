// Tracks a shard's WAL writes: which confirms wait for them to become durable, and what must be copied from a segment
// to the store before the segment can be recycled (docs/internals/recovery.md).
#pragma once

#include <algorithm>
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
#include "shard/flow/thresholds.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// WAL writes are numbered from 1, in the order in which they are passed to the driver.
using WriteNumber = std::uint64_t;

// The records of one queue in a segment. Before the segment is recycled, the messages at first..last that still exist
// are copied to chunks. A queue with other records only, such as acks, has an entry too, because its metadata must be
// stored.
struct SegmentRange {
  Position first = 0;  // the first enqueued position; 0 if the segment contains no enqueue for this queue
  Position last = 0;
  std::optional<broker::ReplicaState> replica =
      {};                           // the replica state in the queue's last version record in the segment
  broker::PositionRange keys = {};  // covers the deduplication keys that the segment adds or forgets
};
using SegmentRanges = FlatMap<QueueId, SegmentRange>;

// The WAL as recovery found it. Its segments count as one, and are flushed to the store together.
struct RecoveredWal {
  bool has_segments = false;
  std::size_t segments = 0;
  SegmentRanges ranges;  // the positions of messages that are in the WAL but in no chunk
  std::vector<broker::DefinitionWrite> definitions;
  std::uint64_t definitions_seq = 0;  // the sequence number of the last WAL write with definitions
  Epoch highest_epoch = {};           // the highest epoch of a message on this disk; for the controller
  std::uint64_t next_lsn = 0;         // the LSN at which this process starts writing
  QueueId damaged_through = {};       // queues with ids up to this may have lost records; see StoreJob::damaged_through
  bool has_stopped_in_order = false;  // the previous process shut down gracefully, and no WAL has changed since
  // The last in-sync set that the previous process knew for each of its classic queues whose local replica is now
  // damaged. Omits a queue that is not in the stored catalog, or whose epoch there differs from the replica's.
  std::map<QueueId, mirror::StoredInSync> last_in_sync;
};

// The shard's side of its WAL, without any I/O. During a step, queues and the controller write to records(). At its end
// the shard passes take_write() to the driver, which later reports the fsync with on_durable(). A write passes three
// stages:
// - taken: the write was passed to the driver. It counts against the limit of unsynced bytes.
// - synced: the write is fsynced to the WAL. That is enough for definitions.
// - durable: the store also holds the messages that bypassed this write and all earlier ones (decision 59). Without
//   such messages, a write is durable as soon as it is synced. Confirms wait only for the messages of their own queue.
//
// The tracker also notes which queues have records in each segment. When there are too many full segments, the store's
// scheduler copies what is left of the oldest one to the store, and moves the checkpoint past it.
class WalTracker {
 public:
  // Requires: `thresholds` outlives this.
  explicit WalTracker(const StorageSettings& settings, const Thresholds& thresholds = kDefaultThresholds);

  const StorageSettings& settings() const { return settings_; }
  // Frees the spare write buffers that exceed the threshold for unsynced writes. Call when that threshold has changed.
  void free_spare_buffers();
  void restore(RecoveredWal recovered);
  // These four functions return the RecoveredWal fields that restore() received, which describe the disk at startup.
  Epoch highest_epoch() const { return highest_epoch_; }
  QueueId damaged_through() const { return damaged_through_; }
  bool has_stopped_in_order() const { return has_stopped_in_order_; }
  std::map<QueueId, mirror::StoredInSync> take_last_in_sync() { return std::exchange(last_in_sync_, {}); }

  // ---- writing ----

  broker::WalRecordWriter& records() { return records_; }
  // The number of the WAL write that will contain the records being collected now.
  WriteNumber next_write() const { return last_write_ + 1; }
  // Whether something waits for the fsync of the current write. Nothing waits for transient definitions, nor in an
  // unmirrored queue for deliveries, acks and messages that were published without confirms.
  bool needs_sync() const;
  // The number of messages in the current write, plus one if it has definitions that need an fsync. Each of them
  // probably has a client that waits, and that will send more once it is durable. Zero unless needs_sync().
  std::uint64_t awaited_items() const;
  // Returns the collected records as one WAL write, if there are any. Their confirms wait until that write is durable.
  std::optional<SplicedBytes> take_write();
  // Takes the buffer of a finished write back, for reuse.
  void return_buffer(ByteBuffer buffer) { buffers_.push_back(std::move(buffer)); }
  // Gives records() a buffer if it has none. Must be called before writing to records().
  void ensure_buffer();

  // ---- confirms that wait for the WAL ----

  // The events to send once the WAL is durable. For each event that callers append, they append the queue whose records
  // it waits for to queues_of_events().
  std::vector<broker::AddressedEvent>& events_when_durable() { return confirms_; }
  std::vector<QueueId>& queues_of_events() { return queues_of_confirms_; }
  // Call when the WAL is fsynced up to `write`. Moves the confirms that no longer have to wait to `events`.
  void on_durable(WriteNumber write, std::vector<broker::AddressedEvent>& events);
  // The last fsynced WAL write. Definitions are durable up to this write.
  WriteNumber synced_write() const { return synced_write_; }
  // The last write that is durable for all queues.
  WriteNumber durable_write() const {
    return direct_writes_.empty() ? synced_write_ : std::min(synced_write_, direct_writes_.front().write - 1);
  }
  // Returns the last durable WAL write of each queue. The result is valid until the next call of a non-const function.
  broker::DurableWrites durable_writes() const { return {synced_write_, &first_unstored_}; }
  // Whether a WAL write that must precede the next store job still awaits its fsync (see must_precede_store()).
  bool holds_up_store() const { return synced_write_ < last_before_store_; }
  // Whether the bytes that are written but not yet durable exceed their limit, so that publishers must wait.
  bool is_full() const { return unsynced_bytes_ - oversized_bytes() > thresholds_.unsynced_bytes; }
  std::size_t unsynced_bytes() const { return unsynced_bytes_; }
  // The size of the longest message that awaits the store, if that is large. Limits that pause all publishers do not
  // count it: the message is in memory already, and by itself it does not show that the disk is too slow.
  std::size_t oversized_bytes() const { return oversized_bytes_; }
  // synced_lsn() and stored_lsn() return the values for the store's WalProgress. stored_lsn() already counts the runs
  // from take_direct_runs() as stored, so it belongs in the job that writes them.
  std::uint64_t synced_lsn() const { return synced_lsn_; }
  std::uint64_t stored_lsn() const;

  // ---- messages that bypass the WAL (decision 59) ----

  // Sets whether messages may bypass the WAL and go directly to the store. Must be called at the start of a step. A
  // backlog bypasses the WAL only while publishers keep the disk busy: for a single short message, a store commit takes
  // longer than a WAL fsync.
  void allow_direct_writes(bool on) {
    constexpr std::size_t kNeverDirect = broker::WalRecordWriter::kNeverDirect;
    const bool is_busy = on && (was_busy_ || unsynced_bytes_ >= busy_bytes_);
    records_.set_direct_after(is_busy ? settings_.chunk_bytes / 2 : kNeverDirect);
    records_.set_direct_body_bytes(on ? settings_.direct_body_bytes : kNeverDirect);
  }
  // Raises the number of unsynced bytes at which the disk counts as busy, according to its latency. A high-latency disk
  // has many bytes in flight even with bandwidth to spare, and bypassing the WAL would then only delay confirms,
  // because a store commit needs several fsyncs.
  void set_disk_latency(std::int64_t latency_us);
  bool has_direct_writes() const { return !direct_writes_.empty(); }
  // Returns the oldest runs of messages that bypassed the WAL, about one store job's worth. Requires: on_stored() was
  // called for the previously returned runs.
  std::vector<broker::WalRecordWriter::DirectRun> take_direct_runs();
  // Call when the store has committed the runs from take_direct_runs(). Moves the confirms that waited for them to
  // `events`.
  void on_stored(std::vector<broker::AddressedEvent>& events);

  // ---- segments ----

  // Ensures that the store is updated for this queue before the current WAL segment is released, even if the queue no
  // longer exists.
  void mark_changed(QueueId queue) { current_ranges_[queue]; }

  // Call when the driver has started a new WAL segment at the LSN `position`. The segment's first write is the one that
  // take_write() returned last, or a later one.
  void on_segment_started(std::uint64_t segment, std::uint64_t position);
  // Whether the oldest WAL segment should be flushed to the store; stays true until on_segment_flushed().
  // oldest_ranges() lists the queues with records in that segment.
  bool should_flush_segment() const { return full_files_ > settings_.segments_kept; }
  SegmentRanges& oldest_ranges() { return segments_.front().ranges; }
  // Where recovery starts once the oldest segment is flushed. Requires: should_flush_segment().
  Checkpoint checkpoint_after_oldest(ShardIndex shard) const;
  // Call when everything in the oldest segment is durable in the store.
  void on_segment_flushed() {
    full_files_ -= segments_.front().files;
    segments_.pop_front();
  }

  // Allows the driver to recycle the segments before `segment`: the store contains everything in them, even if its last
  // commit turns out to be corrupt. Zero: no change.
  void release_before(std::uint64_t segment) { released_before_ = segment; }
  std::uint64_t take_released() { return std::exchange(released_before_, 0); }

  // ---- definitions ----

  // Writes a definition to the WAL, and keeps it for the store.
  void write_definition(const broker::DefinitionWrite& write);
  // Writes a definition that a restart deletes anyway, so its fsync may be delayed.
  void write_transient_definition(broker::DefinitionWrite write);
  // Probes the disk by causing a WAL fsync and a store commit that change no definition. Does nothing if WAL writes are
  // already waiting for the disk.
  void write_probe();
  bool has_definitions() const { return !definitions_.empty(); }
  std::size_t definition_count() const { return definitions_.size(); }
  std::vector<broker::DefinitionWrite> take_definitions();

 private:
  // A full WAL segment, or all recovered segments treated as one.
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
    std::uint64_t first_lsn = 0;  // the LSN at which `write` starts
    broker::WalRecordWriter::DirectRun run;
  };

  void add_confirms();
  // Updates first_unstored_ and oversized_bytes_ for an entry of direct_writes_.
  void note_unstored(const DirectWrite& direct);
  void release_confirms(std::vector<broker::AddressedEvent>& events);

  const StorageSettings settings_;
  const Thresholds& thresholds_;
  broker::WalRecordWriter records_{broker::WalRecordWriter::LargeMessages::shared};
  std::vector<ByteBuffer> buffers_;
  WriteNumber last_write_ = 0;
  WriteNumber synced_write_ = 0;
  WriteNumber last_before_store_ = 0;  // the last write that must precede the next store job
  // The LSN at which the next write starts. The tracker computes LSNs independently of the WAL writer; both agree
  // because an LSN counts the bytes of all batches.
  std::uint64_t next_lsn_ = 0;
  std::uint64_t synced_lsn_ = 0;
  Ring<std::uint64_t> unsynced_lsns_;              // the end LSNs of the writes after synced_write_
  Ring<PendingWrite> pending_writes_;              // the writes that are not durable
  Ring<DirectWrite> direct_writes_;                // runs that bypassed the WAL and are not in the store yet
  std::map<QueueId, WriteNumber> first_unstored_;  // for each queue in direct_writes_, its earliest write there
  std::size_t oversized_bytes_ = 0;
  std::size_t busy_bytes_ = settings_.direct_bytes;  // from this value of unsynced_bytes_ on, the disk counts as busy
  std::size_t taken_direct_writes_ = 0;  // how many leading entries of direct_writes_ are in the current store job
  std::size_t unsynced_bytes_ = 0;       // the size of pending_writes_, including messages that bypassed the WAL
  // Whether many bytes were waiting for the disk when the last write became durable. One commit often confirms
  // everything in flight, so unsynced_bytes_ alone would make a busy disk look idle.
  bool was_busy_ = false;
  std::vector<broker::AddressedEvent> confirms_;  // the confirms for the records being collected now
  std::vector<QueueId> queues_of_confirms_;       // parallel to confirms_
  broker::PendingConfirms pending_confirms_;      // the confirms that wait only for an fsync
  // The confirms of queues that wait for the store, and later ones that must not overtake them. No list is empty.
  std::map<QueueId, broker::PendingConfirms> held_confirms_;
  std::deque<Segment> segments_;  // the full segments, oldest first
  SegmentRanges current_ranges_;  // the queues with records in the current segment
  std::size_t current_files_ = 1;
  // The number of files in segments_. Recovered files count individually: if they counted as one segment, many short
  // runs of the process would never reach the limit, and the WAL would grow forever.
  std::size_t full_files_ = 0;
  std::uint64_t released_before_ = 0;
  QueueId damaged_through_;
  bool has_stopped_in_order_ = false;
  std::map<QueueId, mirror::StoredInSync> last_in_sync_;
  Epoch highest_epoch_;
  std::uint64_t definitions_seq_ = 0;  // the sequence number of the last WAL write with definitions
  bool has_definitions_seq_ = true;    // false while the current write contains definitions but no sequence number yet
  bool has_durable_definitions_ = false;  // the current write contains definitions that need a prompt fsync
  bool has_segment_ = false;              // there is a current segment
  // Definitions written to the WAL, but not yet passed to a store job.
  std::map<std::string, broker::DefinitionWrite> definitions_;
};

}  // namespace warren::shard
