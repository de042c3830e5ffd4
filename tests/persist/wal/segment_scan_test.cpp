#include "persist/wal/segment_scan.hpp"

#include <doctest/doctest.h>

#include "tests/persist/memory_directory.hpp"
#include "tests/persist/wal/random_wal.hpp"

namespace warren::survey_test {

using namespace warren::persist;

namespace {

void put(MemoryDirectory& directory, const char* name, SegmentNumber number, std::uint64_t begin) {
  REQUIRE(directory.create(name, 8192).ok());
  SegmentHeader header;
  header.number = number;
  header.first_lsn = begin;
  header.shard = 3;
  write_segment_headers(header, directory.bytes(name).data());
}

}  // namespace

TEST_CASE("files are classified by their headers") {
  MemoryDirectory directory;
  put(directory, "3.9", 12, 500);
  put(directory, "3.1", 14, 700);
  put(directory, "3.4", 13, 800);
  put(directory, "3.5", 11, 400);
  REQUIRE(directory.create("3.2", 8192).ok());
  REQUIRE(directory.create("3.3", 8192).ok());
  directory.bytes("3.3")[0] = 'x';
  REQUIRE(directory.create("3.x", 8192).ok());
  const auto scan = scan_segments(directory, 3, 12);
  REQUIRE(scan.ok());
  REQUIRE(scan->segments.size() == 3);
  CHECK(scan->segments[0].file.name == "3.9");
  CHECK(scan->segments[0].bound == 700);
  CHECK(scan->segments[1].file.name == "3.4");
  CHECK(scan->segments[1].bound == 700);
  CHECK(scan->segments[2].file.name == "3.1");
  CHECK(scan->segments[2].bound == UINT64_MAX);
  CHECK(scan->recycled.size() == 2);
  REQUIRE(scan->unreadable.size() == 1);
  CHECK(scan->unreadable[0].name == "3.3");
  CHECK(scan->highest == 14);
  CHECK(scan->next_file_number == 10);
}

TEST_CASE("one valid copy of a header is enough, and the newer one of two is used") {
  MemoryDirectory directory;
  put(directory, "3.0", 5, 500);
  directory.bytes("3.0")[30] ^= 1;
  CHECK(scan_segments(directory, 3, 1)->segments.at(0).header.first_lsn == 500);
  directory.bytes("3.0")[30] ^= 1;
  directory.bytes("3.0")[kHeaderCopyOffset + 30] ^= 1;
  CHECK(scan_segments(directory, 3, 1)->segments.at(0).header.first_lsn == 500);
  put(directory, "3.1", 6, 600);
  directory.bytes("3.0").replace(0, kSegmentHeaderBytes, directory.bytes("3.1"), 0, kSegmentHeaderBytes);
  directory.bytes("3.0")[kHeaderCopyOffset + 30] ^= 1;
  REQUIRE(directory.remove("3.1").ok());
  CHECK(scan_segments(directory, 3, 1)->segments.at(0).header.number == 6);
}

}  // namespace warren::survey_test
