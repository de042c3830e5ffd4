// The dead-letter service with real source queues. The tests answer for the targets.
#include "shard/dead_letters/dead_letter_service.hpp"

#include <doctest/doctest.h>

#include <string>
#include <variant>
#include <vector>

#include "tests/broker/catalog/peer_states.hpp"
#include "tests/shard/queues/host_fixture.hpp"

namespace warren::dead_letter_service_test {

using namespace warren::shard;
using broker::RemovalReason;
using broker::testing::kChannel;
using broker::testing::kPublisherSession;

namespace {

constexpr NodeId kLocalNode{1};
constexpr NodeId kOther{2};

// The body of each message is its name, and its routing key is the name of its target.
struct DeadLetterFixture : shard::testing::QueueHostFixture {
  explicit DeadLetterFixture(amqp::Table arguments = {}) : QueueHostFixture({.enabled = true}) {
    wal.begin({});
    add_node("n2");
    if (arguments.find("x-dead-letter-exchange") == nullptr) arguments.set("x-dead-letter-exchange", "");
    if (arguments.find("x-max-length") == nullptr) arguments.set("x-message-ttl", 0);
    source = create_queue("source", arguments);
    target = declare_queue("target", kOther, true);
    declare_queue("healthy", kOther, true);
    service().start({broker::kDeadLetterSession, kLocalNode, 0}, 100);
  }

  DeadLetterService& service() { return host.dead_letters(); }
  void step() {
    host.begin_step(0, now);
    service().set_conditions(conditions);
    do end_batch();
    while (host.has_work());
  }
  void advance(Instant ms) {
    now.instant_ms += ms;
    step();
  }
  void publish(std::string_view names, std::string_view key = "target") {
    for (const char name : names) {
      const std::string_view properties("\0\0", 2);
      broker::MessageBuilder builder("", key, properties, 1, {.persistent = is_persistent});
      builder.append(std::string(1, name));
      shard::testing::step_one(host, source, broker::Enqueue{builder.finish(), kPublisherSession, kChannel}, now,
                               effects);
    }
    step();
  }
  // Returns the dead letters since the last call, with a star after redelivered ones: "ab*c".
  std::string sent() {
    std::string names;
    for (broker::AddressedCommand& addressed : std::exchange(queue_commands, {})) {
      auto& publish = std::get<broker::Enqueue>(addressed.command);
      names += std::string(publish.message->body()) + (publish.redelivered ? "*" : "");
      unanswered.push_back(std::move(publish));
    }
    return names;
  }
  // Answers the oldest publish of each of these messages. Requires: sent() has returned them.
  template <class Reply>
  void answer(std::string_view names) {
    for (const char name : names) {
      const auto found = std::ranges::find(unanswered, name, [](const auto& one) { return one.message->body()[0]; });
      REQUIRE(found != unanswered.end());
      service().on_reply(Reply{found->channel, found->sequence, found->sequence});
      unanswered.erase(found);
    }
    step();
  }
  void confirm(std::string_view names) { answer<broker::PublishConfirmed>(names); }
  void reject(std::string_view names) { answer<broker::PublishRejected>(names); }
  void delete_source() {
    apply(broker::DeleteQueue{source.id});
    host.on_deleted(source.id, effects);
    step();
  }
  std::uint64_t held() const { return host.queue(source.id).stats().unconfirmed_dead; }
  std::uint64_t removed(RemovalReason reason) { return host.removals().counts()[reason]; }

  QueueRef source;
  QueueRef target;
  bool is_persistent = true;
  DeadLetterService::Conditions conditions;
  std::vector<broker::Enqueue> unanswered;
};

}  // namespace

TEST_CASE("a dead message stays in its queue until its target has confirmed the dead letter") {
  DeadLetterFixture world;
  world.publish("abc");
  CHECK(world.sent() == "abc");
  CHECK(world.held() == 3);
  world.confirm("ab");
  CHECK(world.held() == 1);
  world.confirm("c");
  CHECK(world.held() == 0);
  CHECK(world.service().in_flight_bytes() == 0);
  CHECK(world.service().deadline() == kNever);
}

TEST_CASE("a dead message leaves at once if no durable queue gets its dead letter") {
  DeadLetterFixture world;
  world.publish("a", "missing");
  CHECK(world.removed(RemovalReason::dead_letter_unroutable) == 1);
  world.declare_queue("transient");
  world.publish("b", "transient");
  CHECK(world.sent() == "b");
  CHECK(world.held() == 0);
}

TEST_CASE("only the target that has rejected a dead letter gets it again") {
  DeadLetterFixture world(amqp::Table{{{"x-dead-letter-exchange", "amq.fanout"}}});
  for (const char* queue : {"target", "healthy"})
    world.apply(broker::Bind{VhostId(1), "amq.fanout", broker::DestinationKind::queue, queue, "", {}});
  world.publish("a");
  const QueueRef first = world.queue_commands.front().to;
  CHECK(world.sent() == "aa");
  world.reject("a");
  world.confirm("a");
  CHECK(world.held() == 1);
  world.advance(20);
  CHECK(world.queue_commands.front().to == first);
  CHECK(world.sent() == "a");
  world.confirm("a");
  CHECK(world.held() == 0);
}

TEST_CASE("a target that rejects gets one message at growing intervals, and then bursts that double") {
  DeadLetterFixture world;
  world.publish("abcd");
  world.sent();
  world.reject("ab");
  world.publish("efg");
  world.reject("cd");
  CHECK(world.sent() == "");
  Instant waited = 0;
  for (int attempt = 0; attempt < 9; ++attempt) {
    const Instant delay = world.service().deadline() - world.now.instant_ms;
    CHECK(delay >= waited);
    world.advance(waited = delay);
    CHECK(world.sent() == "a");
    world.reject("a");
  }
  CHECK(waited == 2000);
  world.advance(waited);
  CHECK(world.sent() == "a");
  world.confirm("a");
  CHECK(world.sent() == "bc");
  world.confirm("b");
  CHECK(world.sent() == "");
  world.confirm("c");
  CHECK(world.sent() == "defg");
  world.confirm("defg");
  world.publish("hi");
  CHECK(world.sent() == "hi");
}

TEST_CASE("a target that does not answer for a second delays no other, and gets no message twice") {
  DeadLetterFixture world;
  SUBCASE("persistent") {}
  SUBCASE("not persistent") { world.is_persistent = false; }
  world.thresholds.dead_in_flight_bytes = 1;
  world.publish("ab");
  world.publish("x", "healthy");
  CHECK(world.sent() == "a");
  world.advance(1000);
  CHECK(world.sent() == "x");
  world.confirm("x");
  world.advance(60'000);
  CHECK(world.sent() == "");
  world.confirm("a");
  CHECK(world.sent() == "b");
  world.confirm("b");
  CHECK(world.held() == 0);
}

TEST_CASE("dead letters for a busy target are parked in order") {
  DeadLetterFixture world;
  world.is_persistent = false;
  world.conditions.is_busy = [&](QueueId queue, bool) { return queue == world.target.id; };
  world.publish("a");
  world.publish("x", "healthy");
  CHECK(world.sent() == "x");
  world.conditions = {};
  world.publish("b");
  world.advance(100);
  CHECK(world.sent() == "ab");
}

TEST_CASE("while the shard is congested, only a queue with few dead messages gets turns") {
  DeadLetterFixture world;
  world.conditions.is_congested = true;
  world.publish("a");
  CHECK(world.sent() == "a");
  world.publish(std::string(5000, 'b'));
  CHECK(world.sent() == "");
  CHECK_FALSE(world.service().has_later_work());
  world.conditions = {};
  world.step();
  CHECK(world.sent() != "");
}

TEST_CASE("a dead letter is published again and flagged when its confirm may be lost") {
  DeadLetterFixture world;
  world.publish("ab");
  world.sent();
  world.service().on_peer_reset(NodeId(3));
  world.advance(100);
  CHECK(world.sent() == "");
  world.service().on_peer_reset(kOther);
  world.advance(20);
  CHECK(world.sent() == "a*");
  world.confirm("ab");  // the late confirms are ignored
  CHECK(world.held() == 2);
  world.confirm("a");
  CHECK(world.sent() == "b*");
}

TEST_CASE("a dead letter for a queue that moves is confirmed by its former or its new owner, if both run") {
  DeadLetterFixture world;
  world.publish("ab");
  world.sent();
  world.service().on_owner_changes({{{world.target.id, kOther, kLocalNode}}}, false);
  world.confirm("a");
  CHECK(world.held() == 1);
  // The former owner may have forwarded the dead letter that it rejects.
  world.reject("b");
  CHECK(world.sent() == "b*");
}

TEST_CASE("the messages that are parked for a deleted queue are routed again") {
  DeadLetterFixture world;
  bool is_replaced = false;
  SUBCASE("the queue stays deleted") {}
  SUBCASE("it is declared again") { is_replaced = true; }
  world.publish("ab");
  world.sent();
  world.reject("ab");
  world.apply(broker::DeleteQueue{world.target.id});
  world.advance(20);
  if (is_replaced) world.declare_queue("target", kOther, true);
  world.advance(2000);
  CHECK(world.sent() == (is_replaced ? "ab" : ""));
  CHECK(world.removed(RemovalReason::dead_letter_unroutable) == (is_replaced ? 0 : 2));
}

TEST_CASE("the deletion of one target repeats nothing for the others") {
  DeadLetterFixture world(amqp::Table{{{"x-dead-letter-exchange", "amq.fanout"}}});
  for (const char* queue : {"target", "healthy"})
    world.apply(broker::Bind{VhostId(1), "amq.fanout", broker::DestinationKind::queue, queue, "", {}});
  world.publish("a");
  const QueueId first = world.queue_commands.front().to.id;
  world.sent();
  world.reject("a");
  world.confirm("a");
  world.apply(broker::DeleteQueue{first});
  for (int i = 0; i < 2; ++i) world.advance(2000);
  CHECK(world.sent() == "");
  CHECK(world.held() == 0);
  CHECK(world.removed(RemovalReason::queue_gone) == 1);
}

TEST_CASE("a dead letter does not pass unroutable ones when their target is declared") {
  DeadLetterFixture world;
  world.catalog.set_peers(broker::testing::unresponsive({kOther}));
  world.publish("ab", "new");
  world.declare_queue("new", kLocalNode, true);
  world.publish("c", "new");
  CHECK(world.sent() == "abc");
}

TEST_CASE("a queue that has left the shard publishes nothing more") {
  DeadLetterFixture world;
  world.publish("ab");
  world.sent();
  world.reject("a");
  world.host.keep_as_replica(*world.catalog.queue(world.source.id), world.effects);
  world.reject("b");
  world.advance(2000);
  CHECK(world.sent() == "");
  CHECK(world.service().deadline() == kNever);
  CHECK(world.service().record_bytes() == 0);
}

TEST_CASE("parked messages outlive their queue as far as there is memory for them") {
  DeadLetterFixture world;
  bool has_room = true;
  SUBCASE("they fit") {}
  SUBCASE("they do not") { has_room = false; }
  if (!has_room) world.thresholds.dead_orphan_bytes = 1;
  world.publish("ab");
  world.sent();
  world.reject("ab");
  world.delete_source();
  world.advance(1000);
  CHECK(world.removed(RemovalReason::queue_deleted) == 0);
  CHECK(world.removed(RemovalReason::dead_letter_unconfirmed) == (has_room ? 0 : 2));
  CHECK(world.sent() == "a");
  world.confirm("a");
  CHECK(world.sent() == (has_room ? "b" : ""));
  if (has_room) world.confirm("b");
  CHECK(world.service().orphan_bytes() == 0);
}

TEST_CASE("a dead letter that is published once counts as removed unless its target confirms it") {
  DeadLetterFixture world;
  world.is_persistent = false;
  world.publish("abcd");
  CHECK(world.sent() == "abcd");
  CHECK(world.held() == 0);
  world.confirm("a");
  world.reject("bc");
  CHECK(world.removed(RemovalReason::dead_letter_unconfirmed) == 2);
  world.service().on_peer_reset(kOther);
  CHECK(world.removed(RemovalReason::dead_letter_unconfirmed) == 3);
  world.advance(2000);
  CHECK(world.sent() == "");
}

TEST_CASE("publishes that reject-publish-dlx rejects are dead-lettered once") {
  DeadLetterFixture world(amqp::Table{{{"x-max-length", 0}, {"x-overflow", "reject-publish-dlx"}}});
  world.publish("ab");
  CHECK(world.sent() == "ab");
  world.reject("ab");
  world.advance(2000);
  CHECK(world.sent() == "");
  CHECK(world.removed(RemovalReason::dead_letter_unconfirmed) == 2);
}

TEST_CASE("a cycle drops the dead letter") {
  DeadLetterFixture world;
  world.publish("a", "source");
  CHECK(world.sent() == "");
  CHECK(world.held() == 0);
  CHECK(world.removed(RemovalReason::dead_letter_cycle) == 1);
}

TEST_CASE("a node without a majority keeps dead letters for a missing queue, and routes the others") {
  DeadLetterFixture world;
  world.catalog.set_peers(broker::testing::unresponsive({kOther}));
  world.publish(std::string(2000, 'a'), "missing");
  world.step();
  world.publish("x", "healthy");
  CHECK(world.sent() == "x");
  CHECK(world.held() == 2001);
  world.apply(broker::NodeDown{kOther, 1});
  world.advance(2000);
  world.step();
  CHECK(world.removed(RemovalReason::dead_letter_unroutable) == 2000);
}

TEST_CASE("a node that is cut off keeps dead letters whose key the other side may have bound, until that has ended") {
  DeadLetterFixture world(amqp::Table{{{"x-dead-letter-exchange", "amq.direct"}}});
  world.apply(broker::Bind{VhostId(1), "amq.direct", broker::DestinationKind::queue, "target", "bound", {}});
  world.publish("a", "other");
  CHECK(world.held() == 0);
  world.catalog.set_peers(broker::testing::unresponsive({kOther}));
  world.publish("b", "other");
  CHECK(world.held() == 1);
  world.apply(broker::NodeDown{kOther, 1});
  world.advance(2000);
  CHECK(world.held() == 0);
}

TEST_CASE("a route that is longer than its budget continues in the next steps, and is published once") {
  DeadLetterFixture world(amqp::Table{{{"x-dead-letter-exchange", "amq.topic"}}});
  world.apply(broker::Bind{VhostId(1), "amq.topic", broker::DestinationKind::queue, "target", "#.d", {}});
  world.thresholds.route_units = 0;
  world.publish("ab", "a.b.c.a.b.c.a.b.c.a.b.c.a.b.c.d");
  CHECK(world.sent() == "");
  for (int steps = 0; steps < 20 && world.service().has_later_work(); ++steps) world.step();
  CHECK(world.sent() == "ab");
}

}  // namespace warren::dead_letter_service_test
