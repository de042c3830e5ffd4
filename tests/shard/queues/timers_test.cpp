#include "shard/queues/timers.hpp"

#include <doctest/doctest.h>

#include "base/rng.hpp"

namespace warren::timers_test {

using namespace warren::shard;

TEST_CASE("without entries there is no deadline") { CHECK(Timers().next_ms() == kNever); }

TEST_CASE("entries come in the order of their time, with what they were given") {
  Timers timers;
  timers.schedule(30, Timers::Kind::queue, 3);
  timers.schedule(10, Timers::Kind::session, 1);
  timers.schedule(20, Timers::Kind::queue, 2);
  for (const std::uint64_t number : {1, 2, 3}) {
    CHECK(timers.next_ms() == static_cast<Instant>(number * 10));
    const Timers::TimerEntry entry = timers.take();
    CHECK(entry.number == number);
    CHECK((entry.kind == Timers::Kind::session) == (number == 1));
  }
  CHECK(timers.next_ms() == kNever);
}

TEST_CASE("many entries in any order come in order") {
  Timers timers;
  Rng rng(1);
  for (int i = 0; i < 1000; ++i) timers.schedule(static_cast<Instant>(rng.below(500)), Timers::Kind::queue, 1);
  Instant last = 0;
  for (int i = 0; i < 1000; ++i) {
    const Instant at = timers.take().at_ms;
    CHECK(at >= last);
    last = at;
  }
}

}  // namespace warren::timers_test
