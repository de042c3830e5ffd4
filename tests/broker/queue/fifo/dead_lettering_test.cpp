// Dead messages that a queue keeps until their dead letters are confirmed.
#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::queue_dead_letters_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr SessionRef kDeadLetterPublisher{kDeadLetterSession, {}, 0};

MessageRef persistent_message(std::string_view key, std::int64_t expiration_ms = MessageTraits::kNoExpiration) {
  return message(key, 0, {.expiration_ms = expiration_ms, .persistent = true});
}

QueueSettings dead_lettering_settings() { return {.dead_letter = DeadLetterTarget{"dlx", {}}, .durable = true}; }

// Returns settings of a queue that rejects publishes beyond this length and dead-letters them.
QueueSettings rejecting_settings(std::uint32_t max_length) {
  QueueSettings settings = dead_lettering_settings();
  settings.max_length = max_length;
  settings.overflow = Overflow::reject_publish_dlx;
  return settings;
}

// Returns the dead letters sent since the last call: "a:rejected b:expired*", with a star after repeated ones.
std::string sent(QueueFixture& f) {
  static constexpr std::string_view kNames[] = {"rejected", "expired", "maxlen"};
  std::string text;
  for (const AddressedEvent& addressed : std::exchange(f.events, {})) {
    const auto* delivery = std::get_if<Delivery>(&addressed.event);
    if (delivery == nullptr || addressed.to != kDeadLetterPublisher) continue;
    text += (text.empty() ? "" : " ") + std::string(delivery->message->routing_key()) + ':' +
            std::string(kNames[delivery->channel.number]) + (delivery->redelivered ? "*" : "");
  }
  return text;
}

void confirm(QueueFixture& f, Position first, Position last) {
  f.run(Ack{kDeadLetterPublisher, {}, first, last, AckOutcome::acked});
}

}  // namespace

TEST_CASE("a durable queue keeps a dead persistent message until its dead letter is confirmed") {
  QueueFixture f(dead_lettering_settings());
  f.publish(persistent_message("a"));
  f.publish(persistent_message("b", 10));
  const GetReply got = f.get(false);
  f.ack(got.position, got.position, AckOutcome::rejected);
  CHECK(sent(f) == "a:rejected");
  f.advance(10);
  f.end_batch();
  CHECK(sent(f) == "b:expired");
  CHECK(f.take_dead_letters() == "");
  CHECK(f.queue.stats().ready == 0);
  CHECK(f.queue.stats().unacked == 2);
  CHECK(f.queue.messages().positions().count() == 2);
  // Clients can neither receive nor ack them.
  f.consume(1);
  CHECK(f.take_deliveries() == "");
  f.ack(1, 2, AckOutcome::requeued);
  CHECK(f.queue.messages().positions().count() == 2);
  confirm(f, 1, 2);
  CHECK(f.queue.messages().positions().empty());
  CHECK(f.queue.stats().unacked == 0);
}

TEST_CASE("transient messages, and all messages with the strategy at-most-once, are published once") {
  QueueFixture f(dead_lettering_settings());
  f.publish(expiring_message("a", 0));
  CHECK(f.take_dead_letters() == "a:expired");
  QueueSettings once = dead_lettering_settings();
  once.dead_letters_at_most_once = true;
  f.apply_settings(once);
  f.publish(persistent_message("b", 0));
  CHECK(f.take_dead_letters() == "b:expired");
  CHECK(f.queue.messages().positions().empty());
}

TEST_CASE("a queue sends unconfirmed dead letters again after recovery, marked as redelivered") {
  QueueFixture f(dead_lettering_settings());
  f.publish(persistent_message("a", 5));
  f.publish(persistent_message("b", 50));
  f.advance(5);
  f.end_batch();
  CHECK(sent(f) == "a:expired");
  QueueContents contents = f.queue.take_contents();
  QueueFixture heir(dead_lettering_settings());
  heir.now = f.now;
  heir.queue.messages().load(std::move(contents));
  heir.end_batch();
  CHECK(sent(heir) == "a:expired*");
  heir.advance(50);
  heir.end_batch();
  CHECK(sent(heir) == "b:expired");
}

TEST_CASE("a message that may have arrived twice passes its redelivered flag on to its dead letter") {
  QueueFixture f(dead_lettering_settings());
  f.publish(persistent_message("a", 5));
  f.run(Enqueue{.message = persistent_message("a", 5), .publisher = {}, .channel = {}, .redelivered = true});
  f.publish(persistent_message("b", 5));
  f.advance(5);
  f.end_batch();
  CHECK(sent(f) == "a:expired a:expired* b:expired");
}

TEST_CASE("a queue sends no dead letters while its shard has too many, and sends them later") {
  QueueFixture f(dead_lettering_settings());
  f.effects.dead_letters_full = true;
  f.publish(persistent_message("a", 0));
  CHECK(sent(f) == "");
  CHECK(f.effects.has_blocked_dead_letters);
  f.effects.dead_letters_full = false;
  f.end_batch();
  CHECK(sent(f) == "a:expired");
  CHECK_FALSE(f.effects.has_blocked_dead_letters);
}

TEST_CASE("held dead letters leave in order when their line has room, and need no confirm") {
  QueueFixture f(dead_lettering_settings());
  f.effects.dead_letters_held = true;
  f.publish(message("a", 0, {.expiration_ms = 0}));
  CHECK(f.dead_letters.empty());
  CHECK_FALSE(f.effects.has_blocked_dead_letters);
  f.effects.dead_letters_held = false;
  f.publish(message("b", 0, {.expiration_ms = 0}));
  REQUIRE(f.dead_letters.size() == 2);
  CHECK(f.dead_letters.front().message->routing_key() == "a");
  CHECK(sent(f) == "");
  CHECK(f.queue.stats().unacked == 0);
}

TEST_CASE("a queue releases many held dead letters in several turns") {
  QueueFixture f(dead_lettering_settings());
  constexpr std::size_t kMessages = 1500;
  f.effects.dead_letters_held = true;
  for (std::size_t i = 0; i < kMessages; ++i) f.publish(message("a", 0, {.expiration_ms = 0}));
  f.effects.dead_letters_held = false;
  f.end_batch();
  CHECK(f.dead_letters.size() < kMessages);
  CHECK(f.effects.has_blocked_dead_letters);
  f.end_batch();
  CHECK(f.dead_letters.size() == kMessages);
  CHECK_FALSE(f.effects.has_blocked_dead_letters);
}

TEST_CASE("a length limit holds while no dead letter is confirmed: beyond a number, they are published once") {
  QueueSettings settings = dead_lettering_settings();
  settings.max_length = 1;
  QueueFixture f(settings);
  constexpr std::size_t kMessages = 20'000;
  for (std::size_t i = 0; i < kMessages; ++i) f.publish(persistent_message("a"));
  CHECK(f.queue.stats().ready == 1);
  CHECK(f.queue.messages().positions().count() + f.dead_letters.size() == kMessages);
  CHECK(f.dead_letters.size() > 5000);
}

TEST_CASE("a full queue with overflow reject-publish-dlx accepts a dead letter of another queue and dead-letters it") {
  QueueFixture f(rejecting_settings(0));
  f.run(Enqueue{persistent_message("a"), kPublisherSession, kChannel, 1});
  CHECK(f.take_events<PublishRejected>().size() == 1);
  CHECK(f.take_dead_letters() == "a:maxlen");
  f.run(Enqueue{persistent_message("b"), kDeadLetterPublisher, kChannel, 1});
  CHECK(f.events_when_durable.size() == 1);
  CHECK(sent(f) == "b:maxlen");
  CHECK(f.take_dead_letters() == "");
}

TEST_CASE("dead letters that wait when their queue is deleted are published once") {
  QueueSettings settings = dead_lettering_settings();
  settings.auto_delete = true;
  QueueFixture f(settings);
  f.publish(persistent_message("a"));
  const ConsumerHandle handle = f.consume(1);
  f.step(Ack{kConsumerSession, kChannel, 1, 1, AckOutcome::rejected});
  f.step(Cancel{kConsumerSession, kChannel, ConsumerId(1), handle});
  CHECK(f.deletions.empty());  // it does not delete itself yet, but a client may
  f.queue.on_deleted(f.effects);
  CHECK(f.take_dead_letters() == "a:rejected");
}

TEST_CASE("chunks of ready messages do not span a dead message between them") {
  QueueSettings settings = rejecting_settings(2);
  QueueFixture f(settings);
  f.publish(persistent_message("a"));
  f.publish(persistent_message("b"));
  f.run(Enqueue{persistent_message("c"), kDeadLetterPublisher, kChannel, 1});
  CHECK(sent(f) == "c:maxlen");
  settings.max_length = 4;
  f.apply_settings(settings);
  f.publish(persistent_message("d"));
  std::vector<ChunkWrite> writes;
  CHECK(f.queue.messages().page_out(1 << 20, 1 << 20, f.now, writes) > 0);
  CHECK(writes.size() == 2);
  CHECK(f.queue.messages().flush_to_chunks(1, 4, 1 << 20, 1 << 20, f.now, writes));
  CHECK(writes.back().messages.size() == 1);
  CHECK(writes.back().key.first == 3);
}

TEST_CASE("a chunk of unacked and dead messages does not span ready ones") {
  QueueFixture f(rejecting_settings(2));
  f.publish(persistent_message("a"));
  f.get(false);
  f.publish(persistent_message("b"));
  f.publish(persistent_message("c"));
  f.run(Enqueue{persistent_message("d"), kDeadLetterPublisher, kChannel, 1});
  std::vector<ChunkWrite> writes;
  CHECK(f.queue.messages().page_out_unacked(1 << 20, 1 << 20, f.now, writes) > 0);
  REQUIRE(writes.size() == 1);
  CHECK(writes[0].messages.size() == 1);
  // After these are delivered too, one chunk holds all messages.
  f.get(false);
  f.get(false);
  f.publish(persistent_message("e"));
  f.get(false);
  CHECK(f.queue.messages().page_out_unacked(1 << 20, 1 << 20, f.now, writes) > 0);
  REQUIRE(writes.size() == 2);
  CHECK(writes[1].messages.size() == 4);
}

TEST_CASE("waiting dead messages can be paged out, and are loaded when it is their turn") {
  QueueFixture f(dead_lettering_settings());
  f.effects.dead_letters_full = true;
  for (const char* key : {"a", "b", "c"}) f.publish(persistent_message(key, 0));
  CHECK(f.queue.messages().memory().ready_bytes > 0);
  std::vector<ChunkWrite> writes;
  CHECK(f.queue.messages().page_out(1 << 20, 1 << 20, f.now, writes) > 0);
  REQUIRE(writes.size() == 1);
  f.queue.messages().on_chunk_written(0, writes[0].key.first);
  CHECK(f.queue.messages().memory().ready_bytes == 0);
  f.effects.dead_letters_full = false;
  f.end_batch();
  CHECK(sent(f) == "");
  std::vector<ChunkRequest> loads;
  f.queue.take_chunk_requests(1, loads, true);
  REQUIRE(loads.size() == 1);
  CHECK(f.queue.on_chunk_loaded(loads[0].level, loads[0].first, writes[0].messages, f.now, f.effects) == 0);
  f.end_batch();
  CHECK(sent(f) == "a:expired b:expired c:expired");
  confirm(f, 1, 3);
  CHECK(f.queue.messages().positions().empty());
}

TEST_CASE("an unused queue expires only when its dead messages have been sent") {
  QueueSettings settings = dead_lettering_settings();
  settings.expires_ms = 5000;
  QueueFixture f(settings);
  f.effects.dead_letters_full = true;
  f.publish(persistent_message("a", 10));
  for (const bool is_full : {true, false}) {
    f.effects.dead_letters_full = is_full;
    f.advance(60'000);
    f.end_batch();
    CHECK(f.deletions.empty() == is_full);
  }
  CHECK(sent(f) == "a:expired");
}

TEST_CASE("a backlog that a new limit drops stays in its queue until its dead letters are confirmed") {
  QueueSettings settings = dead_lettering_settings();
  QueueFixture f(settings);
  for (int i = 0; i < 12'000; ++i) f.step(Enqueue{persistent_message("old"), kPublisherSession, kChannel, 0});
  f.end_batch();
  settings.max_length = 0;
  f.apply_settings(settings);
  CHECK(f.dead_letters.empty());
  f.publish(persistent_message("new"));
  CHECK(f.take_dead_letters() == "new:maxlen");
}

}  // namespace warren::queue_dead_letters_test
