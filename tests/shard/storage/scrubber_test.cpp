#include "shard/storage/scrubber.hpp"

#include <doctest/doctest.h>

#include <set>
#include <utility>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::scrubber_test {

using namespace warren::shard;

namespace {

constexpr Instant kHour_ms = 3'600'000;

// A queue and a mirror with two chunks each.
struct ScrubbedHost : shard::testing::MirroredHostFixture {
  ScrubbedHost() {
    storage.scrub_interval_ms = kHour_ms;
    storage.scrub_bytes_per_s = storage.chunk_bytes;
    for (const QueueId id : {host_queue("own"), host_queue("mirrored", shard::testing::kPeerNode)}) {
      broker::RecoveredQueue recovered;
      recovered.meta = {id, 9, {}};
      recovered.chunks = {{.key = {id, 0, 1}, .last = 2, .messages = 2}, {.key = {id, 0, 3}, .last = 5, .messages = 3}};
      host.restore(recovered, now);
    }
  }
  void step_at_deadline() { scrubber.step(now.instant_ms = scrubber.deadline(), loads); }

  Scrubber scrubber{host, storage};
};

}  // namespace

TEST_CASE_FIXTURE(ScrubbedHost, "a scrub reads each chunk of queues and mirrors once, one at a time and at its rate") {
  scrubber.step(now.instant_ms, loads);
  const Instant began_at = scrubber.deadline();
  CHECK(began_at == now.instant_ms + 600'000);
  std::set<std::pair<QueueId, Position>> chunks;
  for (step_at_deadline(); !loads.empty(); step_at_deadline()) {
    REQUIRE(loads.size() == 1);
    CHECK(loads.front().is<broker::ForScrub>());
    REQUIRE(chunks.emplace(loads.front().queue.id, loads.front().first).second);
    CHECK(scrubber.deadline() == kNever);
    scrubber.on_chunk_loaded({std::exchange(loads, {}).front(), {}, {}}, now.instant_ms);
    CHECK(scrubber.deadline() == now.instant_ms + 1000);
  }
  CHECK(chunks.size() == 4);
  CHECK(scrubber.counts().passes == 1);
  CHECK(scrubber.deadline() == began_at + kHour_ms);
}

TEST_CASE_FIXTURE(ScrubbedHost, "without an interval no scrub is ever due") {
  storage.scrub_interval_ms = 0;
  scrubber.step(now.instant_ms, loads);
  CHECK(scrubber.deadline() == kNever);
  CHECK(loads.empty());
}

}  // namespace warren::scrubber_test
