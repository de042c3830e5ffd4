#include "persist/wal/reader.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>
#include <vector>

#include "tests/persist/memory_directory.hpp"
#include "tests/persist/wal/random_wal.hpp"

namespace warren::reader_test {

using namespace warren::persist;

TEST_CASE("an empty directory is an empty WAL") {
  MemoryDirectory directory;
  const WalContent back = read_all(directory);
  CHECK(back.payloads.empty());
  CHECK(back.report.tail.next_segment == 1);
  CHECK(back.report.tail.next_lsn == 0);
  CHECK(back.report.tail.next_file_number == 0);
  CHECK(back.report.damage.empty());
  CHECK(wal_shards(directory).value().empty());
}

TEST_CASE("shards are found by their file names") {
  MemoryDirectory directory;
  for (const char* name : {"3.0", "0.7", "3.1", "12.0", "damaged-5-100", "lock", "5."})
    REQUIRE(directory.create(name, 1).ok());
  CHECK(wal_shards(directory).value() == std::vector<std::uint32_t>{0, 3, 12});
}

TEST_CASE("shards in one directory are independent") {
  MemoryDirectory directory;
  WalSettings other = small_settings();
  other.shard = 4;
  WalWriter three = open_writer(directory, small_settings());
  WalWriter four = open_writer(directory, other);
  append(three, "three");
  append(four, "four");
  CHECK(read_all(directory, {}, 3).payloads == std::vector<std::string>{"three"});
  CHECK(read_all(directory, {}, 4).payloads == std::vector<std::string>{"four"});
}

TEST_CASE("reading starts at the given start") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  std::vector<BatchLocation> places;
  for (int i = 0; i < 40; ++i) places.push_back(append(writer, numbered_payload(i, 900)).location);
  for (const BatchLocation& from : places) {
    const WalStart start = writer.recovery_start(from.segment);
    std::size_t before = 0;
    while (places[before].lsn <= start.lsn) ++before;
    const WalContent back = read_all(directory, start);
    REQUIRE(back.payloads.size() == 40 - before);
    CHECK(back.payloads.front() == numbered_payload(static_cast<int>(before), 900));
    CHECK(back.locations.front().segment == from.segment);
    CHECK(back.locations.back().lsn == places.back().lsn);
    CHECK(read_all(directory, from.segment).payloads == back.payloads);
  }
}

TEST_CASE("files of an older or newer format stay unchanged") {
  for (const std::uint32_t version : {kWalVersion - 1, kWalVersion + 1}) {
    MemoryDirectory directory;
    REQUIRE(directory.create("3.5", 8192).ok());
    SegmentHeader header;
    header.number = 1;
    header.shard = 3;
    header.version = version;
    write_segment_headers(header, directory.bytes("3.5").data());
    const auto report = read_wal(directory, 3, {}, [](BatchLocation, std::string_view) {});
    REQUIRE_FALSE(report.ok());
    CHECK(report.error().kind == IoErrorKind::foreign);
    CHECK(
        report.error().message ==
        fmt::format("WAL file 3.5 uses format {}, but this version supports format {}: start the version that wrote it",
                    version, kWalVersion));
  }
}

TEST_CASE("a file of another shard stays unchanged") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "x");
  REQUIRE(directory.rename("3.0", "4.0").ok());
  const auto report = read_wal(directory, 4, {}, [](BatchLocation, std::string_view) {});
  REQUIRE_FALSE(report.ok());
  CHECK(report.error().kind == IoErrorKind::foreign);
  CHECK(report.error().message == "WAL file 4.0 belongs to shard 3: it was renamed");
}

TEST_CASE("reading returns an error if any disk operation fails") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  for (int i = 0; i < 20; ++i) append(writer, numbered_payload(i, 900));
  for (std::uint64_t n = 1;; ++n) {
    directory.operations = 0;
    directory.fail_from = n;
    std::uint64_t chunks = 0;
    const auto report = read_wal(directory, 3, {}, [&](BatchLocation, std::string_view) { ++chunks; });
    if (directory.operations < n) {
      CHECK(report.ok());
      CHECK(chunks == 20);
      CHECK(n > 6);
      break;
    }
    CHECK_FALSE(report.ok());
  }
}

TEST_CASE("a batch larger than the read buffer is read") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings(8 << 20));
  std::vector<std::string> written;
  for (int i = 0; i < 6; ++i) {
    written.push_back(numbered_payload(i, 10));
    written.push_back(numbered_payload(i, 3'000'000 - static_cast<std::size_t>(i) * 333'333));
  }
  for (const std::string& payload : written) append(writer, payload);
  CHECK(read_all(directory).payloads == written);
}

TEST_CASE("batches after a gap that was not durable are dropped after a power failure") {
  MemoryDirectory directory;
  std::vector<std::string> written{"durable"};
  {
    WalWriter writer = open_writer(directory, small_settings());
    append(writer, "durable");
    sync(writer);
    const std::uint64_t torn = kFirstBatchOffset + writer.next_lsn();
    append(writer, "not durable, and torn");
    append(writer, "not durable, but whole");
    directory.bytes("3.0")[torn + kBatchHeaderBytes] ^= 1;
  }
  const WalContent back = read_all(directory);
  CHECK(back.payloads == written);
  CHECK(back.report.damage.empty());
  CHECK(back.report.dropped_batches == 1);

  // Dropped batches do not return after further appends.
  WalWriter writer = open_writer(directory, small_settings());
  for (int i = 0; i < 10; ++i) {
    written.push_back(numbered_payload(i, 2000));
    append(writer, written.back());
    sync(writer);
  }
  CHECK(read_all(directory).payloads == written);
  CHECK(read_all(directory).report.damage.empty());
}

TEST_CASE("a payload that looks like a batch is not read as one") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "one");
  append(writer, "two");
  const std::string stolen = directory.bytes("3.0").substr(kFirstBatchOffset, writer.next_lsn());
  append(writer, std::string(stolen.size() * 3, '\0') + stolen);
  append(writer, "four");
  sync(writer);
  append(writer, "five");
  // The third batch's header is corrupt, so the reader searches its payload for batches.
  directory.bytes("3.0")[kFirstBatchOffset + stolen.size()] ^= 1;
  const WalContent back = read_all(directory);
  CHECK(back.payloads == std::vector<std::string>{"one", "two", "four", "five"});
  CHECK(back.report.damage.size() == 1);
}

}  // namespace warren::reader_test
