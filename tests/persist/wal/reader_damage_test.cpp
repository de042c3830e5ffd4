#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "persist/wal/format.hpp"
#include "persist/wal/reader.hpp"
#include "tests/persist/memory_directory.hpp"
#include "tests/persist/wal/random_wal.hpp"

namespace warren::reader_damage_test {

using namespace warren::persist;

namespace {

struct WrittenBatch {
  std::string payload;
  std::string file;
  std::uint64_t begin = 0;  // offset in the file
  std::uint64_t end = 0;    // without padding
  std::uint64_t position = 0;
  std::uint64_t position_end = 0;
};

struct SmallWal {
  MemoryDirectory directory;
  std::vector<WrittenBatch> batches;
  std::uint64_t known_durable = 0;  // according to the last batch

  // Two segments. Everything except the last batch is durable, and the last batch says so.
  SmallWal() {
    WalWriter writer = open_writer(directory, small_settings());
    for (int i = 0; i < 12; ++i) {
      if (i == 11) {
        sync(writer);
        known_durable = writer.durable_lsn();
      }
      add(writer, numbered_payload(i, i < 6 ? 60 : i == 6 ? 3500 : 30));
    }
    REQUIRE(directory.files.size() == 2);
  }

  void add(WalWriter& writer, const std::string& payload) {
    const std::uint64_t position = writer.next_lsn();
    const AppendResult result = append(writer, payload);
    const std::uint64_t begin = kFirstBatchOffset + position - writer.recovery_start(result.location.segment).lsn;
    batches.push_back({payload, result.location.segment == 1 ? "3.0" : "3.1", begin,
                       begin + kBatchHeaderBytes + payload.size(), position, result.location.lsn});
  }
};

}  // namespace

TEST_CASE("after any flipped bit exactly the batch with it is missing") {
  SmallWal journal;
  for (const auto& [name, content] : journal.directory.files) {
    for (std::size_t byte = 0; byte < content->bytes.size(); ++byte) {
      // Test every bit near the ends of long uniform ranges, but only some bytes in between.
      const bool all = byte < 1200 || (byte >= 4000 && byte < 4800) || byte % 97 == 0;
      for (int bit = 0; all && bit < 8; ++bit) {
        MemoryDirectory directory = journal.directory.copy();
        directory.bytes(name)[byte] ^= static_cast<char>(1 << bit);
        std::vector<std::string> expected;
        std::size_t damaged = 0;
        for (const WrittenBatch& chunk : journal.batches)
          if (chunk.file == name && chunk.begin <= byte && byte < chunk.end)
            damaged += chunk.position < journal.known_durable;
          else
            expected.push_back(chunk.payload);
        const WalContent back = read_all(directory);
        REQUIRE(back.payloads == expected);
        REQUIRE(back.report.damage.size() == damaged);
        REQUIRE(back.report.dropped_batches == 0);
      }
    }
  }
}

TEST_CASE("damage is reported, and copied to a file that is written once") {
  SmallWal journal;
  const WrittenBatch& broken = journal.batches[4];
  journal.directory.bytes("3.0")[broken.begin + 50] ^= 1;
  for (int time = 0; time < 2; ++time) {
    const WalContent back = read_all(journal.directory);
    REQUIRE(back.report.damage.size() == 1);
    const WalCorruption& damage = back.report.damage.front();
    CHECK(damage.first_lsn == broken.position);
    CHECK(damage.end_lsn == broken.position_end);
    CHECK(damage.file == "3.0");
    CHECK(damage.offset == broken.begin);
    CHECK(damage.text == "wal: shard 3: 104 corrupt bytes at LSN 416 (file 3.0, offset 4512); copied to damaged-3-416");
    CHECK(journal.directory.bytes("damaged-3-416") == journal.directory.bytes("3.0").substr(broken.begin, 104));
    CHECK(journal.directory.files.size() == 3);
  }
}

TEST_CASE("after truncation at any offset the complete batches before it are read") {
  SmallWal journal;
  const std::string last = "3.1";
  const std::uint64_t end = journal.batches.back().end;
  for (std::uint64_t bytes = kFirstBatchOffset; bytes <= end; ++bytes) {
    MemoryDirectory directory = journal.directory.copy();
    directory.bytes(last).resize(bytes);
    std::vector<std::string> expected;
    for (const WrittenBatch& chunk : journal.batches) {
      // The padding counts, because the reader reads it too.
      const std::uint64_t whole = chunk.begin + (chunk.position_end - chunk.position);
      if (chunk.file != last || whole <= bytes) expected.push_back(chunk.payload);
    }
    const WalContent back = read_all(directory);
    REQUIRE(back.payloads == expected);
    REQUIRE(back.report.damage.empty());
  }
}

TEST_CASE("a last segment truncated before its first batch counts as interrupted by a power failure") {
  SmallWal journal;
  for (std::uint64_t bytes = 0; bytes <= kFirstBatchOffset; bytes += bytes < 1200 ? 1 : 100) {
    MemoryDirectory directory = journal.directory.copy();
    directory.bytes("3.1").resize(bytes);
    const WalContent back = read_all(directory);
    REQUIRE(back.payloads.size() == 6);
    WalWriter writer = open_writer(directory, small_settings());
    append(writer, "on");
    sync(writer);
    REQUIRE(read_all(directory).payloads.back() == "on");
  }
}

TEST_CASE("zeros or garbage after any byte of the tail are an unfinished write") {
  SmallWal journal;
  const WrittenBatch& last = journal.batches.back();
  for (const char filling : {'\0', '\xff', 'w'}) {
    for (std::uint64_t from = last.begin; from < last.end; ++from) {
      MemoryDirectory directory = journal.directory.copy();
      std::string& bytes = directory.bytes("3.1");
      const std::string before = bytes;
      std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(from), bytes.end(), filling);
      const bool whole =
          std::equal(bytes.begin(), bytes.begin() + static_cast<std::ptrdiff_t>(last.end), before.begin());
      const WalContent back = read_all(directory);
      REQUIRE(back.payloads.size() == (whole ? 12 : 11));
      REQUIRE(back.report.damage.empty());
    }
  }
}

TEST_CASE("a segment without a valid header is damage, and its file is kept under another name") {
  SmallWal journal;
  journal.directory.bytes("3.0")[20] ^= 1;
  journal.directory.bytes("3.0")[kHeaderCopyOffset + 21] ^= 1;
  const std::string before = journal.directory.bytes("3.0");
  const WalContent back = read_all(journal.directory, WalStart{1, 0});
  CHECK(back.payloads.size() == 6);
  REQUIRE(back.report.damage.size() == 1);
  CHECK(back.report.damage.front().first_lsn == 0);
  CHECK(back.report.damage.front().end_lsn == journal.batches[6].position);
  CHECK(back.report.damage.front().file.empty());
  CHECK(back.report.damage.front().text == "wal: shard 3: 624 corrupt bytes at LSN 0 (file missing)");
  CHECK(journal.directory.bytes("damaged-3.0") == before);
  CHECK_FALSE(journal.directory.files.contains("3.0"));
}

TEST_CASE("a missing segment in the middle is damage") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  for (int i = 0; i < 24; ++i) {
    append(writer, numbered_payload(i, 900));
    sync(writer);
  }
  REQUIRE(directory.files.size() == 6);
  REQUIRE(directory.remove("3.2").ok());
  const WalContent back = read_all(directory);
  CHECK(back.payloads.size() == 20);
  CHECK(back.payloads[8] == numbered_payload(12, 900));
  // The free space after the last batch may have had a part of the lost one.
  REQUIRE(back.report.damage.size() == 2);
  CHECK(back.report.damage[0].file == "3.1");
  CHECK(back.report.damage[1].file.empty());
  CHECK(back.report.tail.next_lsn == writer.next_lsn());
}

TEST_CASE("damage that includes bytes that were not durable ends with the durable ones") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "first");
  const std::uint64_t begin = writer.next_lsn();
  append(writer, "durable");
  sync(writer);
  const std::uint64_t durable = writer.durable_lsn();
  append(writer, "not durable");
  append(writer, "the last record");
  directory.bytes("3.0")[kFirstBatchOffset + begin] ^= 1;
  directory.bytes("3.0")[kFirstBatchOffset + durable] ^= 1;
  const WalContent back = read_all(directory);
  CHECK(back.payloads == std::vector<std::string>{"first"});
  REQUIRE(back.report.damage.size() == 1);
  CHECK(back.report.damage.front().first_lsn == begin);
  CHECK(back.report.damage.front().end_lsn == durable);
  CHECK(back.report.tail.next_lsn == durable);
  CHECK(back.report.dropped_batches == 1);
}

}  // namespace warren::reader_damage_test
