#include "broker/queue/fifo/deduplicator.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "amqp/properties.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/queue/arguments.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::broker::deduplicator_test {

using namespace testing;

namespace {

QueueSettings deduplicating(DeduplicationSettings deduplication) {
  deduplication.header = "key";
  return {.durable = true, .deduplication = std::move(deduplication)};
}

MessageRef keyed(std::string_view name, amqp::Value key, const MessageTraits& traits = {.persistent = true}) {
  amqp::Properties properties{.has_headers = true, .headers = {{{"key", std::move(key)}}}};
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  return make_message("", name, encoded.view(), "", traits);
}

// Publishes one message for each letter, with that letter as its name and key.
void publish_letters(QueueFixture& fixture, std::string_view letters) {
  for (const char& letter : letters) fixture.publish(keyed({&letter, 1}, std::string_view(&letter, 1)));
}

QueueDefinition queue_with(amqp::Table arguments) {
  QueueDefinition queue;
  queue.name = "q";
  queue.arguments = std::move(arguments);
  return queue;
}

}  // namespace

TEST_CASE("a window begins with the first publish, and neither an ack nor a duplicate changes it") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  publish_letters(fixture, "aab");
  CHECK(fixture.get_all() == "a b");
  fixture.advance(99);
  publish_letters(fixture, "a");
  CHECK(fixture.get_all().empty());
  fixture.advance(1);
  publish_letters(fixture, "aa");
  CHECK(fixture.get_all() == "a");
  CHECK(fixture.queue.stats().deduplication->duplicates == 3);
  fixture.now.instant_ms = fixture.queue.next_deadline();
  fixture.end_batch();
  CHECK(fixture.queue.stats().deduplication->keys == 0);
}

TEST_CASE("a full window forgets its oldest key") {
  QueueFixture fixture(deduplicating({.keys_max = 2}));
  publish_letters(fixture, "abccab");
  CHECK(fixture.get_all() == "a b c a b");
}

TEST_CASE("the confirm of a duplicate waits for the WAL") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  publish_letters(fixture, "a");
  fixture.publish(keyed("a", "a"), 1);
  CHECK(fixture.take_events<PublishConfirmed>().empty());
  CHECK(fixture.events_when_durable.size() == 1);
}

TEST_CASE("a persistent publish is no duplicate of a transient one, but the reverse is") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  for (const bool persistent : {false, false, true, true, false})
    fixture.publish(keyed(persistent ? "persistent" : "transient", "a", {.persistent = persistent}));
  CHECK(fixture.get_all() == "transient persistent");
}

TEST_CASE("keys compare by value, and a message without a key is always enqueued") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  for (int round = 0; round < 2; ++round) {
    fixture.publish(keyed("number", round == 0 ? amqp::Value(std::int8_t{1}) : amqp::Value(std::int64_t{1})));
    fixture.publish(keyed("text", round == 0 ? amqp::Value("1") : amqp::Value(amqp::ByteArray{"1"})));
    fixture.publish(keyed("empty", ""));
    fixture.publish("none");
  }
  CHECK(fixture.get_all() == "number text empty none empty none");
}

TEST_CASE("a message that the broker moves is no duplicate") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  publish_letters(fixture, "a");
  fixture.publish(keyed("dead", "a", {.dead_lettered = true}));
  for (const PublishOrigin origin : {PublishOrigin::broker, PublishOrigin::migration})
    fixture.run(Enqueue{keyed("moved", "a"), kPublisherSession, kChannel, 0, false, origin});
  CHECK(fixture.get_all() == "a dead moved moved");
}

TEST_CASE("a message that queue federation moves back is no duplicate, but a repeated move is") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  publish_letters(fixture, "a");
  for (const std::int64_t visits : {1, 1, 2}) {
    const amqp::Array hops{amqp::Value(amqp::Table{{{"visit-count", visits}}})};
    ByteBuffer encoded;
    amqp::encode_properties({.has_headers = true, .headers = {{{"key", "a"}, {"x-received-from", hops}}}}, encoded);
    fixture.publish(make_message("", std::to_string(visits), encoded.view(), "", {}));
  }
  CHECK(fixture.get_all() == "a 1 2");
}

TEST_CASE("without a window, a transaction can ack a message and publish its key again") {
  QueueFixture fixture(deduplicating({}));
  publish_letters(fixture, "a");
  const Position position = fixture.get(false).position;
  for (int round = 0; round < 2; ++round)
    fixture.run(Enqueue{
        .message = keyed("again", "a"), .publisher = kPublisherSession, .channel = kChannel, .needs_wal = true});
  fixture.ack(position, position, AckOutcome::acked);
  CHECK(fixture.get_all() == "again");
}

TEST_CASE("without a window, a key ends when its message leaves the queue") {
  QueueSettings settings = deduplicating({});
  settings.message_ttl_ms = 50;
  settings.dead_letter = DeadLetterTarget{"x"};
  QueueFixture fixture(settings);
  publish_letters(fixture, "aa");
  const Position position = fixture.get(false).position;
  publish_letters(fixture, "a");
  REQUIRE(fixture.queue.stats().ready == 0);
  SUBCASE("by an ack") { fixture.ack(position, position, AckOutcome::acked); }
  SUBCASE("as a dead letter") { fixture.ack(position, position, AckOutcome::rejected); }
  SUBCASE("by a purge") {
    fixture.ack(position, position, AckOutcome::requeued);
    fixture.run(Purge{kConsumerSession, kChannel});
  }
  SUBCASE("by its TTL, before the timer has run") {
    fixture.ack(position, position, AckOutcome::requeued);
    fixture.now.instant_ms += 60;
  }
  publish_letters(fixture, "aa");
  CHECK(fixture.get_all() == "a");
}

TEST_CASE("a transient message that goes straight to a no-ack consumer leaves no key without a window") {
  QueueFixture fixture(deduplicating({}));
  fixture.consume(1, {.no_ack = true});
  for (int round = 0; round < 2; ++round) fixture.publish(keyed("a", "a", {}));
  CHECK(fixture.take_deliveries() == "a a");
}

TEST_CASE("keys outlast a change of the window, but not the end of deduplication") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  publish_letters(fixture, "a");
  fixture.apply_settings(deduplicating({.keys_max = 5}));
  publish_letters(fixture, "a");
  CHECK(fixture.get_all() == "a");
  fixture.apply_settings({.durable = true});
  fixture.apply_settings(deduplicating({.keys_max = 5}));
  publish_letters(fixture, "a");
  CHECK(fixture.get_all() == "a");
}

TEST_CASE("keys do not return when their source is changed and changed back") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  publish_letters(fixture, "a");
  fixture.apply_settings({.durable = true, .deduplication = DeduplicationSettings{.header = "other", .ttl_ms = 100}});
  fixture.apply_settings(deduplicating({.ttl_ms = 100}));
  publish_letters(fixture, "aa");
  CHECK(fixture.get_all() == "a a");
}

TEST_CASE("a node that continues alone forgets the keys of queued messages that its partner may lack") {
  QueueFixture fixture(deduplicating({.ttl_ms = 100}));
  publish_letters(fixture, "abc");
  (void)fixture.get();
  QueueContents contents = fixture.queue.take_contents();
  std::vector<PositionRange> kept{{1, 1}};
  SUBCASE("all of them") {}
  SUBCASE("except those that were replicated") { contents.replicated_end = 3, kept = {{1, 2}}; }
  SUBCASE("only once") { contents.replica.version.epoch = Epoch(2), kept = {{1, 3}}; }
  check_keys(contents, Epoch(1));
  CHECK(contents.storage->keys()->positions().ranges() == kept);
}

TEST_CASE("the smaller window applies, and otherwise an argument takes precedence over the policy") {
  const amqp::Table policy{{{"x-message-deduplication", true}, {"x-cache-ttl", 10}, {"x-deduplication-header", "h"}}};
  const auto settings =
      settings_of(queue_with({{{"x-cache-ttl", 20}, {"x-deduplication-property", "message-id"}}}), &policy)
          .deduplication;
  REQUIRE(settings.has_value());
  CHECK(settings->ttl_ms == 10);
  CHECK_FALSE(settings->header.has_value());
  CHECK_FALSE(settings_of(queue_with({{{"x-message-deduplication", false}}}), &policy).deduplication.has_value());
}

TEST_CASE("an invalid deduplication argument is refused with its range") {
  const auto error = check_new_queue(queue_with({{{"x-cache-size", 0}}}), "/");
  REQUIRE(error.has_value());
  CHECK(
      error->text.ends_with("invalid arg 'x-cache-size' for queue 'q' in vhost '/': the value must be an integer from "
                            "1 to 10000000, but is '0'"));
}

}  // namespace warren::broker::deduplicator_test
