#include "broker/access/login_throttle.hpp"

#include <doctest/doctest.h>

#include <string>

namespace warren::access {

namespace {

// Makes one failing attempt per millisecond until `until`. Returns how many were checked at once.
int count_checked(LoginThrottle& throttle, std::string_view address, std::string_view user, Instant from,
                  Instant until) {
  int count = 0;
  for (Instant now = from; now < until; ++now) {
    if (throttle.delays(address, user, now)) continue;
    throttle.record_failure(address, user, now);
    ++count;
  }
  return count;
}

}  // namespace

TEST_CASE("guesses of one user's password are checked at once only once per second after the first twenty") {
  LoginThrottle throttle;
  const int count = count_checked(throttle, "10.0.0.1", "guest", 0, 60'000);
  CHECK(count >= 20 + 58);
  CHECK(count <= 20 + 60);
}

TEST_CASE("an exhausted allowance does not affect other users and other addresses") {
  LoginThrottle throttle;
  count_checked(throttle, "10.0.0.1", "guest", 0, 500);
  CHECK(throttle.delays("10.0.0.1", "guest", 500));
  CHECK_FALSE(throttle.delays("10.0.0.1", "app", 1000));
  CHECK_FALSE(throttle.delays("10.0.0.2", "guest", 1000));
}

TEST_CASE("guesses over many user names are limited by the address") {
  LoginThrottle throttle;
  int count = 0;
  for (Instant now = 0; now < 10'000; ++now)
    count += count_checked(throttle, "10.0.0.1", std::to_string(now), now, now + 1);
  CHECK(count <= 200 + 100);
}

TEST_CASE("an allowance is full again after a while, and its exhaustion is reported once") {
  LoginThrottle throttle;
  int reported = 0;
  for (int i = 0; i < 30; ++i) reported += throttle.record_failure("a", "u", 0) ? 1 : 0;
  CHECK(reported == 1);
  CHECK(throttle.delays("a", "u", 10'000));
  CHECK_FALSE(throttle.delays("a", "u", 30'000));
}

TEST_CASE("the number of stored allowances is bounded" * doctest::test_suite("long")) {
  LoginThrottle throttle;
  for (int i = 0; i < 20'000; ++i) throttle.record_failure(std::to_string(i), "u", 0);
  CHECK(throttle.size() <= LoginThrottle::kAllowancesMax);
}

TEST_CASE("ten wrong passwords per second delay a user, but never block it") {
  LoginThrottle throttle;
  for (Instant now = 0; now < 600'000; now += 100) throttle.record_failure("a", "u", now);
  CHECK(throttle.delays("a", "u", 600'000));
  CHECK_FALSE(throttle.blocks("a", "u", 600'000));
  CHECK_FALSE(throttle.delays("a", "u", 622'000));
}

TEST_CASE("a flood of guesses is limited to a hundred per second, and blocks only its user at its address") {
  LoginThrottle throttle;
  int checked = 0;
  for (Instant now = 0; now < 10'000; ++now)
    while (!throttle.blocks("a", "u", now)) {
      throttle.record_failure("a", "u", now);
      ++checked;
    }
  CHECK(checked <= 1000 + 1000);
  CHECK_FALSE(throttle.blocks("a", "other", 9999));
  CHECK_FALSE(throttle.blocks("b", "u", 9999));
}

}  // namespace warren::access
