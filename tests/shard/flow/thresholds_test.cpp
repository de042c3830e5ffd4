#include "shard/flow/thresholds.hpp"

#include <doctest/doctest.h>

namespace warren::thresholds_test {

using namespace warren::shard;

namespace {

constexpr std::uint64_t kMiB = 1 << 20;

}  // namespace

TEST_CASE("the thresholds for messages fit into the shard's share of the watermark") {
  for (const ShardIndex shards : {1, 3, 16})
    for (std::uint64_t share = 320 * kMiB; share < 1'000'000 * kMiB; share += share / 7)
      CHECK(divide_memory({}, {.watermark_bytes = share * shards, .shards = shards}).message_bytes() <= share);
}

TEST_CASE("the thresholds keep their order, however little memory a shard has") {
  for (std::uint64_t watermark = 1; watermark < 1'000'000 * kMiB; watermark *= 3) {
    const Thresholds found =
        divide_memory({}, {.watermark_bytes = watermark, .other_bytes = watermark / 2, .shards = 4});
    CHECK(found.own_credit_bytes < found.barrier_bytes());
    CHECK(found.ready_bytes <= found.unacked_bytes);
    CHECK(found.deferred_bytes <= found.catch_up_bytes);
  }
}

TEST_CASE("no threshold exceeds its ceiling, even if that is below its usual lower limit") {
  const Thresholds found = divide_memory({.ready_bytes = 100, .window_bytes = 200}, {.watermark_bytes = 1 << 30});
  CHECK(found.ready_bytes == 100);
  CHECK(found.window_bytes == 200);
}

TEST_CASE("a shard borrows the node's part for incomplete messages only while memory is free") {
  const auto part = [](std::uint64_t free_bytes) {
    return divide_memory({}, {.watermark_bytes = 640 * kMiB, .free_bytes = free_bytes, .shards = 16}).incomplete_bytes;
  };
  CHECK(part(600 * kMiB) == 160 * kMiB);
  CHECK(part(0) == 10 * kMiB);
}

TEST_CASE("a watermark of zero does not limit what is already on its way") {
  const Thresholds found = divide_memory({}, {});
  CHECK(found.incomplete_bytes == Thresholds::kUnlimitedBytes);
  CHECK(found.window_bytes == Thresholds().window_bytes);
}

}  // namespace warren::thresholds_test
