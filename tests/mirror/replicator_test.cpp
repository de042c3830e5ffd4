#include "mirror/replicator.hpp"

#include <doctest/doctest.h>

#include "tests/mirror/pair.hpp"

namespace warren::mirror::testing {
namespace {

using Sequences = std::vector<std::uint64_t>;

}  // namespace

TEST_CASE("a publish is confirmed when the owner and every in-sync mirror have the message") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("a", 1);
  pair.deliver_all();
  CHECK(pair.take_confirmed().empty());
  pair.finish_wal_writes();
  pair.end_batch();
  CHECK(pair.take_confirmed() == Sequences{1});
  pair.publish("b", 2);
  pair.finish_wal_writes();
  pair.end_batch();
  CHECK(pair.take_confirmed().empty());
  pair.deliver_all();
  CHECK(pair.take_confirmed() == Sequences{2});
}

TEST_CASE("an unreachable in-sync mirror delays confirms until the controller has removed it from the set") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.drop_messages();
  pair.publish("a", 1);
  pair.finish_wal_writes();
  pair.end_batch();
  CHECK(pair.take_confirmed().empty());
  pair.set_in_sync(false);
  CHECK(pair.take_confirmed() == Sequences{1});
}

TEST_CASE("a queue with members confirms when a majority has the message, whatever the in-sync set says") {
  MirroredQueue pair(false);
  pair.definition.type = broker::QueueType::quorum;
  pair.set_in_sync(false);
  pair.publish("a", 1);
  pair.finish_wal_writes();
  pair.end_batch();
  CHECK(pair.take_confirmed().empty());
  pair.deliver_all();
  CHECK(pair.take_confirmed() == Sequences{1});
}

TEST_CASE("a mirror takes the version of its owner when it has caught up, and with each later batch") {
  MirroredQueue pair(false);
  pair.publish("a", 1);
  pair.deliver_to_mirror();
  CHECK(pair.mirror->replica() == broker::ReplicaState{});
  pair.deliver_all();
  CHECK(pair.mirror->replica() == broker::ReplicaState{{Epoch(1), 1}, broker::Trust::verified});
  pair.publish("b", 2);
  pair.deliver_all();
  CHECK(pair.mirror->replica() == broker::ReplicaState{{Epoch(1), 2}, broker::Trust::verified});
}

TEST_CASE("a damaged mirror stays so until it has caught up again") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.mirror->mark_damaged(pair.mirror_wal);
  pair.publish("a", 1);
  pair.deliver_to_mirror();
  CHECK(pair.mirror->replica().trust == broker::Trust::damaged);
  pair.deliver_all();
  CHECK(pair.mirror->replica().trust == broker::Trust::verified);
  CHECK(pair.has_same_messages());
}

TEST_CASE("a queue with members takes back the message of a get if the majority stays unresponsive") {
  MirroredQueue pair;
  pair.definition.type = broker::QueueType::quorum;
  pair.set_in_sync(true);
  pair.publish("a", 0);
  pair.deliver_all();
  pair.run(broker::Get{});
  CHECK(pair.events.empty());
  pair.now.instant_ms += 60'000;
  pair.end_batch();
  REQUIRE(pair.events.size() == 1);
  CHECK_FALSE(std::get<broker::Delivery>(pair.events[0].event).consumer);
  CHECK(pair.unacked_count() == 0);
  REQUIRE(pair.last_proposal() != nullptr);
  CHECK_FALSE(pair.last_proposal()->in_sync);
}

TEST_CASE("a mirror that is not in sync delays no confirms, and is proposed as in sync when it has caught up") {
  MirroredQueue pair(false);
  pair.publish("a", 1);
  pair.finish_wal_writes();
  pair.end_batch();
  CHECK(pair.take_confirmed() == Sequences{1});
  CHECK(pair.last_proposal() == nullptr);
  pair.deliver_all();
  REQUIRE(pair.last_proposal() != nullptr);
  CHECK(pair.last_proposal()->node == kMirror);
  CHECK(pair.last_proposal()->in_sync);
  CHECK(pair.last_proposal()->mirrors_version == 1);
}

TEST_CASE("a mirror that was proposed as in sync blocks confirms before the controller has decided") {
  MirroredQueue pair(false);
  pair.deliver_all();
  REQUIRE(pair.last_proposal() != nullptr);
  pair.publish("a", 1);
  pair.drop_messages();
  pair.finish_wal_writes();
  pair.end_batch();
  CHECK(pair.take_confirmed().empty());
}

TEST_CASE("a proposal with an old mirrors version is repeated") {
  MirroredQueue pair(false);
  pair.deliver_all();
  pair.proposals.clear();
  pair.set_in_sync(false);
  REQUIRE(pair.last_proposal() != nullptr);
  CHECK(pair.last_proposal()->mirrors_version == 2);
}

TEST_CASE("replication restarts with a mirror that may have been replaced in a version that the owner missed") {
  MirroredQueue pair(false);
  pair.publish("a", 1);
  pair.finish_wal_writes();
  pair.deliver_all();
  REQUIRE(pair.last_proposal() != nullptr);
  pair.proposals.clear();
  // Its process is replaced, and the owner learns of it late: the mirror was removed and added again in one step.
  pair.mirror = std::make_unique<Mirror>(QueueRef{QueueId(7), Epoch(1)}, 4, true);
  ++pair.definition.mirrors_version;
  pair.set_in_sync(false);
  CHECK(pair.last_proposal() == nullptr);
  pair.deliver_all();
  CHECK(pair.has_same_messages());
  REQUIRE(pair.last_proposal() != nullptr);
  CHECK(pair.last_proposal()->mirrors_version == 3);
}

TEST_CASE(
    "a delivery waits for the mirror's memory, not for disks, and the next owner marks the message as redelivered") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("a", 1);
  pair.deliver_all();
  pair.get(false);
  CHECK(pair.unacked_count() == 0);
  pair.deliver_to_mirror();
  CHECK(pair.unacked_count() == 0);
  pair.deliver_to_owner();
  CHECK(pair.unacked_count() == 1);
  CHECK(pair.take_confirmed().empty());
  const broker::QueueContents copied = pair.mirror->take_contents();
  REQUIRE(copied.messages.size() == 1);
  CHECK(copied.messages.front().redelivered == 1);
}

TEST_CASE("events that follow from no new batch are sent at once, and events keep their order") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.run(broker::Inspect{broker::testing::kConsumerSession, broker::testing::kChannel});
  REQUIRE(pair.events.size() == 1);
  pair.events.clear();
  pair.publish("a", 1);
  pair.get(false);
  pair.run(broker::Inspect{broker::testing::kConsumerSession, broker::testing::kChannel});
  CHECK(pair.events.empty());
  pair.deliver_all();
  CHECK(pair.unacked_count() == 1);
  CHECK(pair.events.size() == 1);
}

TEST_CASE("clients do not wait forever when the controller cannot remove an unreachable mirror") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("a", 1);
  pair.deliver_all();
  pair.drop_messages();
  pair.get(false);
  const Instant began_ms = pair.now.instant_ms;
  pair.now.instant_ms = began_ms + 5000;
  CHECK(pair.replicator.deadline() == pair.now.instant_ms);
  pair.end_batch();
  REQUIRE(pair.last_proposal() != nullptr);
  CHECK_FALSE(pair.last_proposal()->in_sync);
  CHECK(pair.unacked_count() == 0);
  pair.now.instant_ms = began_ms + broker::timeouts::kDefaultWaitLimit_ms;
  pair.end_batch();
  CHECK(pair.unacked_count() == 1);
}

TEST_CASE("a message that leaves without the ack of an unresponsive mirror is flagged as redelivered") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("a", 1);
  pair.deliver_all();
  pair.stalled = pair.definition.mirrors;
  pair.drop_messages();
  pair.get(false);
  REQUIRE(pair.unacked_count() == 1);
  CHECK(pair.was_redelivered);
}

TEST_CASE("clients do not wait for a mirror on an unresponsive node, and publishes that it lacks are rejected") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("a", 1);
  pair.events.clear();
  pair.stalled = pair.definition.mirrors;
  pair.drop_messages();
  pair.end_batch();
  REQUIRE(pair.events.size() == 1);
  CHECK(std::holds_alternative<broker::PublishRejected>(pair.events.front().event));
  pair.get(false);
  CHECK(pair.unacked_count() == 1);
  CHECK(pair.to_mirror.empty());
  pair.stalled.clear();
  pair.end_batch();
  pair.deliver_all();
  CHECK(pair.has_same_messages());
}

TEST_CASE("publishes are rejected at the wait limit if a mirror neither acks them nor leaves the in-sync set") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("a", 1);
  pair.finish_wal_writes();
  pair.events.clear();
  pair.drop_messages();
  pair.now.instant_ms += broker::timeouts::kDefaultWaitLimit_ms - 5000;
  pair.end_batch();
  CHECK(pair.events.empty());
  pair.now.instant_ms += 5000;
  pair.end_batch();
  REQUIRE(pair.events.size() == 1);
  CHECK(std::holds_alternative<broker::PublishRejected>(pair.events.front().event));
}

TEST_CASE("no event is sent to sessions of a node that is down") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("a", 1);
  pair.get(false);
  pair.replicator.drop_events_to(broker::testing::kConsumerSession.node);
  pair.finish_wal_writes();
  pair.end_batch();
  pair.deliver_all();
  CHECK(pair.unacked_count() == 0);
  CHECK(pair.take_confirmed().empty());
  CHECK_FALSE(pair.replicator.has_pending());
}

TEST_CASE("pending deliveries are left to the next owner") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("a", 1);
  pair.get(false);
  std::vector<broker::AddressedEvent> messages;
  pair.replicator.reject_pending(messages);
  REQUIRE(messages.size() == 1);
  CHECK(std::holds_alternative<broker::PublishRejected>(messages.front().event));
}

TEST_CASE("pending confirms become nacks when ownership ends") {
  MirroredQueue pair;
  pair.publish("a", 1);
  std::vector<broker::AddressedEvent> messages;
  pair.replicator.reject_pending(messages);
  REQUIRE(messages.size() == 1);
  CHECK(std::get<broker::PublishRejected>(messages.front().event).first == 1);
  CHECK_FALSE(pair.replicator.has_pending());
}

TEST_CASE("deleting a queue releases its pending confirms") {
  MirroredQueue pair;
  pair.publish("a", 1);
  std::vector<broker::AddressedEvent> messages;
  pair.replicator.release_all(messages);
  REQUIRE(messages.size() == 1);
  CHECK(std::holds_alternative<broker::PublishConfirmed>(messages.front().event));
}

}  // namespace warren::mirror::testing
