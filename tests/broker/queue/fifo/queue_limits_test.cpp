#include "broker/queue/fifo/queue_limits.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::queue_limits_state_test {

using namespace warren::broker;
using namespace warren::broker::testing;

TEST_CASE("a queue without limits has no QueueLimits") {
  CHECK(QueueLimits::make({.max_priority = 3, .single_active_consumer = true}, 0) == nullptr);
  CHECK(QueueLimits::make({.max_length = 0}, 0) != nullptr);
}

TEST_CASE("the smaller time to live counts, and without one a message never expires") {
  const MessageRef plain = message("k");
  const MessageRef short_lived = expiring_message("k", 10);
  CHECK(message_deadline(*plain, kUnlimited, 100) == kNever);
  CHECK(message_deadline(*plain, 30, 100) == 130);
  CHECK(message_deadline(*plain, 0, 100) == 100);
  CHECK(message_deadline(*short_lived, kUnlimited, 100) == 110);
  CHECK(message_deadline(*short_lived, 30, 100) == 110);
  CHECK(message_deadline(*short_lived, 5, 100) == 105);
}

TEST_CASE("with drop-head messages beyond a limit are dropped; otherwise they are rejected before") {
  const MessageRef ten = message("k", 10);
  const auto drop = QueueLimits::make({.max_length = 2, .max_length_bytes = 25}, 0);
  CHECK_FALSE(drop->is_over_limit(2, 25));
  CHECK(drop->is_over_limit(3, 0));
  CHECK(drop->is_over_limit(1, 26));
  CHECK_FALSE(drop->rejects(*ten, 5, 500));
  const auto refuse =
      QueueLimits::make({.max_length = 2, .max_length_bytes = 25, .overflow = Overflow::reject_publish}, 0);
  CHECK_FALSE(refuse->is_over_limit(3, 500));
  CHECK_FALSE(refuse->rejects(*ten, 1, 15));
  CHECK(refuse->rejects(*ten, 2, 0));
  CHECK(refuse->rejects(*ten, 0, 16));
  CHECK_FALSE(refuse->dead_letters_rejected());
}

TEST_CASE("expiry counts from the last use") {
  const auto limits = QueueLimits::make({.expires_ms = 100}, 7);
  CHECK(limits->expiry() == 107);
  limits->touch(50);
  CHECK(limits->expiry() == 150);
  CHECK(QueueLimits::make({.max_length = 1}, 7)->expiry() == kNever);
}

}  // namespace warren::queue_limits_state_test
