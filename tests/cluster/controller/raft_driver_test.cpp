#include "cluster/controller/raft_driver.hpp"
#include "cluster/controller/disc_rule.hpp"

#include <doctest/doctest.h>

#include <memory>

namespace warren::raft_driver_test {

using namespace warren::cluster;

namespace {

struct DriverFixture {
  explicit DriverFixture(bool founds) {
    identity.bootstraps = founds;
    driver.emplace(identity, raft::RaftSettings{}, stored, bytes, 1, 1000);
  }

  // Steps until Raft has no more writes, all of which are durable at once.
  void run(raft::Input input) {
    StepEffects effects(0);
    driver->step(std::move(input), 2000, effects);
    for (CommittedItem& item : effects.output.committed) committed.push_back(std::move(item));
    for (const raft::Persist& write : effects.output.raft_writes) run(raft::Persisted{write.sequence});
  }

  NodeIdentity identity;
  StoredRaftState stored;
  raft::SnapshotBytes bytes = std::make_shared<const std::string>("state");
  std::optional<RaftDriver> driver;
  std::vector<CommittedItem> committed;
};

raft::Input propose(const LogCommand& command) { return raft::Propose{{{1, kTopology, encode(command)}}}; }

}  // namespace

TEST_CASE("a founder writes the beginning of the log and commits its own proposals") {
  DriverFixture fixture(true);
  REQUIRE(fixture.driver->founding_write());
  CHECK(fixture.driver->founding_write()->sequence == 0);
  CHECK(fixture.driver->applied_configuration().members().size() == 1);
  fixture.run(raft::Tick{});
  REQUIRE(fixture.driver->status().role == raft::Role::leader);
  LogCommand command;
  command.proposer = NodeId(1);
  command.seq = 3;
  fixture.run(propose(command));
  REQUIRE(std::holds_alternative<CommittedCommand>(fixture.committed.back()));
  CHECK(std::get<CommittedCommand>(fixture.committed.back()).command.seq == 3);
}

TEST_CASE("the time from an entry in the log to its commit is measured") {
  DriverFixture fixture(true);
  fixture.run(raft::Tick{});
  StepEffects effects(0);
  fixture.driver->step(propose({}), 3000, effects);
  CHECK(fixture.driver->status().commit_latency_ms == 0);
  REQUIRE(effects.output.raft_writes.size() == 1);
  fixture.driver->step(raft::Persisted{effects.output.raft_writes.front().sequence}, 3007, effects);
  CHECK(fixture.driver->status().commit_latency_ms == 7);
}

TEST_CASE("a joining node has no log and waits to be added") {
  DriverFixture fixture(false);
  CHECK_FALSE(fixture.driver->founding_write());
  fixture.run(raft::Tick{});
  CHECK(fixture.driver->status().role == raft::Role::follower);
  CHECK(fixture.committed.empty());
}

TEST_CASE("a new log continues after the entries of the old one, with this node as its only member") {
  DriverFixture fixture(true);
  fixture.run(raft::Tick{});
  const raft::LogId last = fixture.driver->status().last;
  const raft::Persist first = fixture.driver->start_log(9, fixture.bytes, 2000);
  REQUIRE(first.snapshot);
  CHECK(first.snapshot->last == last);
  CHECK_FALSE(fixture.driver->skips_sync(first));
  fixture.run(raft::Tick{});
  CHECK(fixture.driver->status().role == raft::Role::leader);
  CHECK(last < fixture.driver->status().last);
}

TEST_CASE("a node that drops its log is no member until others add it") {
  DriverFixture fixture(true);
  fixture.run(raft::Tick{});
  fixture.driver->drop_log(9, 2000);
  CHECK(fixture.driver->status().configuration.members().empty());
  CHECK(fixture.driver->applied_configuration().members().empty());
}

}  // namespace warren::raft_driver_test
