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

}  // namespace

TEST_CASE("a queue keeps a dead message until the service has finished it") {
  QueueFixture f(dead_lettering_settings());
  f.publish(persistent_message("a"));
  f.publish(expiring_message("b", 10));
  const GetReply got = f.get(false);
  f.ack(got.position, got.position, AckOutcome::rejected);
  f.advance(10);
  f.end_batch();
  CHECK(f.queue.stats().ready == 0);
  CHECK(f.queue.stats().unconfirmed_dead == 2);
  // Clients can neither receive nor ack them.
  f.consume(1);
  CHECK(f.take_deliveries() == "");
  f.ack(1, 2, AckOutcome::requeued);
  CHECK(f.queue.messages().positions().count() == 2);
  CHECK(f.take_dead_letters() == "a:rejected b:expired");
  CHECK(f.queue.messages().positions().empty());
  CHECK(f.queue.stats().unacked == 0);
}

TEST_CASE("a queue sends unconfirmed dead letters again after recovery, marked as redelivered") {
  QueueFixture f(dead_lettering_settings());
  f.publish(persistent_message("a", 5));
  f.publish(persistent_message("b", 50));
  f.advance(5);
  f.end_batch();
  QueueContents contents = f.queue.take_contents();
  QueueFixture heir(dead_lettering_settings());
  heir.now = f.now;
  heir.queue.messages().load(std::move(contents));
  heir.end_batch();
  CHECK(heir.take_dead_letters() == "a*:expired");
  heir.advance(50);
  heir.end_batch();
  CHECK(heir.take_dead_letters() == "b:expired");
}

TEST_CASE("a message that may have arrived twice passes its redelivered flag on to its dead letter") {
  QueueFixture f(dead_lettering_settings());
  f.publish(persistent_message("a", 5));
  f.run(Enqueue{.message = persistent_message("a", 5), .publisher = {}, .channel = {}, .redelivered = true});
  f.publish(persistent_message("b", 5));
  f.advance(5);
  f.end_batch();
  CHECK(f.take_dead_letters() == "a:expired a*:expired b:expired");
}

TEST_CASE("a length limit holds while no dead letter is confirmed, and loses none") {
  QueueSettings settings = dead_lettering_settings();
  settings.max_length = 1;
  QueueFixture f(settings);
  constexpr std::size_t kMessages = 20'000;
  for (std::size_t i = 0; i < kMessages; ++i) f.publish(persistent_message("a"));
  CHECK(f.queue.stats().ready == 1);
  CHECK(f.queue.messages().positions().count() == kMessages);
}

TEST_CASE("with too many records of dead messages, a full queue rejects publishes, and expired messages stay ready") {
  QueueSettings settings = dead_lettering_settings();
  settings.max_length = 1;
  QueueFixture f(settings);
  f.publish(persistent_message("a", 0));
  f.queue.dead_messages()->status.is_full = true;
  f.publish(persistent_message("b", 0));
  f.publish(persistent_message("c"), 1);
  CHECK(f.take_events<PublishRejected>().size() == 1);
  CHECK(f.queue.stats().ready == 1);
  CHECK(f.take_dead_letters() == "a:expired");
  f.end_batch();
  CHECK(f.take_dead_letters() == "b:expired");
}

TEST_CASE("a full queue with overflow reject-publish-dlx accepts a dead letter of another queue and dead-letters it") {
  QueueFixture f(rejecting_settings(0));
  f.run(Enqueue{persistent_message("a"), kPublisherSession, kChannel, 1});
  CHECK(f.take_events<PublishRejected>().size() == 1);
  CHECK(f.take_dead_letters() == "a:maxlen");
  f.run(Enqueue{persistent_message("b"), kDeadLetterPublisher, kChannel, 1});
  CHECK(f.events_when_durable.size() == 1);
  CHECK(f.take_dead_letters() == "b:maxlen");
}

TEST_CASE("a queue with dead messages is not deleted as unused or empty") {
  QueueSettings settings = dead_lettering_settings();
  SUBCASE("auto-delete") { settings.auto_delete = true; }
  SUBCASE("expiry") { settings.expires_ms = 5000; }
  QueueFixture f(settings);
  f.publish(persistent_message("a"));
  const ConsumerHandle handle = f.consume(1);
  f.step(Ack{kConsumerSession, kChannel, 1, 1, AckOutcome::rejected});
  f.cancel(1, handle);
  f.advance(60'000);
  f.run(Delete{kConsumerSession, kChannel, false, true});
  CHECK(f.take_events<DeleteReply>().at(0).status == DeleteReply::DeleteStatus::not_empty);
  CHECK(f.deletions.empty());
  CHECK(f.take_dead_letters() == "a:rejected");
  CHECK(f.deletions.size() == 1);
}

TEST_CASE("chunks of ready messages do not span a dead message between them") {
  QueueSettings settings = rejecting_settings(2);
  QueueFixture f(settings);
  f.publish(persistent_message("a"));
  f.publish(persistent_message("b"));
  f.run(Enqueue{persistent_message("c"), kDeadLetterPublisher, kChannel, 1});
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

TEST_CASE("a dead message does not return as ready from a chunk that it shares with ready ones") {
  QueueSettings settings = rejecting_settings(2);
  QueueFixture f(settings);
  for (const char* key : {"a", "b"}) f.publish(persistent_message(key));
  f.run(Enqueue{persistent_message("c"), kDeadLetterPublisher, kChannel, 1});
  settings.max_length = 4;
  f.apply_settings(settings);
  f.publish(persistent_message("d"));
  std::vector<ChunkWrite> writes;
  f.queue.messages().flush_to_chunks(1, 4, 1 << 20, 1 << 20, f.now, writes);
  f.queue.messages().on_chunk_written(0, 1);
  f.queue.messages().page_out(1 << 20, 1 << 20, f.now, writes);
  REQUIRE(writes.size() == 1);
  f.consume(1);
  for (int round = 0; round < 3; ++round) {
    std::vector<ChunkRequest> loads;
    f.queue.take_chunk_requests(1 << 20, loads, false);
    for (const ChunkRequest& load : loads) f.queue.on_chunk_loaded(0, load.first, writes[0].messages, f.now, f.effects);
    f.end_batch();
  }
  CHECK(f.take_deliveries() == "a b* d");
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

TEST_CASE("dead messages can be paged out, and are loaded when the service asks for them") {
  QueueFixture f(dead_lettering_settings());
  for (const char* key : {"a", "b", "c"}) f.publish(persistent_message(key, 0));
  std::vector<ChunkWrite> writes;
  CHECK(f.queue.messages().page_out(1 << 20, 1 << 20, f.now, writes) == 0);  // the service needs them next
  CHECK(f.queue.messages().evict(1 << 20, 1 << 20, f.now, writes) > 0);
  REQUIRE(writes.size() == 1);
  f.queue.messages().on_chunk_written(0, writes[0].key.first);
  CHECK(f.queue.messages().memory().ready_bytes == 0);
  std::vector<ChunkRequest> loads;
  f.queue.take_chunk_requests(1, loads, true);
  CHECK(loads.empty());
  CHECK(f.take_dead_letters() == "");
  f.queue.take_chunk_requests(1, loads, true);
  REQUIRE(loads.size() == 1);
  CHECK(f.queue.on_chunk_loaded(loads[0].priority, loads[0].first, writes[0].messages, f.now, f.effects) == 0);
  CHECK(f.take_dead_letters() == "a:expired b:expired c:expired");
  CHECK(f.queue.messages().positions().empty());
}

}  // namespace warren::queue_dead_letters_test
