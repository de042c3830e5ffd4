#include "persist/wal/segment_reader.hpp"

#include <doctest/doctest.h>

#include "tests/persist/memory_directory.hpp"
#include "tests/persist/wal/random_wal.hpp"

namespace warren::segment_view_test {

using namespace warren::persist;

namespace {

WalSegment segment_of(MemoryDirectory& directory, const char* name) {
  const auto header = read_segment_header(std::string_view(directory.bytes(name)).substr(0, kSegmentHeaderBytes));
  REQUIRE(header.has_value());
  return {*header, {name, directory.bytes(name).size(), header->number, header->first_lsn}};
}

}  // namespace

TEST_CASE("batches are found at their LSN and up to the segment's bound") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  const std::uint64_t one = append(writer, "one").location.lsn;
  const std::uint64_t two = append(writer, "second").location.lsn;
  WalSegment segment = segment_of(directory, "3.0");
  SegmentReader view;
  REQUIRE(view.select(directory, segment).ok());
  CHECK(view.batch_at(0)->payload == "one");
  CHECK(view.batch_at(0)->end_lsn == one);
  CHECK(view.batch_at(one)->payload == "second");
  CHECK_FALSE(view.batch_at(8).has_value());
  CHECK_FALSE(view.batch_at(two).has_value());
  CHECK_FALSE(view.batch_at(1'000'000).has_value());
  CHECK(view.next_batch(1)->first_lsn == one);
  CHECK_FALSE(view.next_batch(one + 1).has_value());
  segment.bound = two - 8;
  CHECK_FALSE(view.batch_at(one).has_value());
  CHECK_FALSE(view.next_batch(one).has_value());
}

TEST_CASE("a batch length that exceeds the file is rejected") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "one");
  const WalSegment segment = segment_of(directory, "3.0");
  std::string& bytes = directory.bytes("3.0");
  std::string chunk(kBatchHeaderBytes + 5000, 'x');
  write_batch_header(segment.header,
                     {payload_crc(segment.header, {chunk.data() + kBatchHeaderBytes, 5000}), 5000, 0, 0}, chunk.data());
  bytes.replace(kFirstBatchOffset, kBatchHeaderBytes, chunk, 0, kBatchHeaderBytes);
  SegmentReader view;
  REQUIRE(view.select(directory, segment).ok());
  CHECK_FALSE(view.batch_at(0).has_value());
  CHECK_FALSE(view.error().has_value());
}

TEST_CASE("a read error is kept") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "one");
  const WalSegment segment = segment_of(directory, "3.0");
  SegmentReader view;
  REQUIRE(view.select(directory, segment).ok());
  directory.fail_from = directory.operations + 1;
  CHECK_FALSE(view.batch_at(0).has_value());
  REQUIRE(view.error().has_value());
  CHECK(view.error()->message == "cannot read");
}

}  // namespace warren::segment_view_test
