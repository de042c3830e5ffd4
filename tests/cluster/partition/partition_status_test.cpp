#include "cluster/partition/partition_status.hpp"

#include <doctest/doctest.h>

#include "cluster/controller/control_messages.hpp"

namespace warren::partition_status_test {

using namespace warren::cluster;

TEST_CASE("a partition status is decoded as it was encoded, with its generation") {
  PartitionStatus status;
  status.generation = {7, {1, 3}, "b@h"};
  status.incarnation = 42;
  status.is_serving = true;
  status.last = {5, 99};
  status.connections = 12;
  status.partitioned = {NodeId(2)};
  status.unreachable = {NodeId(3), NodeId(4)};
  ControlMessage message;
  REQUIRE(decode(encode(status), message));
  const auto& back = std::get<PartitionStatus>(message);
  CHECK(back.generation.id == 7);
  CHECK(back.generation.ancestors == std::vector<std::uint64_t>{1, 3});
  CHECK(back.generation.recovered_by == "b@h");
  CHECK(back.incarnation == 42);
  CHECK(back.is_serving);
  CHECK_FALSE(back.is_voter);
  CHECK(back.last == raft::LogId{5, 99});
  CHECK(back.connections == 12);
  CHECK(back.partitioned == status.partitioned);
  CHECK(back.unreachable == status.unreachable);
}

TEST_CASE("a FollowWinner message is decoded as it was encoded") {
  ControlMessage message;
  REQUIRE(decode(encode(FollowWinner{9}), message));
  CHECK(std::get<FollowWinner>(message).generation == 9);
}

}  // namespace warren::partition_status_test
