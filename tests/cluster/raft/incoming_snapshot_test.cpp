#include "cluster/raft/incoming_snapshot.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/raft/sim/kinds.hpp"

namespace warren::incoming_snapshot_test {

using namespace warren::raft;

namespace {

InstallSnapshot part(Index index, std::uint64_t offset, std::string bytes) {
  return {{2, index}, encode(Configuration({{NodeId(1), kDisc, true, 9}})), 4, offset, std::move(bytes)};
}

}  // namespace

TEST_CASE("a snapshot is complete when all parts have arrived in order") {
  IncomingSnapshot incoming;
  CHECK(incoming.add(part(5, 0, "ab")));
  CHECK(incoming.add(part(5, 0, "ab")));  // repeated
  CHECK(incoming.received() == 2);
  CHECK_FALSE(incoming.is_complete());
  CHECK(incoming.add(part(5, 2, "cd")));
  REQUIRE(incoming.is_complete());
  const Snapshot snapshot = incoming.take();
  CHECK(snapshot.last == LogId{2, 5});
  CHECK(*snapshot.bytes == "abcd");
  CHECK(snapshot.configuration.voter_count() == 1);
  CHECK(incoming.received() == 0);
}

TEST_CASE("a part of another snapshot replaces the earlier parts") {
  IncomingSnapshot incoming;
  CHECK(incoming.add(part(5, 0, "ab")));
  CHECK(incoming.add(part(6, 0, "x")));
  CHECK(incoming.received() == 1);
}

TEST_CASE("a part with an invalid configuration changes nothing") {
  IncomingSnapshot incoming;
  CHECK(incoming.add(part(5, 0, "ab")));
  InstallSnapshot bad = part(6, 0, "x");
  bad.configuration = "no configuration";
  CHECK_FALSE(incoming.add(bad));
  CHECK(incoming.received() == 2);
}

}  // namespace warren::incoming_snapshot_test
