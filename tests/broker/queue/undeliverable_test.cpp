#include "broker/queue/undeliverable.hpp"
#include "broker/session/stale_events.hpp"

#include <doctest/doctest.h>

#include <utility>

#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::broker::session {

namespace {

constexpr QueueRef kQueue{QueueId(7), Epoch(1)};
constexpr SessionRef kSession{SessionId(3), NodeId(1), 2};
constexpr ChannelRef kChannel{4, 1};

std::vector<AddressedCommand> undeliverable_event(QueueEvent event) {
  std::vector<AddressedCommand> messages;
  reply_undeliverable(event, kSession, messages);
  return messages;
}

std::vector<AddressedEvent> undeliverable_command(QueueCommand command) {
  std::vector<AddressedEvent> messages;
  reply_undeliverable(kQueue, command, messages);
  return messages;
}

// Returns the only event, which must be an Event.
template <class Event>
Event reply(QueueCommand command) {
  std::vector<AddressedEvent> messages = undeliverable_command(std::move(command));
  REQUIRE(messages.size() == 1);
  CHECK(messages.front().to == kSession);
  REQUIRE(std::holds_alternative<Event>(messages.front().event));
  return std::get<Event>(messages.front().event);
}

}  // namespace

TEST_CASE("a delivery to a closed channel returns to the queue as undelivered") {
  Delivery delivery;
  delivery.queue = kQueue;
  delivery.position = 12;
  delivery.channel = kChannel;
  const auto messages = undeliverable_event(delivery);
  REQUIRE(messages.size() == 1);
  CHECK(messages[0].to == kQueue);
  const auto& ack = std::get<Ack>(messages[0].command);
  CHECK(ack.session == kSession);
  CHECK(ack.channel == kChannel);
  CHECK(ack.first == 12);
  CHECK(ack.last == 12);
  CHECK(ack.outcome == AckOutcome::undelivered);
}

TEST_CASE("a message of basic.get returns to the queue only if it is unacked there") {
  GetReply reply;
  reply.message = broker::testing::message("key");
  reply.queue = kQueue;
  reply.channel = kChannel;
  CHECK(undeliverable_event(reply).size() == 1);
  reply.no_ack = true;
  CHECK(undeliverable_event(reply).empty());
  reply.no_ack = false;
  reply.message = {};
  CHECK(undeliverable_event(reply).empty());
}

TEST_CASE("a consumer of a closed channel is cancelled") {
  const auto messages = undeliverable_event(ConsumeOk{kQueue, kChannel, ConsumerId(5), ConsumerHandle(6)});
  REQUIRE(messages.size() == 1);
  const auto& cancel = std::get<Cancel>(messages[0].command);
  CHECK(cancel.consumer == ConsumerId(5));
  CHECK(cancel.handle == ConsumerHandle(6));
}

TEST_CASE("confirms and counts for a closed channel are dropped") {
  CHECK(undeliverable_event(PublishConfirmed{kChannel, 1, 2}).empty());
  CHECK(undeliverable_event(InspectReply{kQueue, kChannel, 1, 2}).empty());
}

TEST_CASE("a missing queue counts as deleted only for a route that was current in the same generation") {
  CHECK(RouteBasis().explain_absence(0) == Absence::unknown);
  CHECK(RouteBasis::current_in(0).explain_absence(0) == Absence::deleted_since);
  CHECK(RouteBasis::current_in(77).explain_absence(77) == Absence::deleted_since);
  CHECK(RouteBasis::current_in(77).explain_absence(88) == Absence::unknown);
  CHECK(RouteBasis::current_in(0).explain_absence(88) == Absence::unknown);
}

TEST_CASE("requests to a deleted queue are answered as gone") {
  CHECK(reply<GetReply>(Get{kSession, kChannel, false}).status == RequestStatus::undeliverable);
  CHECK(reply<InspectReply>(Inspect{kSession, kChannel, true}).status == RequestStatus::undeliverable);
  CHECK(reply<PurgeReply>(Purge{kSession, kChannel}).status == RequestStatus::undeliverable);
  CHECK(reply<DeleteReply>(Delete{kSession, kChannel, false, false}).status == DeleteReply::DeleteStatus::gone);
  const auto cancelled = reply<CancelOk>(Cancel{kSession, kChannel, ConsumerId(5), {}});
  CHECK(cancelled.consumer == ConsumerId(5));
  CHECK_FALSE(cancelled.has_deleted_queue);  // the session would delete the queue
  Consume consume;
  consume.session = kSession;
  consume.channel = kChannel;
  consume.consumer = ConsumerId(5);
  CHECK(reply<ConsumeRefused>(consume).status == RequestStatus::undeliverable);
}

TEST_CASE("commands that expect no reply get none") {
  CHECK(undeliverable_command(Ack{kSession, kChannel, 1, 1, AckOutcome::acked}).empty());
  CHECK(undeliverable_command(WindowUpdate{ConsumerHandle(1), 100}).empty());
  CHECK(undeliverable_command(Pause{ConsumerHandle(1), true}).empty());
}

TEST_CASE("the queue of an event shows that it belongs to an older epoch") {
  session::testing::SessionFixture around;
  const QueueRef queue = around.declare_queue("q");
  const QueueRef former{queue.id, Epoch(queue.epoch.value - 1)};
  const auto is_former = [&](QueueEvent event) { return session::is_stale(event, around.catalog); };
  CHECK(is_former(InspectReply{former, kChannel, 1, 1}));
  CHECK(is_former(ConsumerCancelled{former, kChannel, ConsumerId(1)}));
  CHECK_FALSE(is_former(InspectReply{queue, kChannel, 1, 1}));
  // Confirms have no epoch, and a deleted queue has no newer epoch.
  CHECK_FALSE(is_former(PublishConfirmed{kChannel, 1, 1}));
  CHECK_FALSE(is_former(ConsumerCancelled{{QueueId(99), Epoch(1)}, kChannel, ConsumerId(1)}));
}

TEST_CASE("a publish to a queue whose owner cannot be reached is rejected, if its publisher wants to know") {
  std::vector<AddressedEvent> events;
  QueueCommand confirmed = Enqueue{broker::testing::message("m"), kSession, kChannel, 5};
  reply_undeliverable(kQueue, confirmed, events);
  REQUIRE(events.size() == 1);
  CHECK(std::holds_alternative<PublishRejected>(events.front().event));
  QueueCommand unconfirmed = Enqueue{broker::testing::message("m"), kSession, kChannel, 0};
  reply_undeliverable(kQueue, unconfirmed, events);
  CHECK(events.size() == 1);
}

}  // namespace warren::broker::session
