// Finds the WAL files of a shard and reads their headers.
#pragma once

#include <cstdint>
#include <vector>

#include "persist/file.hpp"
#include "persist/wal/segment_reader.hpp"
#include "persist/wal/wal.hpp"

namespace warren::persist {

struct SegmentScan {
  std::vector<WalSegment> segments;   // the segments to read, ordered by number, with their bounds set
  std::vector<SegmentFile> recycled;  // reusable: old segments, and files that were never used
  // The files without a readable header: both copies are damaged, or a power failure interrupted the start of the
  // segment.
  std::vector<SegmentFile> unreadable;
  SegmentNumber highest = 0;  // highest number in any readable header
  std::uint64_t next_file_number = 0;
};

// Finds the shard's WAL files and reads their headers. Returns IoErrorKind::foreign for a file of a newer version or
// another shard.
Result<SegmentScan, IoError> scan_segments(Directory& directory, std::uint32_t shard, SegmentNumber from);

}  // namespace warren::persist
