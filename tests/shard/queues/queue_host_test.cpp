#include "shard/queues/queue_host.hpp"

#include <doctest/doctest.h>

#include <variant>

#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/host_fixture.hpp"

namespace warren::queue_host_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kConsumerSession;
using broker::testing::kPublisherSession;
using broker::testing::message;

namespace {

struct HostFixture : shard::testing::QueueHostFixture {
  void publish(QueueRef queue, std::string_view key) {
    run(queue, broker::Enqueue{message(key), kPublisherSession, kChannel, 0});
  }
  void apply_and_reconcile(const broker::Command& command) {
    apply(command);
    host.sweep_queues(SweepScope::changed, now, effects);
    end_batch();
  }
};

}  // namespace

TEST_CASE("a policy reaches many queues in steps, and each queue before its next input") {
  HostFixture world;
  std::vector<QueueRef> queues;
  for (int i = 0; i < 40; ++i) queues.push_back(world.create_queue(std::string(200, '0') + std::to_string(i)));
  for (const QueueRef queue : queues)
    for (const char* key : {"a", "b"}) world.publish(queue, key);
  const auto set_policy = [&](const char* name, const char* pattern, std::int64_t priority) {
    broker::PolicyDefinition policy{
        .vhost = {}, .name = name, .pattern = pattern, .priority = priority, .definition = {}};
    policy.definition.set("max-length", std::int64_t{1});
    world.host.begin_step(0, {});
    world.apply_and_reconcile(broker::SetPolicy{"/", policy});
  };
  const auto is_limited = [&](QueueRef queue) { return world.host.queue(queue.id).stats().ready == 1; };
  set_policy("slow", ".{0,30}.{0,30}.{0,30}[xy]", 1);
  set_policy("all", "", 0);
  CHECK(std::ranges::count_if(queues, is_limited) < 10);
  const QueueRef waiting = *std::ranges::find_if_not(queues, is_limited);
  world.publish(waiting, "c");
  CHECK(is_limited(waiting));
  while (world.host.has_background_work()) world.host.sweep_queues(SweepScope::rest, world.now, world.effects);
  CHECK(std::ranges::all_of(queues, is_limited));
}

TEST_CASE("a queue that is created when the step has no work left gets its policy before its first input") {
  HostFixture world;
  broker::PolicyDefinition policy{.vhost = {}, .name = "p", .pattern = "", .definition = {}};
  policy.definition.set("max-length", std::int64_t{1});
  world.apply_and_reconcile(broker::SetPolicy{"/", policy});
  world.host.begin_step(0, {});
  WorkBudget::spend_from_all(WorkBudget::kStepUnits);
  const QueueRef queue = world.create_queue("q");
  CHECK(world.host.has_background_work());
  for (const char* key : {"a", "b"}) world.publish(queue, key);
  CHECK(world.host.queue(queue.id).stats().ready == 1);
}

TEST_CASE("commands reach their queue") {
  HostFixture world;
  const QueueRef one = world.create_queue("one");
  const QueueRef two = world.create_queue("two");
  CHECK(world.host.size() == 2);
  world.publish(one, "a");
  world.publish(one, "b");
  world.publish(two, "c");
  CHECK(world.ready(one) == 2);
  CHECK(world.ready(two) == 1);
}

TEST_CASE("a command for a queue that is not here is not accepted") {
  HostFixture world;
  CHECK_FALSE(world.run({QueueId(99), Epoch(1)}, broker::Inspect{kConsumerSession, kChannel, false}));
  CHECK(world.session_events.empty());
}

TEST_CASE("of an old epoch only messages and acks reach the queue") {
  HostFixture world;
  const QueueRef queue = world.create_queue("q");
  const QueueRef former{queue.id, Epoch(queue.epoch.value - 1)};
  world.publish(former, "a");
  CHECK(world.ready(queue) == 1);
  world.session_events.clear();
  CHECK(world.run(former, broker::Get{kConsumerSession, kChannel, true}));
  CHECK(world.run(former, broker::Purge{kConsumerSession, kChannel}));
  CHECK(world.session_events.empty());
  CHECK(world.ready(queue) == 1);
  world.run(queue, broker::Get{kConsumerSession, kChannel, false});
  const Position position = std::get<broker::GetReply>(world.session_events.back().event).position;
  world.run(former, broker::Ack{kConsumerSession, kChannel, position, position, broker::AckOutcome::requeued});
  CHECK(world.ready(queue) == 1);
}

TEST_CASE("a deleted queue cancels its consumers and is gone") {
  HostFixture world;
  const QueueRef queue = world.create_queue("q");
  broker::Consume consume;
  consume.session = kConsumerSession;
  consume.channel = kChannel;
  consume.consumer = broker::ConsumerId(1);
  world.run(queue, consume);
  world.session_events.clear();
  world.host.on_deleted(queue.id, world.effects);
  REQUIRE(world.session_events.size() == 1);
  CHECK(std::holds_alternative<broker::ConsumerCancelled>(world.session_events[0].event));
  CHECK_FALSE(world.host.has(queue.id));
  CHECK_FALSE(world.run(queue, broker::Inspect{kConsumerSession, kChannel, false}));
}

TEST_CASE("a dead message is published to the dead-letter exchange") {
  HostFixture world;
  const QueueRef grave = world.create_queue("grave");
  amqp::Table arguments;
  arguments.set("x-dead-letter-exchange", "");
  arguments.set("x-dead-letter-routing-key", "grave");
  arguments.set("x-max-length", std::int32_t{1});
  const QueueRef small = world.create_queue("small", arguments);
  world.publish(small, "first");
  CHECK(world.queue_commands.empty());
  world.publish(small, "second");
  REQUIRE(world.queue_commands.size() == 1);
  CHECK(world.queue_commands[0].to == grave);
  const auto& enqueue = std::get<broker::Enqueue>(world.queue_commands[0].command);
  CHECK(enqueue.message->routing_key() == "grave");
  CHECK(enqueue.channel == broker::kAtMostOnceChannel);
  CHECK(world.ready(small) == 1);
}

TEST_CASE("messages expire when their timer comes") {
  HostFixture world;
  amqp::Table arguments;
  arguments.set("x-message-ttl", std::int32_t{50});
  const QueueRef queue = world.create_queue("q", arguments);
  world.publish(queue, "a");
  CHECK(world.timers.next_ms() == world.now.instant_ms + 50);
  world.now.instant_ms += 50;
  world.host.tick(QueueId(world.timers.take().number), world.now, world.effects);
  world.host.end_batch(world.now, world.rng, world.effects);
  CHECK(world.ready(queue) == 0);
}

TEST_CASE("an auto-delete queue proposes its deletion when its last consumer leaves") {
  HostFixture world;
  const QueueRef queue = world.create_queue("q", {}, true);
  broker::Consume consume;
  consume.session = kConsumerSession;
  consume.channel = kChannel;
  consume.consumer = broker::ConsumerId(1);
  world.run(queue, consume);
  const broker::ConsumerHandle handle = std::get<broker::ConsumeOk>(world.session_events.back().event).handle;
  CHECK(world.proposals.empty());
  world.run(queue, broker::Cancel{kConsumerSession, kChannel, broker::ConsumerId(1), handle});
  REQUIRE(world.proposals.size() == 1);
  CHECK(std::get<broker::DeleteOwnedQueue>(world.proposals[0].command).queue == queue);
}

TEST_CASE("when a node is lost, its sessions leave all queues") {
  HostFixture world;
  constexpr SessionRef kFar{SessionId(5), NodeId(2), 0};
  const QueueRef one = world.create_queue("one");
  const QueueRef two = world.create_queue("two", {}, true);
  world.publish(one, "a");
  world.run(one, broker::Get{kFar, kChannel, false});
  broker::Consume consume;
  consume.session = kFar;
  consume.channel = kChannel;
  world.run(two, consume);
  world.session_events.clear();
  world.host.on_peer_reset(NodeId(2), world.now, world.effects);
  CHECK(world.host.has_work());
  world.host.end_batch(world.now, world.rng, world.effects);
  CHECK(world.session_events.empty());
  CHECK(world.ready(one) == 1);
  REQUIRE(world.proposals.size() == 1);
  CHECK(std::get<broker::DeleteOwnedQueue>(world.proposals.front().command).queue == two);
  world.host.on_peer_reset(NodeId(2), world.now, world.effects);
  CHECK_FALSE(world.host.has_work());
}

TEST_CASE("the loss of a node reaches many queues in steps, and each queue before its next input") {
  HostFixture world;
  constexpr SessionRef kFar{SessionId(5), NodeId(2), 0};
  std::vector<QueueRef> queues;
  for (int i = 0; i < 1000; ++i) {
    queues.push_back(world.create_queue(std::to_string(i)));
    world.publish(queues.back(), "a");
    world.run(queues.back(), broker::Get{kFar, kChannel, false});
  }
  const auto is_requeued = [&](QueueRef queue) { return world.host.queue(queue.id).stats().ready == 1; };
  world.host.begin_step(0, {});
  world.host.on_peer_reset(NodeId(2), world.now, world.effects);
  const auto waiting = std::ranges::find_if_not(queues, is_requeued);
  REQUIRE(waiting != queues.end());
  // The node is back, and gets the message again. The sweep must not take it away.
  world.session_events.clear();
  world.run(*waiting, broker::Get{kFar, kChannel, false});
  CHECK(std::get<broker::GetReply>(world.session_events.back().event).redelivered);
  while (world.host.has_background_work()) world.host.sweep_queues(SweepScope::rest, world.now, world.effects);
  CHECK_FALSE(is_requeued(*waiting));
  CHECK(std::ranges::count_if(queues, is_requeued) == 999);
}

TEST_CASE("queues follow their policies, dead-lettering included") {
  HostFixture world;
  const QueueRef one = world.create_queue("one");
  const QueueRef other = world.create_queue("other");
  const QueueRef grave = world.create_queue("grave");
  for (const char* key : {"a", "b", "c"}) {
    world.publish(one, key);
    world.publish(other, key);
  }
  broker::SetPolicy policy{"/", {}};
  policy.policy.name = "p";
  policy.policy.pattern = "^one";
  policy.policy.definition = {
      {{"max-length", std::int64_t{1}}, {"dead-letter-exchange", ""}, {"dead-letter-routing-key", "grave"}}};
  world.apply_and_reconcile(policy);
  CHECK(world.ready(one) == 1);
  CHECK(world.ready(other) == 3);
  REQUIRE(world.queue_commands.size() == 2);
  CHECK(world.queue_commands.front().to == grave);
  world.apply_and_reconcile(broker::ClearPolicy{"/", broker::PolicyKind::user, "p"});
  world.publish(one, "d");
  CHECK(world.ready(one) == 2);
  world.apply_and_reconcile(policy);
  const QueueRef later = world.create_queue("one more");
  world.publish(later, "a");
  world.publish(later, "b");
  CHECK(world.ready(later) == 1);
}

namespace {

struct RemovalFixture : HostFixture {
  // Creates a queue, and publishes three messages to it.
  QueueRef filled(const amqp::Table& arguments = {}, bool auto_delete = false) {
    const QueueRef queue = create_queue("q", arguments, auto_delete);
    for (const char* key : {"a", "b", "c"}) publish(queue, key);
    return queue;
  }
  void remove(QueueRef queue) {
    end_batch();
    apply(broker::DeleteQueue{queue.id});
    host.on_deleted(queue.id, effects);
  }
  // Returns the counters that are not zero, as in "purged=3".
  std::string removed() const {
    std::string text;
    for (std::size_t i = 0; i < broker::kRemovalReasons; ++i)
      if (const auto reason = static_cast<broker::RemovalReason>(i); host.removals().counts()[reason] != 0)
        text += std::string(name_of(reason)) + '=' + std::to_string(host.removals().counts()[reason]);
    return text;
  }
};

}  // namespace

TEST_CASE("a message that leaves a queue without an ack counts once, with its reason") {
  RemovalFixture world;
  SUBCASE("TTL") {
    world.filled({{{"x-message-ttl", 0}}});
    CHECK(world.removed() == "expired=3");
  }
  SUBCASE("length limit") {
    world.filled({{{"x-max-length", 1}}});
    CHECK(world.removed() == "length_limit=2");
  }
  SUBCASE("dead letters") {
    world.filled({{{"x-max-length", 1}, {"x-dead-letter-exchange", "missing"}}});
    CHECK(world.removed() == "dead_letter_unroutable=2");
  }
  SUBCASE("reject") {
    const QueueRef queue = world.filled();
    world.run(queue, broker::Get{kConsumerSession, kChannel, false});
    const Position position = std::get<broker::GetReply>(world.session_events.back().event).position;
    world.run(queue, broker::Ack{kConsumerSession, kChannel, position, position, broker::AckOutcome::rejected});
    CHECK(world.removed() == "rejected=1");
  }
  SUBCASE("purge") {
    world.run(world.filled(), broker::Purge{kConsumerSession, kChannel});
    CHECK(world.removed() == "purged=3");
  }
}

TEST_CASE("the messages of an exclusive queue count as auto-deleted, unless its client deletes it") {
  RemovalFixture world;
  broker::QueueDefinition definition;
  definition.vhost = world.catalog.find_vhost("/")->id;
  definition.name = "q";
  definition.owner = kConsumerSession.node;
  definition.exclusive_owner = kConsumerSession;
  world.apply(broker::DeclareQueue{definition});
  const broker::QueueDefinition& declared = *world.catalog.find_queue(definition.vhost, "q");
  const QueueRef queue = declared.ref;
  world.host.create(declared, world.now);
  world.publish(queue, "a");
  SUBCASE("the connection ends") {
    world.remove(queue);
    CHECK(world.removed() == "queue_auto_deleted=1");
  }
  SUBCASE("queue.delete") {
    world.run(queue, broker::Delete{kConsumerSession, kChannel});
    world.remove(queue);
    CHECK(world.removed() == "queue_deleted=1");
  }
}

TEST_CASE("the ready and unacked messages of a deleted queue count once, with the cause of the deletion") {
  RemovalFixture world;
  SUBCASE("a user") {
    const QueueRef queue = world.filled();
    world.run(queue, broker::Get{kConsumerSession, kChannel, false});
    world.remove(queue);
    CHECK(world.removed() == "queue_deleted=3");
  }
  SUBCASE("expiry") {
    const QueueRef queue = world.filled({{{"x-expires", 10}}});
    world.now.instant_ms += 10;
    world.host.tick(queue.id, world.now, world.effects);
    world.host.end_batch(world.now, world.rng, world.effects);
    world.remove(queue);
    CHECK(world.removed() == "queue_expired=3");
  }
  SUBCASE("auto-delete") {
    const QueueRef queue = world.filled({}, true);
    broker::Consume consume;
    consume.session = {SessionId(5), NodeId(2), 0};
    consume.channel = kChannel;
    consume.consumer = broker::ConsumerId(1);
    world.run(queue, consume);
    world.host.on_peer_reset(NodeId(2), world.now, world.effects);
    world.host.end_batch(world.now, world.rng, world.effects);
    world.remove(queue);
    CHECK(world.removed() == "queue_auto_deleted=3");
  }
}

}  // namespace warren::queue_host_test
