#include "mirror/election.hpp"

#include <doctest/doctest.h>

#include <variant>
#include <vector>

#include "tests/broker/catalog/peer_states.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::election_test {

using namespace warren::mirror;
using broker::Trust;
using Outcome = Election::Outcome;

namespace {

constexpr NodeId kSecond{2};
constexpr NodeId kThird{3};

VersionResponse copy_at(std::uint64_t batch, Trust trust = Trust::verified, std::uint64_t epoch = 2) {
  return {{{Epoch(epoch), batch}, trust}};
}

// Node 1 of three is the candidate for a quorum queue in epoch 5.
struct Candidate : broker::session::testing::SessionFixture {
  Candidate() {
    add_node("b@h");
    add_node("c@h");
    queue.ref = {QueueId(7), Epoch(5)};
    queue.type = broker::QueueType::quorum;
    queue.durable = true;
    queue.owner = NodeId(1);
    queue.mirrors = {kSecond, kThird};
    absences.start(now.instant_ms);
  }

  Outcome step() {
    return election.step({catalog, queue, source.queue.messages(), own, absences, last_in_sync}, now.instant_ms,
                         {outbound, proposals});
  }
  Outcome answer(NodeId from, const VersionResponse& response) {
    election.on(from, response);
    return step();
  }
  // Requires: the election is open, and asks for a step within that time.
  Outcome wait(Instant ms) {
    now.instant_ms += ms - 1;
    REQUIRE(step() == Outcome::open);
    CHECK(election.deadline() == ++now.instant_ms);
    return step();
  }
  // The node to which the queue was conceded, or none.
  NodeId successor() const {
    if (proposals.empty()) return {};
    const auto& transfer = std::get<broker::TransferOwner>(proposals.back().command);
    CHECK((transfer.is_conceded && transfer.epoch == queue.ref.epoch));
    return transfer.to;
  }

  broker::testing::QueueFixture source;
  broker::QueueDefinition queue;
  VersionResponse own = copy_at(10);
  Absences absences;
  const StoredInSync* last_in_sync = nullptr;
  Election election{now.instant_ms};
  std::vector<OutboundReplication> outbound;
};

struct ClassicCandidate : Candidate {
  ClassicCandidate() {
    queue.type = broker::QueueType::classic;
    own = copy_at(10, Trust::unverified);
  }
};

}  // namespace

TEST_CASE_FIXTURE(Candidate, "an election is needed after the first epoch, if another replica may be better") {
  CHECK(needs_election(catalog, queue, Trust::verified));
  SUBCASE("the first epoch") { queue.ref.epoch = Epoch(1); }
  SUBCASE("the only member") { queue.mirrors.clear(); }
  SUBCASE("a classic queue, unless its replica comes from the disk") {
    queue.type = broker::QueueType::classic;
    CHECK(needs_election(catalog, queue, Trust::unverified));
  }
  CHECK_FALSE(needs_election(catalog, queue, Trust::verified));
}

TEST_CASE_FIXTURE(Candidate, "a candidate asks every member, and asks again if one does not answer") {
  CHECK(step() == Outcome::open);
  CHECK(outbound.size() == 2);
  answer(kSecond, copy_at(10, Trust::unverified));
  CHECK(outbound.size() == 2);
  CHECK(wait(1000) == Outcome::open);
  REQUIRE(outbound.size() == 3);
  CHECK(outbound.back().to == kThird);
}

TEST_CASE_FIXTURE(Candidate, "a candidate wins when a majority of verified replicas has no higher version") {
  CHECK(answer(kSecond, copy_at(10)) == Outcome::won);
  CHECK(proposals.empty());
}

TEST_CASE_FIXTURE(Candidate, "a later epoch outweighs more batches") {
  CHECK(answer(kSecond, copy_at(99, Trust::verified, 1)) == Outcome::won);
}

TEST_CASE_FIXTURE(Candidate, "a candidate that is behind one member waits briefly for the vote of the other") {
  CHECK(answer(kSecond, copy_at(11)) == Outcome::open);
  SUBCASE("which lets it win") { CHECK(answer(kThird, copy_at(9)) == Outcome::won); }
  SUBCASE("and then concedes for good") {
    CHECK(wait(200) == Outcome::conceded);
    CHECK(successor() == kSecond);
    CHECK(answer(kThird, copy_at(9)) == Outcome::open);
    CHECK(proposals.size() == 1);
  }
}

TEST_CASE_FIXTURE(Candidate, "a candidate concedes to a healthy member rather than to an unhealthy one") {
  apply(broker::SetNodeHealth{kSecond, 1, broker::NodeHealth::failed_disk});
  election.on(kSecond, copy_at(12));
  CHECK(answer(kThird, copy_at(11)) == Outcome::conceded);
  CHECK(successor() == kThird);
}

TEST_CASE_FIXTURE(Candidate, "a node that joins has no vote") {
  queue.group.edit().joining = {kThird};
  CHECK(answer(kThird, copy_at(9)) == Outcome::open);
}

TEST_CASE_FIXTURE(Candidate, "an answer does not outlast the process that gave it") {
  election.on(kSecond, copy_at(9));
  election.on_peer_changed(kSecond);
  CHECK(step() == Outcome::open);
}

TEST_CASE_FIXTURE(Candidate, "with replicas recovered from disk, all members answer and the highest version wins") {
  own = copy_at(10, Trust::unverified);
  CHECK(answer(kSecond, copy_at(9, Trust::unverified)) == Outcome::open);
  SUBCASE("a tie") { CHECK(answer(kThird, copy_at(10, Trust::unverified)) == Outcome::won); }
  SUBCASE("a version of a discarded generation") {
    CHECK(answer(kThird, copy_at(1, Trust::verified, 5)) == Outcome::won);
  }
  SUBCASE("a better replica") {
    CHECK(answer(kThird, copy_at(11, Trust::unverified)) == Outcome::conceded);
    CHECK(successor() == kThird);
  }
}

TEST_CASE_FIXTURE(Candidate, "a member that stays away is awaited longer after a crash than after an orderly stop") {
  catalog.set_peers(broker::testing::unresponsive({kThird}));
  own = copy_at(10, Trust::unverified);
  SUBCASE("a crash") {
    election.on(kSecond, own);
    CHECK(wait(broker::timeouts::kDefaultMemberWait_ms) == Outcome::won_without_all);
  }
  SUBCASE("an orderly stop") {
    own.has_stopped_in_order = true;
    election.on(kSecond, own);
    CHECK(wait(kShortElectionWait_ms) == Outcome::won);
  }
}

TEST_CASE_FIXTURE(Candidate, "a damaged replica never completes a majority") {
  catalog.set_peers(broker::testing::unresponsive({kThird}));
  election.on(kSecond, copy_at(9, Trust::damaged));
  now.instant_ms += 100 * kLongElectionWait_ms;
  CHECK(step() == Outcome::open);
}

TEST_CASE_FIXTURE(Candidate, "a damaged candidate concedes to an intact replica with a lower version") {
  own = copy_at(10, Trust::damaged);
  election.on(kSecond, copy_at(8, Trust::unverified));
  CHECK(answer(kThird, copy_at(9, Trust::unverified)) == Outcome::conceded);
  CHECK(successor() == kThird);
}

TEST_CASE_FIXTURE(Candidate, "the most recent replica wins if a majority is damaged") {
  own = copy_at(10, Trust::damaged);
  election.on(kSecond, copy_at(9, Trust::damaged));
  CHECK(answer(kThird, copy_at(2)) == Outcome::won_with_damage);
}

TEST_CASE_FIXTURE(ClassicCandidate,
                  "the owner of a classic queue gives way only to an intact mirror with a higher version") {
  CHECK(answer(kSecond, copy_at(12, Trust::damaged)) == Outcome::open);
  SUBCASE("the same version") { CHECK(answer(kThird, copy_at(10)) == Outcome::won); }
  SUBCASE("a higher one") {
    CHECK(answer(kThird, copy_at(11)) == Outcome::conceded);
    CHECK(successor() == kThird);
  }
}

TEST_CASE_FIXTURE(ClassicCandidate,
                  "a damaged classic queue gives way only to a mirror that was in sync or has had its last message") {
  source.publish_all({"a", "b", "c"});
  StoredInSync in_sync;
  last_in_sync = &in_sync;
  own.replica.trust = Trust::damaged;
  VersionResponse mirror = copy_at(9);
  mirror.known_end = 3;
  election.on(kSecond, mirror);
  SUBCASE("none has") { CHECK(answer(kThird, mirror) == Outcome::won_with_damage); }
  SUBCASE("one has") {
    mirror.known_end = 4;
    CHECK(answer(kThird, mirror) == Outcome::conceded);
    CHECK(successor() == kThird);
  }
  SUBCASE("one was in sync, so the last message was not confirmed") {
    in_sync.nodes = {kThird};
    CHECK(answer(kThird, mirror) == Outcome::conceded);
    CHECK(successor() == kThird);
  }
  SUBCASE("one has the last message, but may have restarted before it got the earlier ones") {
    mirror.known_end = 4;
    mirror.replica.trust = Trust::unverified;
    CHECK(answer(kThird, mirror) == Outcome::won_with_damage);
  }
  SUBCASE("the disk does not say which ones were in sync") {
    last_in_sync = nullptr;
    CHECK(answer(kThird, mirror) == Outcome::won_with_damage);
  }
}

TEST_CASE_FIXTURE(Candidate, "a damaged winner merges the intact replica, and a damaged one only beyond its end") {
  own = copy_at(10, Trust::damaged);
  VersionResponse intact = copy_at(2);
  intact.known_end = 50;
  election.on(kSecond, copy_at(9, Trust::damaged));
  REQUIRE(answer(kThird, intact) == Outcome::won_with_damage);
  CHECK(election.merge_sources() == std::vector<MergeSource>{{kSecond, broker::PositionSet::all_from(50)}, {kThird}});
}

TEST_CASE_FIXTURE(Candidate, "a damaged winner merges a replica from a discarded generation") {
  own = copy_at(10, Trust::damaged);
  VersionResponse discarded = copy_at(3, Trust::unverified, 9);
  discarded.known_end = 50;
  election.on(kSecond, copy_at(9, Trust::damaged));
  REQUIRE(answer(kThird, discarded) == Outcome::won_with_damage);
  CHECK(election.merge_sources() == std::vector<MergeSource>{{kSecond}, {kThird}});
}

TEST_CASE_FIXTURE(Candidate,
                  "a winner waits briefly for a replica that has missed an earlier election, and merges it") {
  queue.retained.edit().unmerged = {{kThird, {{Epoch(1), 4}}, {7, 9}}};
  const auto sources = [&] { return election.merge_sources(); };
  REQUIRE(answer(kSecond, copy_at(10)) == Outcome::open);
  SUBCASE("it is ahead of the winner of that election") {
    CHECK(answer(kThird, copy_at(5, Trust::unverified, 1)) == Outcome::won);
    CHECK(sources() == std::vector<MergeSource>{{kThird, broker::PositionSet::from_ranges({{7, 9}})}});
  }
  SUBCASE("it is not") {
    CHECK(answer(kThird, copy_at(4, Trust::unverified, 1)) == Outcome::won);
    CHECK(sources().empty());
  }
  SUBCASE("it does not answer") { CHECK(wait(kShortElectionWait_ms) == Outcome::won); }
}

TEST_CASE_FIXTURE(Candidate, "a candidate that has withdrawn asks for a new epoch, and wins no more") {
  election.withdraw(now.instant_ms);
  CHECK(answer(kSecond, copy_at(10)) == Outcome::open);
  CHECK(proposals.size() == 1);
  CHECK(successor() == NodeId());
}

TEST_CASE_FIXTURE(ClassicCandidate, "the owner of a classic queue also asks the nodes that are no mirrors any more") {
  queue.mirrors = {kSecond};
  CHECK(answer(kSecond, VersionResponse{}) == Outcome::open);
  CHECK(answer(kThird, copy_at(11, Trust::unverified)) == Outcome::conceded);
  CHECK(successor() == kThird);
}

}  // namespace warren::election_test
