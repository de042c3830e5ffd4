#include "shard/routing/resender.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "base/limits.hpp"
#include "tests/broker/catalog/peer_states.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::resender_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kPublisherSession;
using shard::testing::kLocalNode;
using shard::testing::kPeerNode;

namespace {

constexpr Instant kTimeout_ms = 500;
constexpr broker::ChannelRef kProducer{41, 0};

// The other node owns a queue, and this node is its in-sync mirror.
struct ResenderFixture {
  ResenderFixture() {
    world.apply(broker::SetInSync{id, queue().ref.epoch, queue().mirrors_version, kLocalNode, true});
  }
  const broker::QueueDefinition& queue() const { return *world.catalog.queue(id); }
  broker::Enqueue publish(std::uint64_t sequence, std::size_t body_bytes = 1) {
    broker::Enqueue enqueue{broker::testing::message("k", body_bytes), kPublisherSession, kChannel, sequence};
    REQUIRE(resender.find_target(id) != nullptr);
    destination = resender.number(enqueue, queue(), 0);
    return enqueue;
  }
  void fail_over() {
    world.apply(broker::NodeDown{kPeerNode, 7});
    REQUIRE(queue().owner == kLocalNode);
    resender.on_owner_changed(id, 0);
  }
  // The answers to the publisher since the last call.
  std::string take_answers() {
    std::string text;
    for (const broker::AddressedEvent& one : std::exchange(pending.session_events, {})) {
      CHECK(one.to == kPublisherSession);
      if (const auto* ack = std::get_if<broker::PublishConfirmed>(&one.event))
        text += fmt::format("ack {}-{};", ack->first, ack->last);
      if (const auto* nack = std::get_if<broker::PublishRejected>(&one.event))
        text += fmt::format("nack {}-{};", nack->first, nack->last);
    }
    return text;
  }

  shard::testing::MirroredHostFixture world;
  QueueId id = world.host_queue("q", kPeerNode);
  ShardSender sender{kLocalNode, 0, 1};
  PendingMessages pending;
  std::optional<ShardAddress> destination;  // of the last publish
  Resender resender{world.catalog,       sender, pending, world.host.removals(), {kLocalNode, 0}, kTimeout_ms,
                    kProducer.serial - 1};
};

}  // namespace

TEST_CASE("publishes to a mirrored queue are numbered, and the answers get the publisher's numbers back") {
  ResenderFixture test;
  CHECK(test.resender.find_target(test.world.host_queue("local")) != nullptr);
  CHECK(test.publish(70).starts);
  CHECK_FALSE(test.publish(0).is_awaited);
  CHECK(test.publish(71).sequence == 3);
  test.publish(72);
  test.resender.on_reply(broker::PublishRejected{kProducer, 4, 4}, 0);
  test.resender.on_reply(broker::PublishConfirmed{kProducer, 1, 3}, 0);
  CHECK(test.take_answers() == "nack 72-72;ack 70-71;");
  test.resender.on_reply(broker::PublishConfirmed{kProducer, 1, 4}, 0);
  CHECK(test.take_answers() == "");
}

TEST_CASE("the new owner gets the unanswered publishes in order, also those without confirms") {
  ResenderFixture test;
  const Epoch first_epoch = test.queue().ref.epoch;
  for (const std::uint64_t sequence : {70, 0, 71}) test.publish(sequence);
  test.resender.on_reply(broker::PublishConfirmed{kProducer, 1, 1}, 0);
  test.fail_over();
  CHECK(test.take_answers() == "ack 70-70;");
  REQUIRE(test.pending.requeued_commands.size() == 2);
  for (std::size_t i = 0; i < 2; ++i) {
    const auto& repeat = std::get<broker::Enqueue>(test.pending.requeued_commands[i].command);
    CHECK(repeat.sequence == i + 2);
    CHECK(repeat.starts == (i == 0));
    CHECK(repeat.repeats_from == first_epoch);
    CHECK_FALSE(repeat.redelivered);
  }
  CHECK(test.resender.find_target(test.id) != nullptr);
  test.resender.on_reply(broker::PublishConfirmed{kProducer, 2, 3}, 0);
  CHECK(test.take_answers() == "ack 71-71;");
  CHECK(test.resender.idle());
}

TEST_CASE("the repeat of a nacked publish does not pass for one without a confirm, and gets no second answer") {
  ResenderFixture test;
  for (const std::uint64_t sequence : {70, 71}) test.publish(sequence);
  test.resender.on_reply(broker::PublishRejected{kProducer, 2, 2}, 0);
  test.fail_over();
  CHECK(std::get<broker::Enqueue>(test.pending.requeued_commands.at(1).command).wants_confirm());
  test.resender.on_reply(broker::PublishConfirmed{kProducer, 1, 2}, 0);
  CHECK(test.take_answers() == "nack 71-71;ack 70-70;");
}

TEST_CASE("a repeated publish is flagged if the former owner may continue in a partition") {
  ResenderFixture test;
  test.publish(70);
  test.world.catalog.start_generation({kLocalNode, 77, {}, {kPeerNode}});
  test.resender.on_owner_changed(test.id, 0);
  CHECK(std::get<broker::Enqueue>(test.pending.requeued_commands.at(0).command).redelivered);
}

TEST_CASE("publishes that are sent again and again are rejected after one timeout") {
  ResenderFixture test;
  test.publish(70);
  CHECK(test.resender.deadline() == kNever);
  test.resender.on_peer_lost(kPeerNode, 1000);
  test.resender.on_peer_lost(kPeerNode, 1400);
  test.resender.reject_expired(999 + kTimeout_ms);
  CHECK(test.take_answers() == "");
  REQUIRE(test.resender.deadline() == 1000 + kTimeout_ms);
  test.resender.reject_expired(1000 + kTimeout_ms);
  CHECK(test.take_answers() == "nack 70-70;");
  CHECK(test.resender.deadline() == kNever);
}

TEST_CASE("when the credit is used up, only the publishers of queues with open publishes wait") {
  ResenderFixture test;
  test.publish(0);
  CHECK_FALSE(test.resender.is_full(test.id));
  test.publish(0, Thresholds().resender_bytes());
  CHECK(test.resender.is_full(test.id));
  CHECK_FALSE(test.resender.is_full(test.world.host_queue("other")));
  test.resender.on_reply(broker::PublishConfirmed{kProducer, 1, 2}, 0);
  CHECK(test.resender.take_freed());
  CHECK_FALSE(test.resender.is_full(test.id));
}

TEST_CASE("publishes are held while the owner is considered failed, and go to its successor in order") {
  ResenderFixture test;
  const Epoch first_epoch = test.queue().ref.epoch;
  test.publish(70);
  test.world.catalog.set_peers(broker::testing::failed({kPeerNode}));
  test.resender.on_peer_lost(kPeerNode, 0);
  test.publish(0);
  CHECK_FALSE(test.destination.has_value());
  test.fail_over();
  CHECK(test.take_answers() == "");
  REQUIRE(test.pending.requeued_commands.size() == 2);
  CHECK(std::get<broker::Enqueue>(test.pending.requeued_commands[0].command).repeats_from == first_epoch);
  CHECK_FALSE(std::get<broker::Enqueue>(test.pending.requeued_commands[1].command).repeats_from);
}

TEST_CASE("held publishes are nacked when their queue is deleted") {
  ResenderFixture test;
  test.world.catalog.set_peers(broker::testing::failed({kPeerNode}));
  test.publish(70);
  test.resender.on_deleted(test.id);
  CHECK(test.take_answers() == "nack 70-70;");
  CHECK(test.resender.idle());
}

TEST_CASE("publishes without confirms count as lost when the owner has been absent for the wait limit") {
  ResenderFixture test;
  for (const std::uint64_t sequence : {0, 70, 0}) test.publish(sequence);
  test.world.catalog.set_peers(broker::testing::failed({kPeerNode}));
  test.resender.on_peer_lost(kPeerNode, 0);
  CHECK(test.take_answers() == "");
  test.world.catalog.set_peers(
      {{.node = kPeerNode, .observed = broker::PeerState::Observed::failed, .is_overdue = true}});
  test.resender.review_held(0);
  CHECK(test.take_answers() == "nack 70-70;");
  CHECK(test.world.host.removals().counts()[broker::RemovalReason::queue_unavailable] == 2);
}

TEST_CASE("the confirm of a numbered publish shows that the unnumbered ones before it have arrived") {
  ResenderFixture test;
  test.resender.on_unnumbered(test.id, 0);
  test.publish(70);
  CHECK(test.resender.has_unnumbered(test.id, 1));
  test.resender.on_reply(broker::PublishConfirmed{kProducer, 1, 1}, 1);
  CHECK_FALSE(test.resender.has_unnumbered(test.id, 1));
}

}  // namespace warren::resender_test
