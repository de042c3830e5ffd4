#include "broker/counts/counts.hpp"

#include <doctest/doctest.h>

namespace warren::broker {

TEST_CASE("counters of messages are added one by one") {
  MessageCounts sum{.publish = 1, .ack = 2, .disk_writes = 3};
  sum += MessageCounts{.publish = 10, .get = 5, .disk_writes = 30};
  CHECK(sum == MessageCounts{.publish = 11, .get = 5, .ack = 2, .disk_writes = 33});
}

TEST_CASE("get and deliver count together as deliver_get") {
  CHECK(MessageCounts{.publish = 100, .deliver = 1, .deliver_no_ack = 2, .get = 3, .get_no_ack = 4, .get_empty = 50}
            .deliver_get() == 10);
}

TEST_CASE("a message size counts in the first interval whose limit it does not exceed") {
  MessageSizes sizes;
  for (const std::uint64_t bytes : {0u, 100u, 101u, 100'000'000u, 100'000'001u}) sizes.add(bytes);
  CHECK(sizes.counts == decltype(sizes.counts){2, 1, 0, 0, 0, 0, 0, 1, 1});
  CHECK(sizes.total_bytes == 200'000'202);
}

}  // namespace warren::broker
