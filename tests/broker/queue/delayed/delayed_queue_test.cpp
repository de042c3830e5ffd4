#include "broker/queue/delayed/delayed_queue.hpp"

#include <doctest/doctest.h>

namespace warren::delayed_queue_test {

using namespace warren::broker;

TEST_CASE("of the argument and the policy of a delayed exchange, the smaller limit counts") {
  amqp::Table arguments;
  amqp::Table policy;
  CHECK_FALSE(delayed_limit(arguments, &policy));
  arguments.set(std::string(kMaxDelayedArgument), amqp::Value(std::int64_t{7}));
  CHECK(delayed_limit(arguments, nullptr) == 7);
  for (const std::int64_t of_policy : {3, 9}) {
    policy.set(std::string(kMaxDelayedKey), amqp::Value(of_policy));
    CHECK(delayed_limit(arguments, &policy) == std::min<std::int64_t>(of_policy, 7));
  }
}

}  // namespace warren::delayed_queue_test
