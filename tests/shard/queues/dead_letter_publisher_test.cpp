#include "shard/queues/dead_letter_publisher.hpp"

#include <doctest/doctest.h>

#include <string>
#include <variant>
#include <vector>

#include "broker/queue/fifo/dead_messages.hpp"
#include "tests/broker/catalog/peer_states.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::dead_letter_publisher_test {

using namespace warren::shard;
using broker::RemovalReason;
using broker::testing::message;

namespace {

constexpr NodeId kLocalNode{1};
constexpr NodeId kOther{2};
constexpr SessionRef kDeadLetterPublisher{broker::kDeadLetterSession, kLocalNode, 0};

struct DeadLetterFixture : broker::session::testing::SessionFixture {
  DeadLetterFixture() {
    add_node("n2");
    source = declare_queue("source", kLocalNode, true);
    target = declare_queue("target", kOther, true);
    publisher.start(kDeadLetterPublisher, 100);
  }

  DeadLetterEffects effects() { return {queue_commands, history, route, route_work}; }
  void dead_letter(Position position, const std::string& routing_key = "target", bool repeated = false) {
    const auto to = std::make_shared<const DeadLetterSource>(
        DeadLetterSource{VhostId(1), "source", {"", routing_key, is_mandatory}});
    const broker::ChannelRef reason{0, static_cast<ChannelNumber>(broker::DeathReason::expired)};
    publisher.publish_at_least_once({message(std::to_string(position)), source, position, reason, {}, repeated}, to,
                                    now, rng, effects());
  }
  void confirm(std::uint64_t first, std::uint64_t last) {
    publisher.on_reply(broker::PublishConfirmed{channel, first, last}, now.instant_ms, queue_commands);
  }
  void reject(std::uint64_t first, std::uint64_t last) {
    publisher.on_reply(broker::PublishRejected{channel, first, last}, now.instant_ms, queue_commands);
  }
  void advance(Instant ms) {
    now.instant_ms += ms;
    publisher.publish_due(now.instant_ms, queue_commands);
  }
  // Answers the requests to the source queue, and returns them: "aside 1 recall 2". Recalled messages do not arrive
  // yet.
  std::string ask_source(bool accepts = true) {
    std::string text;
    publisher.ask_sources([&](const DeadLetterPublisher::SourceRequest& request) {
      const bool is_recall = request.kind == DeadLetterPublisher::SourceRequest::Kind::recall;
      text +=
          std::string(text.empty() ? "" : " ") + (is_recall ? "recall " : "aside ") + std::to_string(request.position);
      return accepts;
    });
    return text;
  }
  void recalled(Position position) {
    publisher.publish_at_least_once({message("m"), source, position, {}, broker::kRecalledDead}, nullptr, now, rng,
                                    effects());
  }
  // Leaves the letters 1 and 2 set aside, and the first one recalled.
  void get_stuck() {
    thresholds.dead_unconfirmed_bytes = 1;
    dead_letter(1);
    dead_letter(2);
    sent();
    advance(1000);
    REQUIRE(ask_source() == "aside 1 aside 2");
    reject(101, 102);
    advance(50);
    REQUIRE(ask_source() == "recall 1");
  }
  // Returns what was sent to queues since the last call: "101 102*" are publishes with their sequence numbers, with a
  // star for redelivered ones; "ack 1-3" are acked positions, and "keep 1-3" stay in their queue.
  std::string sent() {
    std::string text;
    for (const broker::AddressedCommand& addressed : std::exchange(queue_commands, {})) {
      if (!text.empty()) text += ' ';
      if (const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command)) {
        channel = enqueue->channel;
        if (channel == broker::kAtMostOnceChannel) text += "once ";
        text += std::to_string(enqueue->sequence) + (enqueue->redelivered ? "*" : "");
        CHECK(enqueue->publisher == kDeadLetterPublisher);
      } else if (const auto* ack = std::get_if<broker::Ack>(&addressed.command)) {
        CHECK(addressed.to == source);
        text += (ack->outcome == broker::AckOutcome::undelivered ? "keep " : "ack ") + std::to_string(ack->first) +
                '-' + std::to_string(ack->last);
      }
    }
    return text;
  }

  broker::ChannelRef channel;  // of the last publish
  QueueRef source;
  QueueRef target;
  bool is_mandatory = false;
  broker::ResumableRoute route;
  WorkBudget route_work;
  broker::RemovalRecorder removals{catalog};
  Thresholds thresholds;
  DeadLetterPublisher publisher{catalog, router, removals, thresholds};
};

}  // namespace

TEST_CASE("a dead message is acked when its target queue has confirmed the dead letter") {
  DeadLetterFixture world;
  for (const Position position : {1, 2, 3}) world.dead_letter(position);
  CHECK(world.sent() == "101 102 103");
  world.confirm(101, 102);
  CHECK(world.sent() == "ack 1-2");
  CHECK(world.publisher.unconfirmed() == 1);
  world.confirm(101, 103);
  CHECK(world.sent() == "ack 3-3");
  CHECK(world.publisher.unconfirmed() == 0);
}

TEST_CASE("a dead message is acked at once if no durable queue gets its dead letter") {
  DeadLetterFixture world;
  world.dead_letter(1, "missing");
  CHECK(world.sent() == "ack 1-1");
  CHECK(world.removals.counts()[RemovalReason::dead_letter_unroutable] == 1);
  world.declare_queue("transient");
  world.dead_letter(2, "transient");
  CHECK(world.sent() == "once 101 ack 2-2");
}

TEST_CASE("a dead message is acked when all of several target queues have confirmed") {
  DeadLetterFixture world;
  const QueueRef second = world.declare_queue("second", kLocalNode, true);
  for (const char* queue : {"target", "second"})
    world.apply(broker::Bind{VhostId(1), "amq.fanout", broker::DestinationKind::queue, queue, "", {}});
  const auto to = std::make_shared<const DeadLetterSource>(DeadLetterSource{VhostId(1), "source", {"amq.fanout", {}}});
  world.publisher.publish_at_least_once({message("m"), world.source, 7, {}, {}, false}, to, world.now, world.rng,
                                        world.effects());
  CHECK(world.sent() == "101 102");
  world.reject(101, 101);
  world.confirm(102, 102);
  // Only the queue that has rejected it gets it again.
  CHECK(world.sent() == "");
  world.advance(50);
  CHECK(world.queue_commands.front().to != second);
  CHECK(world.sent() == "103");
  world.confirm(103, 103);
  CHECK(world.sent() == "ack 7-7");
}

TEST_CASE("a target queue that rejects dead letters gets one at a time, at growing intervals, until it confirms") {
  DeadLetterFixture world;
  for (const Position position : {1, 2, 3, 4}) world.dead_letter(position);
  world.sent();
  world.reject(101, 104);
  world.dead_letter(5);
  CHECK(world.sent() == "");
  Instant waited = 0;
  for (std::uint64_t sequence = 105; sequence < 113; ++sequence) {
    const Instant delay = world.publisher.deadline() - world.now.instant_ms;
    CHECK(delay >= waited);
    waited = delay;
    world.advance(delay);
    CHECK(world.sent() == std::to_string(sequence));
    world.reject(sequence, sequence);
  }
  CHECK(waited == 2000);
  world.advance(waited);
  world.confirm(113, 113);
  CHECK(world.sent() == "113 ack 1-1 114 115");
  world.confirm(114, 115);
  CHECK(world.sent() == "ack 2-2 116 117 ack 3-3");
  world.confirm(116, 117);
  CHECK(world.sent() == "ack 4-5");
  // From now on dead letters are sent at once again.
  world.dead_letter(6);
  CHECK(world.sent() == "118");
}

TEST_CASE("the letters of a target that does not answer for a second no longer count against the limit") {
  DeadLetterFixture world;
  world.thresholds.dead_unconfirmed_bytes = 1;
  world.dead_letter(1);
  CHECK(world.sent() == "101");
  CHECK(world.publisher.deadline() == world.now.instant_ms + 1000);
  world.advance(1000);
  CHECK(world.publisher.is_full(VhostId(1)));
  CHECK(world.ask_source() == "aside 1");
  CHECK_FALSE(world.publisher.is_full(VhostId(1)));
  // Later letters are set aside at once, and follow when the target confirms. The first one is not repeated.
  world.dead_letter(2);
  CHECK(world.ask_source() == "aside 2");
  world.confirm(101, 101);
  CHECK(world.sent() == "ack 1-1");
  CHECK(world.ask_source() == "recall 2");
  world.recalled(2);
  CHECK(world.sent() == "102");
  world.confirm(102, 102);
  CHECK(world.sent() == "ack 2-2");
  world.dead_letter(3);
  CHECK(world.sent() == "103");
}

TEST_CASE("a letter that is still in memory does not overtake a recalled one") {
  DeadLetterFixture world;
  world.thresholds.dead_unconfirmed_bytes = 1;
  world.dead_letter(1);
  world.advance(1000);
  CHECK(world.ask_source() == "aside 1");
  world.sent();
  world.reject(101, 101);
  world.dead_letter(2);
  CHECK(world.ask_source(false) == "aside 2");
  world.advance(50);
  world.publisher.ask_sources([](const auto& request) { return request.position == 1; });
  world.advance(2000);
  CHECK(world.sent() == "");
  world.recalled(1);
  world.confirm(102, 102);
  CHECK(world.sent() == "102 ack 1-1 103");
}

TEST_CASE("a letter that is set aside survives the deletion of its source while there is memory for it") {
  DeadLetterFixture world;
  world.dead_letter(1);
  world.sent();
  world.advance(1000);
  CHECK(world.ask_source() == "aside 1");
  world.reject(101, 101);
  world.apply(broker::DeleteQueue{world.source.id});
  world.publisher.on_source_left(world.source.id);
  world.advance(50);
  CHECK(world.sent() == "102");
}

TEST_CASE("no more letters are set aside than their records have memory for") {
  DeadLetterFixture world;
  world.thresholds.dead_aside_bytes = 1;
  for (const Position position : {1, 2}) world.dead_letter(position);
  world.advance(1000);
  CHECK(world.ask_source() == "aside 1");
}

TEST_CASE("the letters that are set aside end with their source or their target") {
  DeadLetterFixture world;
  world.get_stuck();
  std::string acks;
  SUBCASE("the source leaves") { world.publisher.on_source_left(world.source.id); }
  SUBCASE("the source has lost the messages") {
    world.publisher.repeat_recalls(world.source.id);
    CHECK(world.ask_source(false) == "recall 1");
    world.advance(2000);
    CHECK(world.ask_source(false) == "recall 2");
  }
  SUBCASE("the target is deleted") {
    world.apply(broker::DeleteQueue{world.target.id});
    world.advance(2000);
    acks = "ack 1-2";
  }
  world.recalled(1);
  CHECK(world.sent() == acks);
  CHECK(world.publisher.unconfirmed() == 0);
}

TEST_CASE("a dead letter is published again and marked when its confirm may be lost") {
  DeadLetterFixture world;
  world.dead_letter(1);
  world.dead_letter(2);
  CHECK(world.sent() == "101 102");
  world.publisher.on_peer_reset(NodeId(3), world.now.instant_ms);
  world.advance(100);
  CHECK(world.sent() == "");
  world.publisher.on_peer_reset(kOther, world.now.instant_ms);
  world.advance(0);
  CHECK(world.sent() == "103*");
  // The late confirm is ignored.
  world.confirm(101, 102);
  CHECK(world.sent() == "");
  world.confirm(103, 103);
  CHECK(world.sent() == "ack 1-1 104*");
}

TEST_CASE("a dead letter for a queue that moves is confirmed by its former or its new owner, if both run") {
  DeadLetterFixture world;
  const std::vector<broker::OwnerChanged> there{{world.target.id, kOther, kLocalNode}};
  const std::vector<broker::OwnerChanged> back{{world.target.id, kLocalNode, kOther}};
  for (const Position position : {1, 2, 3}) world.dead_letter(position);
  world.sent();
  world.publisher.on_owner_changes(there, false, world.now.instant_ms);
  world.advance(100);
  CHECK(world.sent() == "");
  world.confirm(101, 101);
  CHECK(world.sent() == "ack 1-1");
  // The former owner may have forwarded the dead letter that it rejects.
  world.reject(102, 102);
  world.advance(50);
  CHECK(world.sent() == "104*");
  world.publisher.on_owner_changes(back, false, world.now.instant_ms);
  world.advance(0);
  CHECK(world.sent() == "105*");
}

TEST_CASE("a target queue whose owner is down gets its dead letters when it is back") {
  DeadLetterFixture world;
  world.dead_letter(1);
  CHECK(world.sent() == "101");
  world.apply(broker::NodeDown{kOther, 1});
  world.publisher.on_peer_reset(kOther, world.now.instant_ms);
  for (int i = 0; i < 10; ++i) world.advance(2000);
  CHECK(world.sent() == "");
  world.apply(broker::NodeUp{kOther, 2, "", 0});
  world.advance(2000);
  CHECK(world.sent() == "102*");
}

TEST_CASE("a dead letter is not published again if its source queue has moved or its target queue is deleted") {
  DeadLetterFixture world;
  world.dead_letter(1);
  world.dead_letter(2);
  world.sent();
  world.reject(101, 101);
  const std::vector<broker::OwnerChanged> moves{{world.source.id, kLocalNode, kOther}};
  world.publisher.on_owner_changes(moves, false, world.now.instant_ms);
  world.advance(50);
  CHECK(world.sent() == "");
  // The new owner does not send again what the target queue has confirmed.
  world.confirm(102, 102);
  CHECK(world.sent() == "ack 2-2");

  DeadLetterFixture other;
  other.dead_letter(1);
  other.sent();
  other.reject(101, 101);
  other.apply(broker::DeleteQueue{other.target.id});
  other.advance(50);
  CHECK(other.sent() == "ack 1-1");
  CHECK(other.removals.counts()[RemovalReason::queue_gone] == 1);
}

TEST_CASE("a dead letter that is published once counts as removed unless its queue confirms it") {
  DeadLetterFixture world;
  for (int i = 0; i < 4; ++i)
    world.publisher.publish_at_most_once({message("m"), world.source.id},
                                         {world.catalog.queue(world.source.id)->vhost, "source", {"", "target"}},
                                         world.now, world.rng, world.effects());
  CHECK(world.sent() == "once 101 once 102 once 103 once 104");
  world.confirm(101, 101);
  world.reject(102, 103);
  CHECK(world.removals.counts()[RemovalReason::dead_letter_unconfirmed] == 2);
  world.publisher.on_peer_reset(kOther, world.now.instant_ms);
  CHECK(world.removals.counts()[RemovalReason::dead_letter_unconfirmed] == 3);
  world.advance(2000);
  CHECK(world.sent() == "");
}

TEST_CASE("a cycle drops the dead letter, unless its queue keeps those that reach no queue; both are reported") {
  DeadLetterFixture world;
  SUBCASE("dropped") {}
  SUBCASE("kept") { world.is_mandatory = true; }
  world.dead_letter(1, "source");
  CHECK(world.sent() == (world.is_mandatory ? "keep 1-1" : "ack 1-1"));
  CHECK(world.removals.counts()[RemovalReason::dead_letter_cycle] == (world.is_mandatory ? 0 : 1));
  REQUIRE(world.removals.incidents().size() == 1);
  CHECK(world.removals.incidents()[0].reason == RemovalReason::dead_letter_cycle);
  CHECK(world.removals.incidents()[0].is_kept == world.is_mandatory);
}

TEST_CASE("a node without a majority keeps dead letters for a missing queue, which the other side may have") {
  DeadLetterFixture world;
  world.apply(broker::NodeDown{kOther, 1});
  world.dead_letter(1, "missing");
  CHECK(world.sent() == "keep 1-1");
  world.apply(broker::NodeUp{kOther, 2, "", 0});
  world.dead_letter(1, "missing");
  CHECK(world.sent() == "ack 1-1");
}

TEST_CASE("a node that is cut off keeps dead letters whose key the other side may have bound, until that has ended") {
  DeadLetterFixture world;
  world.apply(broker::Bind{VhostId(1), "amq.direct", broker::DestinationKind::queue, "source", "bound", {}});
  const auto dead_letter = [&world] {
    const auto to =
        std::make_shared<const DeadLetterSource>(DeadLetterSource{VhostId(1), "source", {"amq.direct", "other"}});
    world.publisher.publish_at_least_once({message("m"), world.source, 1, {}, {}, false}, to, world.now, world.rng,
                                          world.effects());
    return world.sent();
  };
  CHECK(dead_letter() == "ack 1-1");
  world.catalog.set_peers(broker::testing::unresponsive({kOther}));
  CHECK(dead_letter() == "keep 1-1");
  world.apply(broker::NodeDown{kOther, 1});
  CHECK(dead_letter() == "ack 1-1");
}

TEST_CASE("a route that is longer than its budget continues in the next attempts, and is published once") {
  DeadLetterFixture world;
  world.apply(broker::Bind{VhostId(1), "amq.topic", broker::DestinationKind::queue, "target", "#.d", {}});
  const auto to =
      std::make_shared<const DeadLetterSource>(DeadLetterSource{VhostId(1), "source", {"amq.topic", "a.b.c.d"}});
  const broker::Delivery dead{message("m"), world.source, 1, {}, {}, false};
  world.route_work.refill(0);
  const auto attempt = [&] {
    return world.publisher.publish_at_least_once(dead, to, world.now, world.rng, world.effects()).outcome;
  };
  for (int word = 1; word < 4; ++word) CHECK(attempt() == DeadLetterAttempt::Outcome::searching);
  CHECK(world.sent() == "");
  CHECK(attempt() == DeadLetterAttempt::Outcome::done);
  CHECK(world.sent() == "101");
}

}  // namespace warren::dead_letter_publisher_test
