// Writes the WAL of one shard.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/ring.hpp"
#include "base/rng.hpp"
#include "base/spliced_bytes.hpp"
#include "persist/wal/format.hpp"
#include "persist/wal/segment_pool.hpp"
#include "persist/wal/wal.hpp"

namespace warren::persist {

struct AppendResult {
  BatchLocation location;
  bool new_segment = false;  // the batch is the first of its segment
};

// An fsync that runs outside of the writer's thread: created by begin_sync(), returned to finish_sync(). Keeps the
// files open.
class SyncTask {
 public:
  bool empty() const { return files_.empty(); }

  // Performs the fsync. May run on any thread, even during appends.
  IoResult run() const {
    for (const auto& file : files_)
      if (IoResult outcome = file->sync(); !outcome) return outcome;
    return Done{};
  }

 private:
  friend class WalWriter;

  std::vector<std::shared_ptr<File>> files_;
  // All batches before this LSN are in files_, or already durable.
  std::uint64_t end_lsn_ = 0;
  std::uint64_t attempt_ = 0;  // the writer's attempt number; results of older attempts are ignored
};

// Appends batches to the WAL. Owned by one thread. The writer keeps batches in memory until they are durable, so that a
// failed write or fsync loses nothing: retry() writes them again to new segments and does not trust the old ones. After
// an error it accepts and keeps batches but does not write them; callers must limit the bytes beyond durable_lsn().
class WalWriter {
 public:
  // Continues after the last batch that was read, in a new segment that the first append starts. First fsyncs the
  // segments that were read: a process killed before its fsync may have written them. Requires: the directory outlives
  // the writer; settings.segment_bytes is a multiple of 4096 and at least 8192.
  static Result<WalWriter, IoError> open(Directory& directory, const WalSettings& settings, WalTail tail);

  // A buffer for append(). The first kBatchHeaderBytes are reserved for the header; the caller appends the payload.
  // Buffers are recycled, which avoids allocations.
  ByteBuffer new_buffer();
  // Appends a batch and, unless there is an error, writes it. After a retry() the batch may be in a later segment than
  // returned. Requires: a buffer from new_buffer(), a payload of at most kBatchPayloadBytesMax.
  AppendResult append(SplicedBytes batch);
  // Starts writing the last batch to the disk, if it will be fsynced soon. Guarantees nothing.
  void start_writeback();

  // To fsync, call begin_sync(), run the task on any thread, and pass its result to finish_sync(). Only one task may
  // run at a time.
  SyncTask begin_sync();
  void finish_sync(SyncTask task, IoResult outcome);
  bool sync_running() const { return sync_running_; }

  // All batches before this LSN are durable.
  std::uint64_t durable_lsn() const { return durable_lsn_; }
  // LSN after the last batch.
  std::uint64_t next_lsn() const { return next_lsn_; }
  // Whether anything was written since the last begin_sync().
  bool has_unsynced() const { return !unsynced_files_.empty(); }

  // The error of the last failed write or fsync. Nothing is written until retry() succeeds.
  const std::optional<IoError>& error() const { return error_; }
  // Writes all batches that are not durable to new segments, with the same LSNs. Requires: error().
  IoResult retry();

  // The segment of the last append, or of the first one to come.
  SegmentNumber segment() const { return header_.number; }
  // Where reading must start if nothing before this segment is needed. Requires: a live segment, or segment().
  WalStart recovery_start(SegmentNumber number) const;
  // Allows segments below `number` to be overwritten. Requires: number <= segment(), and the reader's stored start is
  // durable and not below `number`.
  void recycle_before(SegmentNumber number);
  // The segments that recovery may need, ordered by number.
  const std::vector<SegmentFile>& live_files() const { return live_; }
  std::uint64_t live_bytes() const;

  // A file to create in advance with Preallocation::create() on any thread; its result goes to add_preallocated().
  std::optional<Preallocation> preallocation() { return pool_.next_preallocation(); }
  void add_preallocated(Result<PooledFile, IoError> made) { pool_.add_preallocated(std::move(made)); }
  std::size_t recycled_segments() const { return pool_.size(); }

  // While `on`, the writer neither creates nor removes a file, because both wait for the disk. The caller must do both,
  // using preallocation() and take_obsolete_files(). A full segment grows until the next file is ready. Requires:
  // WalSettings::first_segment_bytes and recycled_segments_max are not 0.
  void delegate_files(bool on) { pool_.delegate_files(on); }
  // Returns the names of files to remove, on any thread and at any time. Recovery copes with those that are left.
  std::vector<std::string> take_obsolete_files() { return pool_.take_obsolete(); }

 private:
  struct UnsyncedBatch {
    SplicedBytes bytes;
    std::uint64_t first_lsn = 0;
    std::uint64_t payload_bytes = 0;
  };

  WalWriter(Directory& directory, const WalSettings& settings, WalTail tail);

  IoResult write(UnsyncedBatch& retained, bool& new_segment);
  Result<PooledFile, IoError> take_file(std::uint64_t bytes);
  IoResult start_segment(std::uint64_t begin, std::uint64_t chunk_bytes);
  IoResult fail(IoError error);
  void drop_unsynced_segments();
  void recycle_buffer(ByteBuffer buffer);

  WalSettings settings_;
  SegmentPool pool_;
  // The file for the first segment, sized by WalSettings::first_segment_bytes and kept until the first append.
  std::optional<PooledFile> first_file_;
  Rng salts_;
  std::vector<SegmentFile> live_;  // the segments that recovery may need, ordered by number
  std::optional<IoError> error_;

  SegmentNumber first_number_;  // first segment number of this process
  SegmentNumber next_number_;
  // The current segment. Without a file the next batch starts a new one.
  SegmentHeader header_;
  std::shared_ptr<File> file_;
  std::uint64_t offset_ = 0;
  std::uint64_t file_bytes_ = 0;

  // The lowest LSN at which recovery may start, because earlier data was released.
  std::uint64_t min_start_lsn_;
  std::uint64_t next_lsn_;
  std::uint64_t written_lsn_;  // LSN after the last batch written
  std::uint64_t durable_lsn_;
  std::uint64_t attempt_ = 0;
  bool sync_running_ = false;
  std::vector<std::shared_ptr<File>> unsynced_files_;  // the files written since the last begin_sync()

  Ring<UnsyncedBatch> unsynced_;
  std::vector<ByteBuffer> free_buffers_;
};

}  // namespace warren::persist
