#include "tools/logdump/wal_dump.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "persist/wal/segment_reader.hpp"

namespace warren::logdump {
namespace {

using persist::BatchHeader;
using persist::BatchView;
using persist::kBatchHeaderBytes;
using persist::kFirstBatchOffset;
using persist::SegmentHeader;
using persist::WalSegment;

struct Headers {
  std::optional<SegmentHeader> header;
  bool both = false;   // both copies are valid
  bool blank = false;  // nothing was ever written
};

Headers read_headers(persist::File& file) {
  char head[kFirstBatchOffset];
  const auto got = file.read(0, head, sizeof head);
  if (!got || *got != sizeof head) return {};
  const auto first = persist::read_segment_header({head, persist::kSegmentHeaderBytes});
  const auto second = persist::read_segment_header({head + persist::kHeaderCopyOffset, persist::kSegmentHeaderBytes});
  const bool second_counts = !first || (second && second->number > first->number);
  return {second_counts ? second : first, first && second,
          std::all_of(head, head + sizeof head, [](char c) { return c == 0; })};
}

// Prints one segment, batch by batch.
class SegmentDump {
 public:
  SegmentDump(persist::Directory& directory, persist::File& file, const WalSegment& segment, std::size_t quote_max,
              const Print& print)
      : file_(file),
        segment_(segment),
        quote_max_(quote_max),
        print_(print),
        opened_(view_.select(directory, segment)) {}

  bool run() {
    if (!opened_) {
      print_("  " + opened_.error().message);
      return false;
    }
    std::uint64_t position = segment_.header.first_lsn;
    while (true) {
      std::optional<BatchView> batch = view_.batch_at(position);
      if (!batch) {
        const bool is_payload_corrupt = corrupt_payload(position);
        batch = view_.next_batch(position + 8);
        if (!batch) return end(position, is_payload_corrupt);
        is_intact_ = false;
        if (!is_payload_corrupt)
          print_(fmt::format("  offset {}: {} corrupt bytes", offset(position), batch->first_lsn - position));
      }
      position = batch->end_lsn;
      print_batch(*batch);
    }
  }

 private:
  std::uint64_t offset(std::uint64_t position) const {
    return persist::offset_in_segment(segment_.header.first_lsn, position);
  }

  // Returns whether there is a valid batch header whose payload is corrupt.
  bool corrupt_payload(std::uint64_t position) {
    char bytes[kBatchHeaderBytes];
    const auto got = file_.read(offset(position), bytes, sizeof bytes);
    if (!got || *got != sizeof bytes) return false;
    const auto header = persist::read_batch_header(segment_.header, position, {bytes, sizeof bytes});
    if (!header) return false;
    print_(fmt::format("  offset {}, LSN {}: batch of {} bytes, checksum MISMATCH", offset(position), position,
                       header->payload_bytes));
    is_intact_ = false;
    return true;
  }

  // A corrupt last batch may never have been completed.
  bool end(std::uint64_t position, bool unfinished) {
    if (view_.error()) {
      print_("  " + view_.error()->message);
      return false;
    }
    print_(fmt::format("  ends at offset {}, LSN {}{}", offset(position), position,
                       unfinished ? ": the last batch is incomplete or corrupt" : ""));
    return is_intact_;
  }

  void print_batch(const BatchView& batch) {
    print_(fmt::format("  offset {}, LSN {}: batch of {} bytes, checksum ok, durable up to {}", offset(batch.first_lsn),
                       batch.first_lsn, batch.payload.size(), batch.durable_lsn));
    broker::WalRecordReader reader(batch.payload);
    while (const broker::WalRecord* record = reader.next()) print_("    " + record_text(*record, quote_max_));
    if (reader.ok()) return;
    print_("    the rest of the batch cannot be decoded");
    is_intact_ = false;
  }

  persist::File& file_;
  const WalSegment& segment_;
  std::size_t quote_max_;
  const Print& print_;
  persist::SegmentReader view_;
  persist::IoResult opened_;
  bool is_intact_ = true;
};

struct SegmentEntry {
  std::uint32_t shard = 0;
  persist::SegmentNumber number = 0;
  std::string name;
};

}  // namespace

bool dump_wal_file(persist::Directory& directory, std::string_view name, std::size_t quote_max, const Print& print) {
  auto file = directory.open(name);
  if (!file) {
    print(file.error().message);
    return false;
  }
  const Headers headers = read_headers(**file);
  if (!headers.header) {
    print(fmt::format("{}: {} bytes, {}", name, (*file)->size(),
                      headers.blank ? "preallocated, never used" : "both copies of its header are corrupt"));
    return headers.blank;
  }
  const SegmentHeader& header = *headers.header;
  if (header.version != persist::kWalVersion) {
    print(fmt::format("{}: written by another version of Warren, format {}", name, header.version));
    return false;
  }
  print(fmt::format("{}: {} bytes, shard {}, segment {}, begins at LSN {}, durable up to {}{}", name, (*file)->size(),
                    header.shard, header.number, header.first_lsn, header.durable_lsn,
                    headers.both ? "" : ", one copy of its header is CORRUPT"));
  const WalSegment segment{header, {std::string(name), (*file)->size(), header.number, header.first_lsn}};
  return SegmentDump(directory, **file, segment, quote_max, print).run() && headers.both;
}

bool dump_wal_directory(persist::Directory& directory, std::size_t quote_max, const Print& print) {
  const auto names = directory.list();
  if (!names) {
    print(names.error().message);
    return false;
  }
  std::vector<SegmentEntry> files;
  for (const std::string& name : *names) {
    const auto slot = persist::parse_segment_file_name(name);
    if (!slot) {
      print(fmt::format("{}: not a WAL segment", name));
      continue;
    }
    auto file = directory.open(name);
    const Headers headers = file ? read_headers(**file) : Headers{};
    files.push_back({slot->shard, headers.header ? headers.header->number : 0, name});
  }
  std::ranges::sort(files, {}, [](const SegmentEntry& one) { return std::tie(one.shard, one.number, one.name); });
  bool is_intact = true;
  for (const SegmentEntry& one : files) is_intact &= dump_wal_file(directory, one.name, quote_max, print);
  return is_intact;
}

}  // namespace warren::logdump
