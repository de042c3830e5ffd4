#include <doctest/doctest.h>

#include "tests/mirror/pair.hpp"

namespace warren::mirror::testing {

TEST_CASE("a new mirror gets old messages if the policy allows it or an operator requests it") {
  MirroredQueue pair(false, false);
  pair.publish("old", 1);
  pair.drop_messages();
  pair.deliver_all();
  CHECK(pair.replicator.mirrors().front().state == MirrorProgress::State::catching_up);
  CHECK_FALSE(pair.replicator.catch_up_progress().has_value());
  pair.publish("new", 2);
  pair.deliver_all();
  CHECK(pair.mirror->positions().count() == 1);
  pair.definition.syncing = true;
  pair.replicator.set_mirrors(pair.definition, false);
  CHECK(pair.replicator.catch_up_progress() == 0u);
  pair.end_batch();
  CHECK(pair.replicator.catch_up_progress() == 1u);
  pair.deliver_all();
  CHECK_FALSE(pair.replicator.catch_up_progress().has_value());
  CHECK(pair.has_same_messages());
  CHECK(pair.last_proposal() != nullptr);
}

TEST_CASE("the successor of a complete mirror gets old messages without a request") {
  MirroredQueue pair(false, false);
  pair.replicator.expect_successor();
  pair.publish("old", 1);
  pair.drop_messages();
  pair.deliver_all();
  pair.end_batch();
  pair.deliver_all();
  CHECK(pair.has_same_messages());
}

TEST_CASE("a new mirror has caught up when consumers have removed all old messages") {
  MirroredQueue pair(false, false);
  pair.publish("old", 1);
  pair.drop_messages();
  pair.deliver_all();
  pair.get(true);
  pair.deliver_all();
  CHECK(pair.replicator.mirrors().front().state == MirrorProgress::State::caught_up);
}

TEST_CASE("a catch-up reads nothing while other ones use up the budget, and returns its share at the end") {
  MirroredQueue pair(false, true);
  CatchUpBudget::Share others;
  others.set(pair.catch_up_budget, kMirror, pair.catch_up_bytes);
  pair.publish("old", 1);
  pair.drop_messages();
  pair.deliver_all();
  CHECK(pair.mirror->positions().empty());
  pair.catch_up_bytes = 1;
  others = {};
  CHECK(pair.catch_up_budget.take_turns().size() == 1);
  pair.end_batch();
  CHECK_FALSE(pair.catch_up_budget.may_read(QueueId(99), kMirror));
  pair.deliver_all();
  CHECK(pair.has_same_messages());
  CHECK(pair.catch_up_budget.has_turns());
}

TEST_CASE("only messages that a mirror lacks are sent") {
  MirroredQueue pair;
  for (std::uint64_t i = 1; i <= 100; ++i) pair.publish("m", i);
  pair.deliver_all();
  pair.drop_messages();
  pair.to_mirror.clear();
  pair.replicator.on_peer_reset(kMirror);
  for (std::uint64_t i = 101; i <= 103; ++i) pair.publish("m", i);
  pair.drop_messages();
  pair.deliver_all();
  CHECK(pair.has_same_messages());
  CHECK(pair.replicator.mirrors().front().missing_sent == 3);
}

TEST_CASE("catch-up is rate-limited while clients use the queue") {
  const auto caught_up_at_once = [](bool in_use) {
    MirroredQueue pair(false);
    pair.drop_messages();
    for (std::uint64_t i = 1; i <= 4; ++i)
      pair.run(broker::Enqueue{broker::testing::message("large", 200'000), {}, {}, 0});
    pair.drop_messages();
    pair.now.instant_ms += 1000;
    if (in_use) pair.publish("new", 5);
    pair.deliver_all();
    const bool all = pair.replicator.mirrors().front().state == MirrorProgress::State::caught_up;
    CHECK((all || pair.replicator.deadline() <= pair.now.instant_ms + 20));
    for (int i = 0; i < 50 && pair.replicator.mirrors().front().state != MirrorProgress::State::caught_up; ++i) {
      pair.now.instant_ms += 1;
      pair.end_batch();
      pair.deliver_all();
    }
    CHECK(pair.has_same_messages());
    CHECK(pair.replicator.mirrors().front().state == MirrorProgress::State::caught_up);
    return all;
  };
  CHECK(caught_up_at_once(false));
  CHECK_FALSE(caught_up_at_once(true));
}

TEST_CASE("a message that is delivered and not acked is still missing on a new mirror") {
  MirroredQueue pair(false, false);
  pair.publish("old", 1);
  pair.drop_messages();
  pair.deliver_all();
  pair.get(false);
  pair.deliver_all();
  CHECK(pair.replicator.mirrors().front().missing.count() == 1);
}

}  // namespace warren::mirror::testing
