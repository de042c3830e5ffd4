#include "persist/wal/writer.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/check.hpp"
#include "persist/crc32c.hpp"

namespace warren::persist {
namespace {

// Number and size of buffers that are kept for new_buffer().
constexpr std::size_t kFreeBuffersMax = 16;
constexpr std::size_t kFreeBufferBytesMax = 4 << 20;

constexpr std::uint64_t kPageBytes = 4096;

IoResult make_durable(Directory& directory, const std::vector<SegmentFile>& files) {
  for (const SegmentFile& live : files) {
    auto file = directory.open(live.name);
    if (!file) return std::move(file.error());
    if (IoResult outcome = (*file)->sync(); !outcome) return outcome;
  }
  return Done{};
}

// The system must read a page that it has not cached before it can change a part of it, and on a busy disk that read
// blocks the writer for up to a second. So a page that the bytes begin but do not fill is first overwritten as a whole.
IoResult write_without_read(File& file, std::uint64_t offset, std::string_view bytes) {
  static constexpr std::array<char, kPageBytes> kZeros{};
  const std::uint64_t end = offset + bytes.size();
  if (const std::uint64_t last_page = end / kPageBytes * kPageBytes; last_page >= offset && last_page != end)
    if (IoResult outcome = file.write(last_page, {kZeros.data(), kZeros.size()}); !outcome) return outcome;
  return file.write(offset, bytes);
}

// Requires: the first piece begins with the space for the header.
std::uint32_t payload_crc_of(const SegmentHeader& segment, const SplicedBytes& batch, std::uint64_t payload_bytes) {
  std::optional<std::uint32_t> crc;
  batch.for_each_piece([&](std::string_view piece) {
    const std::string_view part = piece.substr(crc ? 0 : kBatchHeaderBytes, payload_bytes);
    crc = crc ? crc32c(*crc, part) : payload_crc(segment, part);
    payload_bytes -= part.size();
  });
  return crc.value_or(0);
}

}  // namespace

Result<WalWriter, IoError> WalWriter::open(Directory& directory, const WalSettings& settings, WalTail tail) {
  WARREN_CHECK(settings.segment_bytes >= 2 * kPageBytes && settings.segment_bytes % kPageBytes == 0,
               "a segment has space for its header and a batch");
  if (IoResult outcome = make_durable(directory, tail.live); !outcome) return std::move(outcome.error());
  return WalWriter(directory, settings, std::move(tail));
}

WalWriter::WalWriter(Directory& directory, const WalSettings& settings, WalTail tail)
    : settings_(settings),
      pool_(directory, settings, tail.next_file_number),
      salts_(settings.salt_seed ^ tail.next_segment << 32),
      live_(std::move(tail.live)),
      first_number_(tail.next_segment),
      next_number_(tail.next_segment),
      min_start_lsn_(tail.start_lsn),
      next_lsn_(tail.next_lsn),
      written_lsn_(tail.next_lsn),
      durable_lsn_(tail.next_lsn) {
  header_.number = tail.next_segment;
  header_.shard = settings.shard;
  for (SegmentFile& pooled : tail.recycled_segments) pool_.put({std::move(pooled.name), nullptr}, pooled.bytes);
  if (pool_.size() != 0 || settings.first_segment_bytes == 0) return;
  // A full disk must not prevent the start. The first append reports that there is no file.
  if (auto first = pool_.create(settings.first_segment_bytes)) first_file_ = std::move(*first);
}

ByteBuffer WalWriter::new_buffer() {
  ByteBuffer buffer;
  if (!free_buffers_.empty()) {
    buffer = std::move(free_buffers_.back());
    free_buffers_.pop_back();
  }
  buffer.extend(kBatchHeaderBytes);
  return buffer;
}

AppendResult WalWriter::append(SplicedBytes batch) {
  WARREN_CHECK(batch.buffer().size() >= kBatchHeaderBytes, "a batch has space for its header");
  const std::uint64_t payload_bytes = batch.size() - kBatchHeaderBytes;
  WARREN_CHECK(payload_bytes <= kBatchPayloadBytesMax, "a batch has at most kBatchPayloadBytesMax bytes");
  const std::uint64_t padding = batch_bytes(payload_bytes) - batch.size();
  std::memset(batch.buffer().extend(padding), 0, padding);

  unsynced_.push_back({std::move(batch), next_lsn_, payload_bytes});
  next_lsn_ += unsynced_.back().bytes.size();
  AppendResult result;
  if (!error_)
    if (IoResult outcome = write(unsynced_.back(), result.new_segment); !outcome) (void)fail(outcome.error());
  result.location = {header_.number, next_lsn_};
  return result;
}

// Writes a batch to the current segment, or to a new one if it does not fit.
IoResult WalWriter::write(UnsyncedBatch& retained, bool& new_segment) {
  SplicedBytes& bytes = retained.bytes;
  new_segment = file_ == nullptr || (offset_ + bytes.size() > file_bytes_ && !pool_.awaits_file());
  if (new_segment)
    if (IoResult outcome = start_segment(retained.first_lsn, bytes.size()); !outcome) return outcome;
  live_.back().bytes = std::max<std::uint64_t>(live_.back().bytes, offset_ + bytes.size());
  const BatchHeader header{payload_crc_of(header_, bytes, retained.payload_bytes),
                           static_cast<std::uint32_t>(retained.payload_bytes), retained.first_lsn, durable_lsn_};
  write_batch_header(header_, header, bytes.buffer().data());
  if (unsynced_files_.empty() || unsynced_files_.back() != file_) unsynced_files_.push_back(file_);
  // A crash between two pieces leaves a batch with a wrong checksum, as does any other torn write.
  IoResult written = Done{};
  std::uint64_t offset = offset_;
  bytes.for_each_piece([&](std::string_view piece) {
    if (!written) return;
    written = pool_.delegates_files() ? write_without_read(*file_, offset, piece) : file_->write(offset, piece);
    offset += piece.size();
  });
  if (!written) return written;
  offset_ += bytes.size();
  written_lsn_ = retained.first_lsn + bytes.size();
  return Done{};
}

void WalWriter::start_writeback() {
  if (error_ || file_ == nullptr || unsynced_.empty()) return;
  const std::uint64_t bytes = unsynced_.back().bytes.size();
  file_->start_writeback(offset_ - bytes, bytes);
}

Result<PooledFile, IoError> WalWriter::take_file(std::uint64_t bytes) {
  if (first_file_) return *std::exchange(first_file_, std::nullopt);
  return bytes == settings_.segment_bytes ? pool_.take() : pool_.create(bytes);
}

// The segment header needs no fsync of its own: the fsync of the first batch includes it.
IoResult WalWriter::start_segment(std::uint64_t begin, std::uint64_t chunk_bytes) {
  const std::uint64_t needed = (kFirstBatchOffset + chunk_bytes + kPageBytes - 1) / kPageBytes * kPageBytes;
  // A file that exists already grows if the batch does not fit.
  const std::uint64_t bytes = first_file_               ? settings_.first_segment_bytes
                              : pool_.delegates_files() ? settings_.segment_bytes
                                                        : std::max(needed, settings_.segment_bytes);
  auto pooled = take_file(bytes);
  if (!pooled) return std::move(pooled.error());

  // Never reuse the number of a failed segment: its header may be on disk.
  header_.number = next_number_++;
  header_.first_lsn = begin;
  header_.durable_lsn = durable_lsn_;
  header_.salt = salts_.next();
  live_.push_back({std::move(pooled->name), bytes, header_.number, begin});
  std::array<char, kFirstBatchOffset> head;
  write_segment_headers(header_, head.data());
  if (IoResult outcome = pooled->file->write(0, {head.data(), head.size()}); !outcome) return outcome;
  file_ = std::move(pooled->file);
  // A large batch gets a file of its own without further batches: small ones would delay its removal.
  file_bytes_ = bytes <= settings_.segment_bytes ? bytes : kFirstBatchOffset + chunk_bytes;
  offset_ = kFirstBatchOffset;
  return Done{};
}

IoResult WalWriter::fail(IoError error) {
  file_ = nullptr;
  error_ = error;
  return error;
}

SyncTask WalWriter::begin_sync() {
  WARREN_CHECK(!sync_running_, "one sync runs at a time");
  sync_running_ = true;
  SyncTask task;
  task.files_ = std::move(unsynced_files_);
  unsynced_files_.clear();
  task.end_lsn_ = written_lsn_;
  task.attempt_ = attempt_;
  return task;
}

void WalWriter::finish_sync(SyncTask task, IoResult outcome) {
  WARREN_CHECK(sync_running_, "finish_sync() follows begin_sync()");
  sync_running_ = false;
  if (task.attempt_ != attempt_) return;
  if (!outcome) {
    // The system reports a failed fsync once. A second fsync of the same file would seem to succeed, so its data is
    // never trusted again.
    unsynced_files_.clear();
    written_lsn_ = durable_lsn_;
    (void)fail(std::move(outcome.error()));
    return;
  }
  durable_lsn_ = std::max(durable_lsn_, task.end_lsn_);
  while (!unsynced_.empty() && unsynced_.front().first_lsn < durable_lsn_) {
    UnsyncedBatch done = unsynced_.pop_front();
    recycle_buffer(std::move(done.bytes.buffer()));
  }
  task.files_.clear();
  if (unsynced_files_.capacity() == 0) unsynced_files_ = std::move(task.files_);
}

void WalWriter::recycle_buffer(ByteBuffer buffer) {
  if (free_buffers_.size() >= kFreeBuffersMax || buffer.capacity() > kFreeBufferBytesMax) return;
  buffer.clear();
  free_buffers_.push_back(std::move(buffer));
}

IoResult WalWriter::retry() {
  WARREN_CHECK(error_.has_value(), "retry() follows an error");
  ++attempt_;
  unsynced_files_.clear();
  drop_unsynced_segments();
  written_lsn_ = durable_lsn_;
  bool new_segment = false;
  for (std::size_t i = 0; i < unsynced_.size(); ++i)
    if (IoResult outcome = write(unsynced_[i], new_segment); !outcome) return fail(std::move(outcome.error()));
  error_.reset();
  return Done{};
}

// Without this, each retry would leave more segments without durable data; their batches are written again. Segments
// from before this start stay: their first LSN shows which batches of earlier segments were dropped.
void WalWriter::drop_unsynced_segments() {
  file_ = nullptr;
  for (; !live_.empty() && live_.back().number >= first_number_ && live_.back().first_lsn >= durable_lsn_;
       live_.pop_back())
    pool_.remove(live_.back().name);
}

// Later segments may begin before the end of earlier ones, so the start is the lowest first LSN.
WalStart WalWriter::recovery_start(SegmentNumber number) const {
  WalStart start(number, written_lsn_);
  for (const SegmentFile& live : live_)
    if (live.number >= number) start.lsn = std::min(start.lsn, live.first_lsn);
  start.lsn = std::max(start.lsn, min_start_lsn_);
  return start;
}

void WalWriter::recycle_before(SegmentNumber number) {
  WARREN_CHECK(number <= header_.number, "the current segment is not released");
  min_start_lsn_ = recovery_start(number).lsn;
  auto kept = live_.begin();
  for (; kept != live_.end() && kept->number < number; ++kept) pool_.put({kept->name, nullptr}, kept->bytes);
  live_.erase(live_.begin(), kept);
}

std::uint64_t WalWriter::live_bytes() const {
  std::uint64_t bytes = 0;
  for (const SegmentFile& live : live_) bytes += live.bytes;
  return bytes;
}

}  // namespace warren::persist
