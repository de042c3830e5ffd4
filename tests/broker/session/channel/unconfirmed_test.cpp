#include "broker/session/channel/unconfirmed.hpp"

#include <doctest/doctest.h>

#include <string>

#include "base/rng.hpp"

namespace warren::broker::session {

namespace {

// "3+ 5 6-": a multiple ack of 3, an ack of 5, and a nack of 6.
std::string flush_text(UnconfirmedPublishes& confirms) {
  std::vector<ConfirmFrame> verdicts;
  confirms.flush(verdicts);
  std::string text;
  for (const ConfirmFrame& verdict : verdicts) {
    if (!text.empty()) text += ' ';
    text += std::to_string(verdict.tag) + (verdict.rejected ? "-" : "") + (verdict.multiple ? "+" : "");
  }
  return text;
}

UnconfirmedPublishes unconfirmed_publishes(int publishes, std::uint32_t queues = 1) {
  UnconfirmedPublishes confirms;
  for (int i = 0; i < publishes; ++i) confirms.add(queues);
  return confirms;
}

}  // namespace

TEST_CASE("sequence numbers begin with one") {
  UnconfirmedPublishes confirms;
  CHECK(confirms.add(1) == 1);
  CHECK(confirms.add(1) == 2);
  CHECK(confirms.open() == 2);
}

TEST_CASE("a publish without queues is confirmed at once") {
  UnconfirmedPublishes confirms;
  confirms.add(0);
  CHECK(confirms.open() == 0);
  CHECK(flush_text(confirms) == "1");
  CHECK(flush_text(confirms).empty());
}

TEST_CASE("neighbouring publishes are confirmed with one multiple ack") {
  UnconfirmedPublishes confirms = unconfirmed_publishes(5);
  confirms.on_confirm(1, 3, false);
  CHECK(flush_text(confirms) == "3+");
  confirms.on_confirm(4, 5, false);
  CHECK(flush_text(confirms) == "5+");
}

TEST_CASE("publishes that complete before an older one are confirmed one by one, and once") {
  UnconfirmedPublishes confirms = unconfirmed_publishes(5);
  confirms.on_confirm(3, 4, false);
  CHECK(flush_text(confirms) == "3 4");
  confirms.on_confirm(1, 1, false);
  CHECK(flush_text(confirms) == "1");
  confirms.on_confirm(2, 2, false);
  CHECK(flush_text(confirms) == "2");
  confirms.on_confirm(5, 5, false);
  CHECK(flush_text(confirms) == "5");
}

TEST_CASE("a publish to many queues waits for all of them") {
  UnconfirmedPublishes confirms = unconfirmed_publishes(2, 3);
  confirms.on_confirm(1, 2, false);
  confirms.on_confirm(1, 2, false);
  CHECK(flush_text(confirms).empty());
  confirms.on_confirm(2, 2, false);
  CHECK(flush_text(confirms) == "2");
  CHECK(confirms.open() == 1);
  confirms.on_confirm(1, 1, false);
  CHECK(flush_text(confirms) == "1");
}

TEST_CASE("one queue that rejects a publish is enough for a nack") {
  UnconfirmedPublishes confirms = unconfirmed_publishes(1, 2);
  confirms.on_confirm(1, 1, true);
  confirms.on_confirm(1, 1, false);
  CHECK(flush_text(confirms) == "1-");
  CHECK(confirms.has_rejected());
}

TEST_CASE("a multiple ack never covers another outcome") {
  UnconfirmedPublishes confirms = unconfirmed_publishes(6);
  confirms.on_confirm(1, 2, false);
  confirms.on_confirm(3, 4, true);
  confirms.on_confirm(5, 6, false);
  CHECK(flush_text(confirms) == "2+ 4-+ 6+");
}

TEST_CASE("confirms for numbers that are not open are ignored") {
  UnconfirmedPublishes confirms = unconfirmed_publishes(1);
  confirms.on_confirm(1, 1, false);
  CHECK(flush_text(confirms) == "1");
  confirms.on_confirm(0, 5, false);
  CHECK(flush_text(confirms).empty());
  CHECK(confirms.add(1) == 2);
}

TEST_CASE("every publish gets exactly one confirm, with its own outcome, whatever the order of the queues' answers") {
  Rng rng(7);
  for (int round = 0; round < 200; ++round) {
    const std::uint64_t count = 1 + rng.below(40);
    UnconfirmedPublishes confirms = unconfirmed_publishes(static_cast<int>(count));
    std::vector<int> outcome(count + 1, 0), confirmed(count + 1, 0);
    for (std::uint64_t open = count; open > 0;) {
      const std::uint64_t number = 1 + rng.below(count);
      if (outcome[number] == 0) {
        outcome[number] = rng.one_in(4) ? 2 : 1;
        confirms.on_confirm(number, number, outcome[number] == 2);
        --open;
      }
      if (!rng.one_in(3) && open != 0) continue;
      std::vector<ConfirmFrame> verdicts;
      confirms.flush(verdicts);
      for (const ConfirmFrame& verdict : verdicts)
        for (std::uint64_t tag = verdict.multiple ? 1 : verdict.tag; tag <= verdict.tag; ++tag) {
          if (confirmed[tag] != 0) continue;
          REQUIRE(outcome[tag] == (verdict.rejected ? 2 : 1));
          confirmed[tag] = 1;
        }
    }
    for (std::uint64_t number = 1; number <= count; ++number) REQUIRE(confirmed[number] == 1);
  }
}

TEST_CASE("publishes that a lost node has not confirmed are rejected, others keep waiting") {
  UnconfirmedPublishes confirms;
  confirms.add(1);
  confirms.add(2);
  confirms.expect_from(NodeId(2));
  confirms.add(1);
  confirms.expect_from(NodeId(3));
  confirms.add(1);
  confirms.expect_from(NodeId(2));
  confirms.reject_from_node(NodeId(2));
  CHECK(flush_text(confirms) == "2- 4-");
  CHECK(confirms.open() == 2);
  // The other queue of the second publish confirms late.
  confirms.on_confirm(1, 2, false);
  CHECK(flush_text(confirms) == "1");
  confirms.on_confirm(3, 3, false);
  confirms.on_confirm(4, 4, false);
  CHECK(flush_text(confirms) == "3");
  CHECK(confirms.open() == 0);
}

TEST_CASE("after an owner change either owner may confirm, and the loss of either rejects") {
  UnconfirmedPublishes confirms;
  for (const std::uint32_t node : {2, 3, 2, 3}) {
    confirms.add(1);
    confirms.expect_from(NodeId(node));
  }
  confirms.add(1);
  confirms.move_to_owner(NodeId(2), NodeId(4));
  confirms.on_confirm(1, 1, false);
  CHECK(flush_text(confirms) == "1");
  SUBCASE("the new owner is lost") {
    confirms.reject_from_node(NodeId(4));
    CHECK(flush_text(confirms).find("3-") != std::string::npos);
    CHECK(confirms.open() >= 2);
  }
  SUBCASE("the previous owner is lost") {
    confirms.reject_from_node(NodeId(2));
    CHECK(flush_text(confirms) == "3-");
  }
  SUBCASE("a node without unconfirmed publishes moves none") {
    confirms.move_to_owner(NodeId(7), NodeId(8));
    confirms.reject_from_node(NodeId(8));
    CHECK(flush_text(confirms).empty());
  }
  SUBCASE("unconfirmed publishes of this node move with all that are open") {
    confirms.move_to_owner({}, NodeId(8));
    confirms.reject_from_node(NodeId(8));
    CHECK(flush_text(confirms) == "5-+");
    CHECK(confirms.open() == 0);
  }
}

TEST_CASE("the end of a process rejects publishes that moved to the node, but not those sent to it") {
  UnconfirmedPublishes confirms;
  confirms.add(1);
  confirms.expect_from(NodeId(2));
  confirms.move_to_owner(NodeId(2), NodeId(3));
  confirms.add(1);
  confirms.expect_from(NodeId(3));
  confirms.reject_moved_to(NodeId(2));
  CHECK(confirms.open() == 2);
  confirms.reject_moved_to(NodeId(3));
  CHECK(flush_text(confirms) == "1-");
  CHECK(confirms.open() == 1);
  confirms.on_confirm(2, 2, false);
  CHECK(flush_text(confirms) == "2");
}

TEST_CASE("publishes that move often need one range per node") {
  UnconfirmedPublishes confirms;
  confirms.add(1);
  confirms.expect_from(NodeId(2));
  for (int i = 0; i < 10'000; ++i) {
    confirms.move_to_owner(NodeId(2), NodeId(3));
    confirms.move_to_owner(NodeId(3), NodeId(2));
  }
  confirms.add(1);
  confirms.expect_from(NodeId(3));
  confirms.reject_from_node(NodeId(2));
  CHECK(flush_text(confirms) == "1-");
  CHECK(confirms.open() == 1);
  confirms.reject_from_node(NodeId(3));
  CHECK(flush_text(confirms) == "2-");
  CHECK(confirms.open() == 0);
}

TEST_CASE("the loss of a node that has confirmed everything rejects nothing") {
  UnconfirmedPublishes confirms;
  for (int i = 0; i < 100; ++i) {
    confirms.add(1);
    confirms.expect_from(NodeId(i % 7 + 2));
  }
  confirms.on_confirm(1, 99, false);
  for (std::uint32_t node = 2; node < 9; ++node)
    if (node != 99 % 7 + 2) confirms.reject_from_node(NodeId(node));
  CHECK(flush_text(confirms) == "99+");
  confirms.reject_from_node(NodeId(99 % 7 + 2));
  CHECK(flush_text(confirms) == "100-");
  // The node returned, and is lost again.
  confirms.add(1);
  confirms.expect_from(NodeId(3));
  confirms.reject_from_node(NodeId(3));
  confirms.reject_from_node(NodeId(3));
  CHECK(flush_text(confirms) == "101-");
}

TEST_CASE("a publish with an unavailable queue is rejected once the available ones have confirmed") {
  UnconfirmedPublishes confirms;
  confirms.add(0, true);
  confirms.add(1, true);
  CHECK(flush_text(confirms) == "1-");
  CHECK(confirms.has_rejected());
  confirms.on_confirm(2, 2, false);
  CHECK(flush_text(confirms) == "2-");
}

TEST_CASE("the loss of a new owner does not reject numbered publishes") {
  UnconfirmedPublishes confirms;
  confirms.add(1);
  confirms.add(1);
  confirms.expect_from_resender();
  confirms.move_to_owner({}, NodeId(2));
  confirms.reject_from_node(NodeId(2));
  CHECK(flush_text(confirms) == "1-");
  CHECK(confirms.open() == 1);
}

}  // namespace warren::broker::session
