#include "shard/flow/last_resort.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace warren::last_resort_test {

using namespace warren::shard;
using enum LastResort::Action;

namespace {

constexpr std::uint64_t kMiB = 1 << 20;
using Sessions = std::vector<std::uint64_t>;

struct Alarm {
  // Measures after one interval.
  LastResort::Action measure(std::uint64_t used_mib, bool is_paging = false) {
    now += LastResort::kInterval_ms;
    return last_resort.on_measurement({used_mib * kMiB, watermark_mib * kMiB, is_paging}, now);
  }
  Sessions victims() const {
    Sessions sessions;
    for (const LastResort::Victim& victim : last_resort.choose(holders, {10 * kMiB, 1}))
      sessions.push_back(victim.session.id.value);
    return sessions;
  }

  LastResort last_resort;
  Instant now = 0;
  std::uint64_t watermark_mib = 100;
  std::vector<LastResort::Holder> holders{{{SessionId(1), NodeId(1), 0}, 0, 20 * kMiB},
                                          {{SessionId(2), NodeId(1), 0}, 0, 40 * kMiB},
                                          {{SessionId(3), NodeId(1), 0}, 0, kMiB / 2}};
};

}  // namespace

TEST_CASE_FIXTURE(Alarm, "a lasting alarm first costs the caches, and then the connections that hold the most") {
  CHECK(measure(130) == none);
  CHECK(measure(130) == drop_caches);
  CHECK(victims().empty());
  CHECK(measure(130) == check_connections);
  CHECK(victims() == Sessions{2});
  measure(150);
  CHECK(victims() == Sessions{2, 1});
}

TEST_CASE_FIXTURE(Alarm, "no connection is closed while the node recovers, or if that cannot end the alarm") {
  measure(150);
  measure(150);
  SUBCASE("memory falls") { measure(140); }
  SUBCASE("messages are paged out") { measure(150, true); }
  SUBCASE("connections hold too little") { measure(170); }
  CHECK(victims().empty());
}

TEST_CASE_FIXTURE(Alarm, "open transactions are cut back to their limit after the first interval") {
  holders[0].blocked_work_bytes = 8 * kMiB;
  holders[1].blocked_work_bytes = 6 * kMiB;
  measure(101);
  measure(101);
  CHECK(victims() == Sessions{1});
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
