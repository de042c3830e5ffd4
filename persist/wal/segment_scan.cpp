#include "persist/wal/segment_scan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace warren::persist {
namespace {

IoResult check_header(const SegmentHeader& header, std::uint32_t shard, const std::string& name) {
  if (header.version != kWalVersion)
    return IoError{
        IoErrorKind::foreign,
        fmt::format("WAL file {} uses format {}, but this version supports format {}: start the version that wrote it",
                    name, header.version, kWalVersion)};
  if (header.shard != shard)
    return IoError{IoErrorKind::foreign,
                   fmt::format("WAL file {} belongs to shard {}: it was renamed", name, header.shard)};
  return Done{};
}

// Adds one file to the scan.
IoResult add_file(Directory& directory, SegmentFileName slot, SegmentNumber from, SegmentScan& scan) {
  SegmentFile entry;
  entry.name = segment_file_name(slot);
  auto file = directory.open(entry.name);
  if (!file) return std::move(file.error());
  entry.bytes = (*file)->size();
  // With the first batch, which shows whether a file without a header was ever used.
  std::array<char, kFirstBatchOffset + kBatchHeaderBytes> head{};
  if (const auto got = (*file)->read(0, head.data(), head.size()); !got) return got.error();
  const auto header = read_segment_headers({head.data(), kSegmentHeadersBytes});
  if (!header) {
    const bool blank = std::all_of(head.begin(), head.end(), [](char byte) { return byte == 0; });
    (blank ? scan.recycled : scan.unreadable).push_back(std::move(entry));
    return Done{};
  }
  if (IoResult outcome = check_header(*header, slot.shard, entry.name); !outcome) return outcome;
  scan.highest = std::max(scan.highest, header->number);
  if (header->number < from) {
    scan.recycled.push_back(std::move(entry));
    return Done{};
  }
  entry.number = header->number;
  entry.first_lsn = header->first_lsn;
  scan.segments.push_back({*header, std::move(entry)});
  return Done{};
}

// A later segment may begin before the end of an earlier one, if the end of the earlier one was not durable. Its
// batches were dropped or written again.
void set_bounds(std::vector<WalSegment>& segments) {
  std::sort(segments.begin(), segments.end(), [](const WalSegment& left, const WalSegment& right) {
    return std::pair(left.header.number, left.file.name) < std::pair(right.header.number, right.file.name);
  });
  for (std::size_t i = segments.size(); i-- > 1;)
    segments[i - 1].bound = std::min(segments[i].bound, segments[i].header.first_lsn);
}

}  // namespace

Result<SegmentScan, IoError> scan_segments(Directory& directory, std::uint32_t shard, SegmentNumber from) {
  auto names = directory.list();
  if (!names) return std::move(names.error());
  SegmentScan scan;
  for (const std::string& name : *names) {
    const auto slot = parse_segment_file_name(name);
    if (!slot || slot->shard != shard) continue;
    scan.next_file_number = std::max(scan.next_file_number, slot->file_number + std::uint64_t{1});
    if (IoResult outcome = add_file(directory, *slot, from, scan); !outcome) return std::move(outcome.error());
  }
  set_bounds(scan.segments);
  return scan;
}

}  // namespace warren::persist
