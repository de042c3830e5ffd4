#include "persist/store/body_file.hpp"

#include <doctest/doctest.h>
#include <deque>

#include "tests/persist/memory_directory.hpp"
#include "tests/persist/store/store_content.hpp"

namespace warren::body_file_test {

using namespace warren::persist;

namespace {

struct TestBodyFile : BodyFile {
  std::deque<SplicedBytes> values = {};
};

TestBodyFile open(Directory& directory) {
  auto opened = BodyFile::open(directory);
  REQUIRE(opened.ok());
  return {std::move(*opened)};
}

// The value comes in three pieces, which outlive the next flush.
BodyLocation add(TestBodyFile& bodies, std::string_view value) {
  const std::size_t third = value.size() / 3;
  SplicedBytes& pieces = bodies.values.emplace_back();
  pieces.buffer().append(value.substr(0, third));
  if (third != 0) pieces.splice(intern_bytes(value.substr(third, third)));
  pieces.buffer().append(value.substr(2 * third));
  return bodies.add(pieces);
}

std::string read(const BodyFile& bodies, const BodyLocation& at) {
  ByteBuffer value;
  const IoResult outcome = bodies.read(at, value);
  if (!outcome) CHECK(outcome.error().kind == IoErrorKind::corrupt);
  return outcome ? std::string(value.view()) : "(corrupt)";
}

}  // namespace

TEST_CASE("values of any size can be read after a flush, and small ones share a page") {
  MemoryDirectory directory;
  TestBodyFile bodies = open(directory);
  std::vector<std::pair<BodyLocation, std::string>> added;
  for (const std::size_t bytes : {0, 1, 2'000, 2'048, 2'049, 4'096, 4'097, 100, 3'000'000, 800'001, 7'000'003, 1'900}) {
    const std::string value = random_bytes(bytes, bytes);
    added.emplace_back(add(bodies, value), value);
  }
  REQUIRE(bodies.flush().ok());
  for (const auto& [location, value] : added) CHECK(read(bodies, location) == value);
  CHECK(added[1].first.offset / 4096 == added[2].first.offset / 4096);
  CHECK(added[4].first.offset % 4096 == 0);
}

TEST_CASE("the space of released values is used again, also after the file is opened again") {
  MemoryDirectory directory;
  BodyLocation kept;
  {
    TestBodyFile bodies = open(directory);
    const BodyLocation large = add(bodies, random_bytes(50'000, 1));
    const BodyLocation small = add(bodies, "small");
    kept = add(bodies, "kept");
    REQUIRE(bodies.flush().ok());
    CHECK(bodies.reusable_bytes() == 0);
    bodies.release(large);
    bodies.release(small);
    CHECK(bodies.reusable_bytes() == 13 * 4096);
  }
  TestBodyFile bodies = open(directory);
  CHECK_FALSE(bodies.restore({kept}));
  CHECK(bodies.reusable_bytes() == 13 * 4096);
  const std::size_t before = directory.bytes("bodies").size();
  const BodyLocation next = add(bodies, random_bytes(50'000, 2));
  REQUIRE(bodies.flush().ok());
  CHECK(directory.bytes("bodies").size() == before);
  CHECK(read(bodies, next) == random_bytes(50'000, 2));
  CHECK(read(bodies, kept) == "kept");
}

TEST_CASE("overlapping values are reported") {
  MemoryDirectory directory;
  TestBodyFile bodies = open(directory);
  const BodyLocation first{0, 10'000, 0};
  const BodyLocation second{8'192, 5'000, 0};
  const auto overlap = bodies.restore({second, first});
  REQUIRE(overlap);
  CHECK(overlap->first == first);
  CHECK(overlap->second == second);
  CHECK_FALSE(bodies.restore({first, {12'288, 5'000, 0}, {20'480, 5, 0}, {20'485, 5, 0}}));
}

TEST_CASE("a corrupt value is not returned, and can be quarantined") {
  MemoryDirectory directory;
  TestBodyFile bodies = open(directory);
  const BodyLocation value = add(bodies, random_bytes(5'000, 1));
  REQUIRE(bodies.flush().ok());
  directory.bytes("bodies")[700] ^= 1;
  CHECK(read(bodies, value) == "(corrupt)");
  CHECK(bodies.quarantine(value).message ==
        "5000 bytes at offset 0 of the store's file bodies are corrupt; copied to damaged-bodies-0");
  CHECK(directory.bytes("damaged-bodies-0") == directory.bytes("bodies").substr(0, 5'000));
  directory.bytes("bodies").resize(4'999);
  CHECK(read(bodies, value) == "(corrupt)");
}

TEST_CASE("a failed write is reported by the flush, and the next flush can succeed") {
  MemoryDirectory directory;
  TestBodyFile bodies = open(directory);
  directory.fail_from = directory.operations + 2;
  const BodyLocation lost = add(bodies, random_bytes(5'000, 1));
  CHECK_FALSE(bodies.flush().ok());
  bodies.release(lost);
  const BodyLocation value = add(bodies, random_bytes(5'000, 2));
  CHECK(value.offset == lost.offset);
  REQUIRE(bodies.flush().ok());
  CHECK(read(bodies, value) == random_bytes(5'000, 2));
}

}  // namespace warren::body_file_test
