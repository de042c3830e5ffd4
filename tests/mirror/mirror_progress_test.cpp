#include "mirror/mirror_progress.hpp"

#include <doctest/doctest.h>

namespace warren::mirror {

TEST_CASE("without a limit every send is allowed at once") {
  RateLimiter pace;
  for (int i = 0; i < 100; ++i) {
    CHECK(pace.try_acquire(0, 5));
    pace.consume(1 << 20);
  }
  CHECK(pace.next() == kNever);
}

TEST_CASE("the rate is kept, with a small burst at the start") {
  RateLimiter pace;
  constexpr std::uint64_t kRate = 10 << 20;
  std::uint64_t sent = 0;
  for (Instant now = 1000; now < 2000; ++now)
    while (pace.try_acquire(kRate, now)) {
      pace.consume(64 << 10);
      sent += 64 << 10;
    }
  CHECK(sent >= kRate);
  CHECK(sent <= kRate + (512 << 10));
}

TEST_CASE("after a refused send, next() is the time of the next allowed one") {
  RateLimiter pace;
  CHECK(pace.try_acquire(1 << 20, 1000));
  CHECK(pace.next() == kNever);
  pace.consume(768 << 10);
  CHECK_FALSE(pace.try_acquire(1 << 20, 1000));
  const Instant next = pace.next();
  CHECK(next > 1400);
  CHECK(next < 1600);
  CHECK_FALSE(pace.try_acquire(1 << 20, next - 2));
  CHECK(pace.try_acquire(1 << 20, next));
  pace.consume(1 << 20);
  CHECK_FALSE(pace.try_acquire(1 << 20, next));
  pace.pause();
  CHECK(pace.next() == kNever);
}

TEST_CASE("very large rates and sizes do not overflow") {
  RateLimiter pace;
  CHECK(pace.try_acquire(~std::uint64_t{0}, 1));
  pace.consume(~std::size_t{0});
  CHECK_FALSE(pace.try_acquire(~std::uint64_t{0}, 1));
  CHECK(pace.try_acquire(~std::uint64_t{0}, 5000));
}

}  // namespace warren::mirror
