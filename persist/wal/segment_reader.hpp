// Reads the batches of one segment through a buffer.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "base/bytes.hpp"
#include "persist/file.hpp"
#include "persist/wal/format.hpp"

namespace warren::persist {

// A WAL segment to read: its header, its file, and where its valid batches end.
struct WalSegment {
  SegmentHeader header;
  SegmentFile file;
  std::uint64_t bound = UINT64_MAX;  // later segments replace everything from this LSN on
};

// A valid batch. The payload is valid until the next call of the reader.
struct BatchView {
  std::uint64_t first_lsn = 0;
  std::uint64_t end_lsn = 0;
  std::uint64_t durable_lsn = 0;
  std::string_view payload;
};

// Reads the batches of one segment at a time. It needs memory for its buffer and for the largest batch that fits into
// the file.
class SegmentReader {
 public:
  // Selects a segment, which must outlive its use.
  IoResult select(Directory& directory, const WalSegment& segment);

  // The batch at this LSN, if it is valid and ends before the segment's bound. Requires: position >= header.first_lsn.
  std::optional<BatchView> batch_at(std::uint64_t position);
  // The first valid batch at this LSN or later.
  std::optional<BatchView> next_batch(std::uint64_t position);

  // The first read error. After it all functions return nothing.
  const std::optional<IoError>& error() const { return error_; }

 private:
  const char* load(std::uint64_t offset, std::uint64_t bytes);
  std::optional<std::uint64_t> find_magic(std::uint64_t position);

  const WalSegment* segment_ = nullptr;
  std::unique_ptr<File> file_;
  std::uint64_t file_bytes_ = 0;
  ByteBuffer window_;
  std::uint64_t window_offset_ = 0;
  std::optional<IoError> error_;
};

}  // namespace warren::persist
