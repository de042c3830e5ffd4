#include "persist/wal/reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "persist/wal/format.hpp"
#include "persist/wal/quarantine.hpp"
#include "persist/wal/segment_scan.hpp"

namespace warren::persist {
namespace {

// The batches after a gap.
struct AfterGap {
  std::optional<std::uint64_t> batch;  // LSN of the first valid one
  std::uint64_t synced = 0;            // the highest LSN that they report as durable
  std::uint64_t chunks = 0;
};

class WalReader {
 public:
  WalReader(Directory& directory, std::uint32_t shard, SegmentScan scan, const VisitBatch& visit)
      : directory_(&directory), shard_(shard), scan_(std::move(scan)), visit_(&visit) {}

  Result<WalReport, IoError> read(WalStart start) {
    if (start.lsn != WalStart::kUnknown)
      next_lsn_ = start.lsn;
    else if (!segments().empty())
      next_lsn_ = segments().front().header.first_lsn;
    report_.tail.start_lsn = next_lsn_;
    known_durable_lsn_ = start.durable_lsn;
    if (IoResult outcome = read_batches(); !outcome) return std::move(outcome.error());
    report_damage(next_lsn_, known_durable_lsn_);
    next_lsn_ = std::max(next_lsn_, known_durable_lsn_);
    rename_unreadable();
    fill_tail(start);
    return std::move(report_);
  }

 private:
  const std::vector<WalSegment>& segments() const { return scan_.segments; }

  IoResult read_batches();
  bool visit_next(const WalSegment& segment);
  Result<bool, IoError> skip_gap(std::size_t at);
  Result<AfterGap, IoError> scan_after_gap(std::size_t at);
  void report_damage(std::uint64_t begin, std::uint64_t end);
  std::uint64_t report_damaged_part(std::uint64_t begin, std::uint64_t end);
  void rename_unreadable();
  void fill_tail(WalStart start);

  Directory* directory_;
  std::uint32_t shard_;
  SegmentScan scan_;
  const VisitBatch* visit_;
  SegmentReader segment_reader_;
  std::uint64_t next_lsn_ = 0;  // everything before it was visited or reported
  std::uint64_t known_durable_lsn_ = 0;
  WalReport report_;
};

IoResult WalReader::read_batches() {
  for (std::size_t at = 0; at < segments().size();) {
    const WalSegment& segment = segments()[at];
    if (next_lsn_ >= segment.bound) {
      ++at;
      continue;
    }
    if (next_lsn_ >= segment.header.first_lsn) {
      if (IoResult outcome = segment_reader_.select(*directory_, segment); !outcome) return outcome;
      if (visit_next(segment)) continue;
      if (segment_reader_.error()) return *segment_reader_.error();
    }
    const auto passed = skip_gap(at);
    if (!passed) return passed.error();
    if (!*passed) break;
  }
  return Done{};
}

bool WalReader::visit_next(const WalSegment& segment) {
  const auto batch = segment_reader_.batch_at(next_lsn_);
  if (!batch) return false;
  // `next_lsn_` advances also for the last batch: reading stops where another batch could follow.
  next_lsn_ = batch->end_lsn;
  ++report_.batches;
  report_.payload_bytes += batch->payload.size();
  (*visit_)({segment.header.number, batch->end_lsn}, batch->payload);
  return true;
}

// Handles a position without a valid batch. Returns whether reading continues after the gap.
Result<bool, IoError> WalReader::skip_gap(std::size_t at) {
  const auto after_gap = scan_after_gap(at);
  if (!after_gap) return after_gap.error();
  const bool continues = after_gap->batch && *after_gap->batch <= after_gap->synced;
  if (after_gap->synced > next_lsn_) {
    const std::uint64_t end = continues ? *after_gap->batch : after_gap->synced;
    report_damage(next_lsn_, end);
    next_lsn_ = end;
  }
  if (!continues) report_.dropped_batches += after_gap->chunks;
  return continues;
}

// Searches until a batch proves that the first one after the gap was written when the gap was durable, or to the end.
Result<AfterGap, IoError> WalReader::scan_after_gap(std::size_t at) {
  AfterGap after_gap;
  after_gap.synced = known_durable_lsn_;
  for (std::size_t i = at; i < segments().size(); ++i) {
    const WalSegment& segment = segments()[i];
    after_gap.synced = std::max(after_gap.synced, segment.header.durable_lsn);
    if (next_lsn_ >= segment.bound) continue;
    if (IoResult outcome = segment_reader_.select(*directory_, segment); !outcome) return std::move(outcome.error());
    std::uint64_t from = next_lsn_;
    while (const auto batch = segment_reader_.next_batch(from)) {
      from = batch->end_lsn;
      if (!after_gap.batch) after_gap.batch = batch->first_lsn;
      after_gap.synced = std::max(after_gap.synced, batch->durable_lsn);
      ++after_gap.chunks;
      if (after_gap.synced >= *after_gap.batch) return after_gap;
    }
    if (segment_reader_.error()) return *segment_reader_.error();
  }
  return after_gap;
}

void WalReader::report_damage(std::uint64_t begin, std::uint64_t end) {
  while (begin < end) begin = report_damaged_part(begin, end);
}

// Reports the part of a damaged range that lies in one file, or in none. Returns its end.
std::uint64_t WalReader::report_damaged_part(std::uint64_t begin, std::uint64_t end) {
  WalCorruption damage{begin, end, {}, 0, {}};
  for (const WalSegment& segment : segments()) {
    if (begin >= segment.bound) continue;
    if (begin < segment.header.first_lsn) {
      damage.end_lsn = std::min(end, segment.header.first_lsn);
      break;
    }
    damage.end_lsn = std::min(end, segment.bound);
    const std::uint64_t offset = offset_in_segment(segment.header.first_lsn, begin);
    if (offset >= segment.file.bytes) break;
    damage.end_lsn = std::min(damage.end_lsn, begin + (segment.file.bytes - offset));
    damage.file = segment.file.name;
    damage.offset = offset;
    break;
  }
  damage.text = quarantine(*directory_, shard_, damage);
  report_.damage.push_back(std::move(damage));
  return report_.damage.back().end_lsn;
}

// If durable bytes are in no known file, an unreadable file may hold them: rename it so that it is not overwritten.
// Otherwise its segment was being started during a power failure, and nothing in it was durable.
void WalReader::rename_unreadable() {
  const auto missing = [](const WalCorruption& damage) { return damage.file.empty(); };
  const bool keep = std::any_of(report_.damage.begin(), report_.damage.end(), missing);
  for (SegmentFile& file : scan_.unreadable)
    if (!keep)
      scan_.recycled.push_back(std::move(file));
    else
      (void)directory_->rename(file.name, fmt::format("damaged-{}", file.name));
}

void WalReader::fill_tail(WalStart start) {
  WalTail& tail = report_.tail;
  tail.next_segment = std::max({scan_.highest + 1, start.segment, SegmentNumber{1}});
  tail.next_lsn = next_lsn_;
  tail.next_file_number = scan_.next_file_number;
  for (WalSegment& segment : scan_.segments) tail.live.push_back(std::move(segment.file));
  tail.recycled_segments = std::move(scan_.recycled);
}

}  // namespace

Result<WalReport, IoError> read_wal(Directory& directory, std::uint32_t shard, WalStart start,
                                    const VisitBatch& visit) {
  auto scan = scan_segments(directory, shard, start.segment);
  if (!scan) return std::move(scan.error());
  return WalReader(directory, shard, std::move(*scan), visit).read(start);
}

Result<std::vector<std::uint32_t>, IoError> wal_shards(Directory& directory) {
  auto names = directory.list();
  if (!names) return std::move(names.error());
  std::set<std::uint32_t> shards;
  for (const std::string& name : *names)
    if (const auto slot = parse_segment_file_name(name)) shards.insert(slot->shard);
  return std::vector<std::uint32_t>(shards.begin(), shards.end());
}

}  // namespace warren::persist
