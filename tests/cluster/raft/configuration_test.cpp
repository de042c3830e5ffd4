#include "cluster/raft/configuration.hpp"

#include <doctest/doctest.h>

#include "cluster/raft/limits.hpp"
#include "tests/cluster/raft/sim/kinds.hpp"

namespace warren::configuration_test {

using namespace warren::raft;
using Op = MembershipChange::Op;

namespace {

const NodeId kA(1), kB(2), kC(3);

Configuration sample() { return Configuration({{kC, kRam, true, 12}, {kA, kDisc, true, 10}, {kB, kDisc, false, 11}}); }

MembershipError change_error(const Configuration& configuration, MembershipChange change) {
  auto next = configuration.with_change(change, kDisc);
  REQUIRE_FALSE(next.ok());
  return next.error();
}

}  // namespace

TEST_CASE("only voters count for a majority") {
  CHECK(sample().voter_count() == 2);
  CHECK(sample().majority() == 2);
  CHECK(sample().voter_count(kDisc) == 1);
  CHECK(sample().is_voter(kC, 12));
  CHECK_FALSE(sample().is_voter(kC, 13));
  CHECK_FALSE(sample().is_voter(kB, 11));
  CHECK(Configuration().majority() == 1);
}

TEST_CASE("a voter that resigns stays marked until it is promoted, and the last disc voter cannot resign") {
  const Configuration next = *sample().with_change({Op::resign, kC, MemberKind::none, 0}, kDisc);
  CHECK(next.voter_count() == 1);
  CHECK(next.has_resigned(kC));
  CHECK_FALSE(next.has_resigned(kB));
  CHECK((*next.with_change({Op::rejoin, kC, MemberKind::none, 77})).has_resigned(kC));
  CHECK(*next.with_change({Op::promote, kC, MemberKind::none, 0}) == sample());
  CHECK(change_error(sample(), {Op::resign, kB, MemberKind::none, 0}) == MembershipError::not_a_voter);
  CHECK(change_error(sample(), {Op::resign, kA, MemberKind::none, 0}) == MembershipError::last_required_voter);
}

TEST_CASE("each change adds or removes at most one voter") {
  Configuration next = *sample().with_change({Op::add, NodeId(9), kWitness, 5});
  CHECK(next.find(NodeId(9))->member_id == 5);
  CHECK_FALSE(next.find(NodeId(9))->voter);
  CHECK((*sample().with_change({Op::promote, kB, MemberKind::none, 0})).voter_count() == 3);
  CHECK((*sample().with_change({Op::remove, kC, MemberKind::none, 0})).find(kC) == nullptr);
  next = *sample().with_change({Op::rejoin, kC, MemberKind::none, 77});
  CHECK(next.find(kC)->member_id == 77);
  CHECK_FALSE(next.find(kC)->voter);
}

TEST_CASE("invalid changes are rejected with the reason") {
  CHECK(change_error(sample(), {Op::add, kA, kDisc, 5}) == MembershipError::already_member);
  CHECK(change_error(sample(), {Op::add, NodeId(9), MemberKind::none, 5}) == MembershipError::invalid_kind);
  CHECK(change_error(sample(), {Op::promote, NodeId(9), MemberKind::none, 0}) == MembershipError::not_a_member);
  CHECK(change_error(sample(), {Op::promote, kA, MemberKind::none, 0}) == MembershipError::already_voter);
  CHECK(change_error(sample(), {Op::rejoin, kC, MemberKind::none, 12}) == MembershipError::same_member_id);
  CHECK(change_error(sample(), {Op::remove, kA, MemberKind::none, 0}) == MembershipError::last_required_voter);
  CHECK(change_error(Configuration({{kC, kRam, true, 1}}), {Op::remove, kC, MemberKind::none, 0}) ==
        MembershipError::last_voter);
  std::vector<Member> many;
  for (std::uint32_t i = 1; i <= limits::kMembersMax; ++i) many.push_back({NodeId(i), kDisc, true, 0});
  CHECK(change_error(Configuration(many), {Op::add, NodeId(1000), kDisc, 5}) == MembershipError::too_many_members);
}

TEST_CASE("a configuration is decoded as it was encoded, and inconsistent ones are rejected") {
  Configuration back;
  CHECK(decode(encode(sample()), back));
  CHECK(back == sample());
  CHECK(decode("", back));
  CHECK(back == Configuration());
  CHECK_FALSE(decode(encode(Configuration({{kA, kDisc, true, 0}, {kA, kDisc, true, 0}})), back));
  CHECK_FALSE(decode(encode(Configuration({{kA, MemberKind::none, true, 0}})), back));
  CHECK_FALSE(decode(encode(sample()).substr(1), back));
}

TEST_CASE("the history returns the configuration at every index") {
  ConfigurationHistory history(sample(), 4);
  history.add(7, *sample().with_change({Op::promote, kB, MemberKind::none, 0}));
  history.add(9, *sample().with_change({Op::remove, kC, MemberKind::none, 0}));
  CHECK(history.current_since() == 9);
  CHECK(history.at(6) == sample());
  CHECK(history.at(8).voter_count() == 3);
  history.truncate_after(8);
  CHECK(history.current().voter_count() == 3);
  history.compact_to(8);
  CHECK(history.at(8).voter_count() == 3);
  history.truncate_after(0);
  CHECK(history.current().voter_count() == 3);  // the base is never dropped
}

}  // namespace warren::configuration_test
