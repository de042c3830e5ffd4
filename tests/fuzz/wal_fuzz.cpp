// Fuzzes WAL recovery. After changed and missing bytes the reader returns only batches that were written, whole and in
// order, and new batches follow them. Input: one byte per file that selects how much of its end is missing, then
// triples of an offset in the files (two bytes) and the new byte there.
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/check.hpp"
#include "persist/wal/reader.hpp"
#include "persist/wal/writer.hpp"
#include "tests/persist/memory_directory.hpp"

using namespace warren;
using namespace warren::persist;

namespace {

constexpr std::uint64_t kSegmentBytes = 8192;
constexpr std::size_t kFiles = 3;

void append(WalWriter& writer, const std::string& payload) {
  ByteBuffer batch = writer.new_buffer();
  batch.append(payload);
  (void)writer.append(std::move(batch));
}

WalWriter open(Directory& directory, WalTail tail, std::uint64_t salt_seed) {
  WalSettings settings;
  settings.segment_bytes = kSegmentBytes;
  settings.salt_seed = salt_seed;
  auto writer = WalWriter::open(directory, settings, std::move(tail));
  WARREN_CHECK(writer.ok(), "memory does not fail");
  return std::move(*writer);
}

struct WrittenWal {
  MemoryDirectory directory;
  std::vector<std::string> payloads;

  WrittenWal() {
    WalWriter writer = open(directory, {}, 1);
    for (int i = 0; directory.files.size() < kFiles || i % 16 != 0; ++i) {
      payloads.push_back(std::to_string(i) + std::string(static_cast<std::size_t>(i * 37 % 500), 'p'));
      append(writer, payloads.back());
      if (i % 5 != 0) continue;
      SyncTask work = writer.begin_sync();
      IoResult result = work.run();
      writer.finish_sync(std::move(work), std::move(result));
    }
  }
};

// Fails unless `written` contains all of `read`, in that order.
void check_order(const std::vector<std::string>& read, const std::vector<std::string>& written) {
  auto from = written.begin();
  for (const std::string& payload : read) {
    from = std::find(from, written.end(), payload);
    WARREN_CHECK(from != written.end(), "every recovered batch was written, in that order");
    ++from;
  }
}

WalReport read(MemoryDirectory& directory, std::vector<std::string>& payloads) {
  payloads.clear();
  std::uint64_t last = 0;
  auto report = read_wal(directory, 0, WalStart{1, 0}, [&](BatchLocation location, std::string_view payload) {
    WARREN_CHECK(location.lsn > last, "LSNs ascend");
    last = location.lsn;
    payloads.emplace_back(payload);
  });
  WARREN_CHECK(report.ok(), "no batch seems to have a newer version: its checksum would be wrong");
  WARREN_CHECK(report->batches == payloads.size() && report->tail.next_lsn >= last, "the report has the right counts");
  return std::move(*report);
}

void damage(MemoryDirectory& directory, std::string_view how) {
  for (auto& [name, content] : directory.files) {
    if (how.empty()) return;
    const auto missing = static_cast<unsigned char>(how[0]) * content->bytes.size() / 255;
    content->bytes.resize(content->bytes.size() - missing);
    how.remove_prefix(1);
  }
  for (; how.size() >= 3; how.remove_prefix(3)) {
    const std::size_t offset = load_big<std::uint16_t>(how.data());
    std::string& bytes = directory.bytes("0." + std::to_string(offset / kSegmentBytes % kFiles));
    if (offset % kSegmentBytes < bytes.size()) bytes[offset % kSegmentBytes] = how[2];
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const WrittenWal wal;
  MemoryDirectory directory = wal.directory.copy();
  damage(directory, {reinterpret_cast<const char*>(data), size});
  std::vector<std::string> payloads;
  WalReport report = read(directory, payloads);
  check_order(payloads, wal.payloads);

  std::vector<std::string> expected = payloads;
  {
    WalWriter writer = open(directory, std::move(report.tail), 2);
    for (const char* more : {"one more", "and another"}) {
      expected.emplace_back(more);
      append(writer, more);
    }
  }
  (void)read(directory, payloads);
  WARREN_CHECK(payloads == expected, "new batches follow the recovered ones");
  return 0;
}
