#include "mirror/quorum.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <vector>

namespace warren::quorum_test {

using namespace warren::mirror;
using Kind = broker::ChangeMembers::Kind;

namespace {

constexpr std::uint64_t kLastBatch = 10;

void store(MirrorProgress& progress, std::uint64_t batch) {
  progress.on_batch_sent(batch, 0);
  REQUIRE(progress.on_durable(progress.last_sent()));
}

// The owner is node 1. Its mirrors are the nodes from 2 on, have caught up, and have these batches on disk.
struct Members {
  explicit Members(const std::vector<std::uint64_t>& batches) {
    definition.type = broker::QueueType::quorum;
    for (const std::uint64_t batch : batches) {
      MirrorProgress& progress = mirrors.emplace_back(NodeId(static_cast<std::uint32_t>(mirrors.size() + 2)));
      progress.state = MirrorProgress::State::caught_up;
      store(progress, batch);
      definition.mirrors.push_back(progress.node);
    }
    set_group({});
  }
  void set_group(const broker::MemberGroup& group) {
    definition.group.edit() = group;
    ++definition.mirrors_version;
    quorum.set_members(definition);
    for (MirrorProgress& progress : mirrors) {
      progress.is_member = !contains(group.joining, progress.node);
      progress.is_leaving = contains(group.leaving, progress.node);
    }
  }
  std::uint64_t durable() const { return quorum.durable_batch(mirrors, kLastBatch); }
  std::optional<broker::ChangeMembers> propose(std::uint64_t confirmed) {
    quorum.plan_change(mirrors);
    return quorum.take_proposal(mirrors, confirmed);
  }

  broker::QueueDefinition definition;
  std::vector<MirrorProgress> mirrors;
  Quorum quorum;
};

}  // namespace

TEST_CASE("a batch is durable when a majority of the members has it") {
  CHECK(Members({}).durable() == kLastBatch);
  CHECK(Members({3}).durable() == 3);
  CHECK(Members({3, 7}).durable() == 7);
  CHECK(Members({3, 7, 5}).durable() == 5);
  CHECK(Members({3, 7, 5, 9}).durable() == 7);
}

TEST_CASE("a mirror that joins or catches up does not count for the majority") {
  Members members({3, 7});
  SUBCASE("it joins") { members.set_group({.joining = {NodeId(3)}}); }
  SUBCASE("it catches up") { members.mirrors[1].state = MirrorProgress::State::catching_up; }
  CHECK(members.durable() == 3);
}

TEST_CASE("a vacant seat counts as a member without any batch") {
  Members members({3, 7});
  members.set_group({.vacant_seats = 1});
  CHECK(members.durable() == 3);
  members.set_group({.vacant_seats = 3});
  CHECK(members.durable() == 0);
}

TEST_CASE("during a change a batch needs a majority of the old members and one of the new members") {
  Members members({3, 7, 5});
  members.set_group({.joining = {NodeId(4)}});
  CHECK(members.durable() == 7);
  members.quorum.plan_change(members.mirrors);
  CHECK(members.durable() == 5);
  store(members.mirrors[0], 9);
  store(members.mirrors[2], 9);
  CHECK(members.durable() == 9);
}

TEST_CASE("a change is proposed once for each version, when a majority of the new members has all that is confirmed") {
  Members members({3, 7});
  members.set_group({.leaving = {NodeId(3)}});
  CHECK_FALSE(members.propose(7));
  store(members.mirrors[0], 7);
  const auto change = members.propose(7);
  REQUIRE(change);
  CHECK((change->kind == Kind::remove && change->node == NodeId(3)));
  CHECK(change->mirrors_version == members.definition.mirrors_version);
  CHECK_FALSE(members.propose(7));
  members.set_group({.leaving = {NodeId(3)}});
  CHECK(members.propose(7));
}

TEST_CASE("no change begins that would make confirms wait for a member that lags") {
  Members members({3, 7});
  members.set_group({.leaving = {NodeId(3)}});
  members.mirrors[0].is_lagging = true;
  CHECK_FALSE(members.propose(0));
  CHECK(members.durable() == 7);
}

TEST_CASE("a node joins before a member leaves") {
  Members members({7, 7, 7});
  members.set_group({.joining = {NodeId(4)}, .leaving = {NodeId(2)}});
  CHECK(members.propose(7).value().kind == Kind::add);
}

TEST_CASE("a vacant seat is kept for a node that joins") {
  Members members({7, 0});
  members.mirrors[1].state = MirrorProgress::State::probing;
  members.set_group({.joining = {NodeId(3)}, .vacant_seats = 1});
  CHECK_FALSE(members.propose(7));
  members.set_group({.vacant_seats = 1});
  CHECK(members.propose(7).value().kind == Kind::remove_seats);
}

}  // namespace warren::quorum_test
