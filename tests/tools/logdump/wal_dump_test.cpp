#include "tools/logdump/wal_dump.hpp"

#include <doctest/doctest.h>

#include <map>

#include "persist/wal/format.hpp"
#include "persist/wal/writer.hpp"
#include "tests/persist/memory_directory.hpp"
#include "tests/tools/logdump/lines.hpp"

namespace warren::wal_dump_test {

using namespace warren::logdump;
using testing::PrintedLines;

namespace {

constexpr std::uint64_t kFirstBatch = persist::kFirstBatchOffset;

// A WAL with two batches: an enqueued message, and its removal.
struct SampleWal {
  SampleWal() {
    auto writer = persist::WalWriter::open(directory, {.shard = 2, .segment_bytes = 8192}, {});
    REQUIRE(writer.ok());
    broker::WalRecordWriter records;
    records.begin(writer->new_buffer());
    records.enqueue(QueueId(7), 1, testing::sample_message(), kNever);
    writer->append(records.take());
    records.begin(writer->new_buffer());
    records.removed(QueueId(7), 1, 1);
    writer->append(records.take());
    REQUIRE(writer->begin_sync().run().ok());
  }
  std::string& bytes() { return directory.bytes("2.0"); }
  std::string dump(bool sound) {
    PrintedLines lines;
    CHECK(dump_wal_file(directory, "2.0", 40, lines.print) == sound);
    return lines.text;
  }

  persist::MemoryDirectory directory;
};

const std::string kHead = "2.0: 8192 bytes, shard 2, segment 1, begins at LSN 0, durable up to 0\n";
const std::string kFirst =
    "  offset 4096, LSN 0: batch of 25 bytes, checksum ok, durable up to 0\n    queue 7 position 1: exchange \"ex\", "
    "routing key \"a.key\", body of 5 bytes \"hello\", persistent, priority 2\n";
const std::string kSecond =
    "  offset 4168, LSN 72: batch of 6 bytes, checksum ok, durable up to 0\n    queue 7 removed 1 to 1\n";

}  // namespace

TEST_CASE("a WAL segment is printed batch by batch and record by record") {
  SampleWal wal;
  const std::string before = wal.bytes();
  CHECK(wal.dump(true) == kHead + kFirst + kSecond + "  ends at offset 4216, LSN 120\n");
  CHECK(wal.bytes() == before);
}

TEST_CASE("a corrupt payload is reported, and the following batches are printed") {
  SampleWal wal;
  wal.bytes()[kFirstBatch + persist::kBatchHeaderBytes + 3] ^= 1;
  CHECK(wal.dump(false) == kHead + "  offset 4096, LSN 0: batch of 25 bytes, checksum MISMATCH\n" + kSecond +
                               "  ends at offset 4216, LSN 120\n");
}

TEST_CASE("a corrupt batch header is reported, and the following batches are printed") {
  SampleWal wal;
  wal.bytes()[kFirstBatch + 20] ^= 1;
  CHECK(wal.dump(false) == kHead + "  offset 4096: 72 corrupt bytes\n" + kSecond + "  ends at offset 4216, LSN 120\n");
}

TEST_CASE("a corrupt last batch ends the file") {
  SampleWal wal;
  wal.bytes()[kFirstBatch + 72 + persist::kBatchHeaderBytes] ^= 1;
  CHECK(wal.dump(false) == kHead + kFirst +
                               "  offset 4168, LSN 72: batch of 6 bytes, checksum MISMATCH\n  ends at offset 4168, LSN "
                               "72: the last batch is incomplete or corrupt\n");
}

TEST_CASE("a segment needs one valid copy of its header") {
  SampleWal wal;
  wal.bytes()[5] ^= 1;
  const std::string text = wal.dump(false);
  CHECK(text.find("one copy of its header is CORRUPT") != std::string::npos);
  CHECK(text.find(kFirst + kSecond) != std::string::npos);
  wal.bytes()[persist::kHeaderCopyOffset + 5] ^= 1;
  CHECK(wal.dump(false) == "2.0: 8192 bytes, both copies of its header are corrupt\n");
}

TEST_CASE("a directory of WALs is printed in the order of segments, and other files are listed") {
  SampleWal wal;
  REQUIRE(wal.directory.create("1.4", 8192).ok());
  REQUIRE(wal.directory.create("notes", 10).ok());
  PrintedLines lines;
  CHECK(dump_wal_directory(wal.directory, 40, lines.print));
  CHECK(lines.text == "notes: not a WAL segment\n1.4: 8192 bytes, preallocated, never used\n" + kHead + kFirst +
                          kSecond + "  ends at offset 4216, LSN 120\n");
}

TEST_CASE("a dump ends after any corruption") {
  const SampleWal whole;
  for (std::size_t at = 0; at < 4300; at += at < 600 ? 7 : at < 4090 ? 500 : 1) {
    SampleWal wal;
    wal.bytes()[at] ^= 0x10;
    PrintedLines lines;
    dump_wal_file(wal.directory, "2.0", 40, lines.print);
    CHECK(!lines.text.empty());
  }
}

}  // namespace warren::wal_dump_test
