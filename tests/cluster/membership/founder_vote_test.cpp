#include "cluster/membership/founder_vote.hpp"

#include <doctest/doctest.h>

namespace warren::founder_vote_test {

using namespace warren::cluster;

namespace {

const std::vector<std::string> kThree = {"a", "b", "c"};

}  // namespace

TEST_CASE("the only seed becomes the founder at once") {
  FounderVote vote({"a"}, "a");
  vote.start_ballot();
  CHECK(vote.chosen_founder() == "a");
}

TEST_CASE("a seed becomes the founder when a quorum has promised and accepted") {
  FounderVote a(kThree, "a"), b(kThree, "b");
  a.start_ballot();
  CHECK(a.chosen_founder().empty());
  a.on_response("b", b.on_request(a.request()));
  CHECK(a.chosen_founder().empty());
  a.on_response("b", b.on_request(a.request()));
  CHECK(a.chosen_founder() == "a");
}

TEST_CASE("a later ballot keeps a founder that a quorum may have accepted") {
  FounderVote a(kThree, "a"), b(kThree, "b"), c(kThree, "c");
  a.start_ballot();
  a.on_response("b", b.on_request(a.request()));
  (void)b.on_request(a.request());  // the response is lost
  c.start_ballot();
  c.on_response("b", b.on_request(c.request()));
  c.on_response("b", b.on_request(c.request()));
  CHECK(c.chosen_founder() == "a");
}

TEST_CASE("a seed that restarts keeps its promises") {
  FounderVote a(kThree, "a"), b(kThree, "b"), c(kThree, "c");
  a.start_ballot();
  a.on_response("b", b.on_request(a.request()));
  a.on_response("b", b.on_request(a.request()));
  REQUIRE(a.chosen_founder() == "a");
  FounderVote restarted(kThree, "b", b.acceptor());
  c.start_ballot();
  c.on_response("b", restarted.on_request(c.request()));
  c.on_response("b", restarted.on_request(c.request()));
  CHECK(c.chosen_founder() == "a");
  restarted.start_ballot();
  CHECK(restarted.request().ballot.round > c.acceptor().promised.round);
}

TEST_CASE("a ballot ends when a seed has promised a higher one") {
  FounderVote a(kThree, "a"), b(kThree, "b"), c(kThree, "c");
  c.start_ballot();
  (void)b.on_request(c.request());
  a.start_ballot();
  a.on_response("b", b.on_request(a.request()));
  CHECK_FALSE(a.is_proposing());
  a.start_ballot();
  a.on_response("b", b.on_request(a.request()));
  a.on_response("b", b.on_request(a.request()));
  CHECK(a.chosen_founder() == "a");
}

TEST_CASE("half of an even number of seeds is a quorum only with the first seed") {
  const FounderVote vote({"a", "b", "c", "d"}, "a");
  CHECK(vote.is_quorum({"a", "d"}));
  CHECK_FALSE(vote.is_quorum({"b", "c"}));
  CHECK(vote.is_quorum({"b", "c", "d"}));
  CHECK_FALSE(vote.is_quorum({"a"}));
}

}  // namespace warren::founder_vote_test
