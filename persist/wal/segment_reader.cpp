#include "persist/wal/segment_reader.hpp"

#include <algorithm>
#include <utility>

#include "base/bytes.hpp"

namespace warren::persist {
namespace {

// Fits into the processor's cache between reading and checking.
constexpr std::uint64_t kWindowBytes = 1 << 20;

}  // namespace

IoResult SegmentReader::select(Directory& directory, const WalSegment& segment) {
  if (segment_ == &segment) return Done{};
  segment_ = nullptr;
  window_.clear();
  auto file = directory.open(segment.file.name);
  if (!file) return std::move(file.error());
  file_ = std::move(*file);
  file_bytes_ = file_->size();
  segment_ = &segment;
  return Done{};
}

// Returns bytes of the file, or null if it does not have them.
const char* SegmentReader::load(std::uint64_t offset, std::uint64_t bytes) {
  if (offset >= window_offset_ && offset - window_offset_ <= window_.size() &&
      bytes <= window_.size() - (offset - window_offset_))
    return window_.data() + (offset - window_offset_);
  if (error_ || offset > file_bytes_ || bytes > file_bytes_ - offset) return nullptr;
  const std::uint64_t wanted = std::min(std::max(bytes, kWindowBytes), file_bytes_ - offset);
  window_.clear();
  window_offset_ = offset;
  const auto got = file_->read(offset, window_.extend(wanted), wanted);
  window_.truncate(got ? *got : 0);
  if (!got) error_ = got.error();
  return window_.size() >= bytes ? window_.data() : nullptr;
}

std::optional<BatchView> SegmentReader::batch_at(std::uint64_t position) {
  const SegmentHeader& segment = segment_->header;
  const std::uint64_t offset = offset_in_segment(segment.first_lsn, position);
  const char* at = load(offset, kBatchHeaderBytes);
  if (at == nullptr) return {};
  const auto header = read_batch_header(segment, position, {at, kBatchHeaderBytes});
  if (!header) return {};
  const std::uint64_t bytes = batch_bytes(header->payload_bytes);
  if (position + bytes > segment_->bound) return {};
  at = load(offset, bytes);
  if (at == nullptr) return {};
  const std::string_view payload(at + kBatchHeaderBytes, header->payload_bytes);
  if (payload_crc(segment, payload) != header->payload_crc) return {};
  return BatchView{position, position + bytes, header->durable_lsn, payload};
}

std::optional<BatchView> SegmentReader::next_batch(std::uint64_t position) {
  const std::uint64_t begin = segment_->header.first_lsn;
  position = begin + (std::max(position, begin) - begin + 7) / 8 * 8;
  while (const auto magic = find_magic(position)) {
    if (const auto batch = batch_at(*magic)) return batch;
    position = *magic + 8;
  }
  return {};
}

// The next position with the first bytes of a batch.
std::optional<std::uint64_t> SegmentReader::find_magic(std::uint64_t position) {
  const std::uint64_t begin = segment_->header.first_lsn;
  const std::uint32_t magic = batch_magic(segment_->header);
  while (position < segment_->bound) {
    const std::uint64_t offset = offset_in_segment(begin, position);
    const char* at = load(offset, kBatchHeaderBytes);
    if (at == nullptr) return {};
    const char* end = window_.data() + window_.size() - kBatchHeaderBytes;
    for (; at <= end && position < segment_->bound; at += 8, position += 8)
      if (load_big<std::uint32_t>(at) == magic) return position;
  }
  return {};
}

}  // namespace warren::persist
