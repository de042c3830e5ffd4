#include "tools/perf/integrity.hpp"

#include <doctest/doctest.h>

#include <array>
#include <string>

namespace warren::perf {

namespace {

constexpr std::uint32_t kStream = 3;

Marker message(std::uint64_t sequence) { return {0, kStream, sequence}; }

}  // namespace

TEST_CASE("a written marker can be read") {
  std::array<char, kMarkerBytes> bytes{};
  write_marker(bytes.data(), {123'456'789'012'345ull, kStreamsMax - 1, (1ull << 36) - 1});
  const Marker marker = read_marker(bytes.data());
  CHECK(marker.intended_ns == 123'456'789'012'345ull);
  CHECK(marker.stream == kStreamsMax - 1);
  CHECK(marker.sequence == (1ull << 36) - 1);
}

TEST_CASE("a longer pattern begins with the shorter one and does not repeat soon") {
  const std::string pattern = body_pattern(4096);
  CHECK(body_pattern(100) == pattern.substr(0, 100));
  CHECK(pattern.substr(0, 256) != pattern.substr(256, 256));
}

TEST_CASE("messages that arrive once and in order are intact") {
  IntegrityChecker checker(1, 1);
  for (std::uint64_t i = 0; i < 1000; ++i) checker.delivered(0, 0, message(i), false);
  CHECK(checker.counts().distinct == 1000);
  CHECK(checker.counts().repeated == 0);
  CHECK(checker.counts().reordered == 0);
  const std::array<std::size_t, 1> queue{0};
  CHECK(checker.lost(kStream, 1000, queue) == 0);
}

TEST_CASE("a gap counts as a loss") {
  IntegrityChecker checker(1, 1);
  for (std::uint64_t i = 0; i < 1000; ++i)
    if (i != 500) checker.delivered(0, 0, message(i), false);
  const std::array<std::size_t, 1> queue{0};
  CHECK(checker.lost(kStream, 1000, queue) == 1);
  CHECK(checker.lost(kStream, 1000, {}) == 1);
  CHECK(checker.counts().reordered == 0);
}

TEST_CASE("a missing end counts as a loss") {
  IntegrityChecker checker(1, 1);
  checker.delivered(0, 0, message(0), false);
  const std::array<std::size_t, 1> queue{0};
  CHECK(checker.lost(kStream, 10, queue) == 9);
}

TEST_CASE("repeated deliveries are counted separately with and without the redelivered flag") {
  IntegrityChecker checker(1, 1);
  for (std::uint64_t i = 0; i < 3; ++i) checker.delivered(0, 0, message(i), false);
  checker.delivered(0, 0, message(2), true);
  CHECK(checker.counts().repeated_flagged == 1);
  CHECK(checker.counts().repeated == 0);
  checker.delivered(0, 0, message(2), false);
  CHECK(checker.counts().repeated == 1);
  CHECK(checker.counts().distinct == 3);
}

TEST_CASE("a repeated delivery does not compensate for a loss") {
  IntegrityChecker checker(1, 1);
  checker.delivered(0, 0, message(0), false);
  checker.delivered(0, 0, message(0), true);
  const std::array<std::size_t, 1> queue{0};
  CHECK(checker.lost(kStream, 2, queue) == 1);
}

TEST_CASE("a message after a later one is out of order unless it is redelivered") {
  IntegrityChecker checker(1, 1);
  checker.delivered(0, 0, message(1), false);
  checker.delivered(0, 0, message(0), false);
  CHECK(checker.counts().reordered == 1);
  checker.delivered(0, 0, message(3), false);
  checker.delivered(0, 0, message(2), true);
  CHECK(checker.counts().reordered == 1);
}

TEST_CASE("order is checked per stream and consumer") {
  IntegrityChecker checker(1, 2);
  checker.delivered(0, 0, message(1), false);
  checker.delivered(1, 0, message(0), false);
  checker.delivered(0, 0, {0, kStream + 1, 0}, false);
  CHECK(checker.counts().reordered == 0);
}

TEST_CASE("each queue gets its own copy of a message") {
  IntegrityChecker checker(2, 2);
  checker.delivered(0, 0, message(0), false);
  checker.delivered(1, 1, message(0), false);
  CHECK(checker.counts().repeated == 0);
  const std::array<std::size_t, 2> both{0, 1};
  CHECK(checker.lost(kStream, 2, both) == 2);
}

TEST_CASE("if the queues of a stream are unknown, at least one queue must have all messages") {
  IntegrityChecker checker(3, 3);
  CHECK(checker.lost(kStream, 5, {}) == 5);
  for (std::uint64_t i = 0; i < 5; ++i) checker.delivered(1, 1, message(i), false);
  CHECK(checker.lost(kStream, 5, {}) == 0);
}

TEST_CASE("a sequence number above the limit counts as corruption and uses no memory") {
  IntegrityChecker checker(1, 1);
  checker.delivered(0, 0, message(1ull << 40), false);
  CHECK(checker.counts().corrupted == 1);
  CHECK(checker.counts().distinct == 0);
}

}  // namespace warren::perf
