#include "shard/flow/last_resort.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace warren::last_resort_test {

using namespace warren::shard;
using enum LastResort::Action;

namespace {

constexpr std::uint64_t kMiB = 1 << 20;

struct Alarm {
  // Measures after one interval.
  LastResort::Action measure(std::uint64_t used_mib) {
    now += LastResort::kInterval_ms;
    return last_resort.on_measurement({used_mib * kMiB, watermark_mib * kMiB}, now);
  }

  LastResort last_resort;
  Instant now = 0;
  std::uint64_t watermark_mib = 100;
};

}  // namespace

TEST_CASE_FIXTURE(Alarm, "a lasting alarm costs the caches once") {
  CHECK(measure(130) == none);
  CHECK(measure(130) == drop_caches);
  CHECK(measure(130) == check_connections);
  CHECK(measure(150) == check_connections);
}

TEST_CASE("open transactions are cut back to their limit, the largest first") {
  const std::vector<LastResort::Holder> holders{{SessionId(1), 6 * kMiB}, {SessionId(2), 8 * kMiB}, {SessionId(3), 0}};
  CHECK(LastResort::choose(holders, 14 * kMiB).empty());
  CHECK(LastResort::choose(holders, 10 * kMiB) == std::vector{SessionId(2)});
  CHECK(LastResort::choose(holders, 0) == std::vector{SessionId(2), SessionId(1)});
}

TEST_CASE_FIXTURE(Alarm, "each alarm starts from the beginning, and a watermark of zero causes no action") {
  measure(130);
  measure(130);
  CHECK(measure(90) == none);
  CHECK(measure(130) == none);
  CHECK(measure(130) == drop_caches);
  watermark_mib = 0;
  for (int i = 0; i < 3; ++i) CHECK(measure(130) == none);
}

}  // namespace warren::last_resort_test
