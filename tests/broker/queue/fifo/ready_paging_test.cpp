// Examples for WAL records and paging. Random cases are in queue_model_test.
#include <doctest/doctest.h>

#include <set>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::queue_paging_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

MessageRef persistent_message(std::string_view key, std::uint8_t priority = 0, std::int64_t expiration_ms = -1) {
  return message(key, 100, {.expiration_ms = expiration_ms, .priority = priority, .persistent = true});
}

QueueSettings durable_settings(std::optional<std::uint8_t> max_priority = std::nullopt) {
  QueueSettings settings;
  settings.durable = true;
  settings.max_priority = max_priority;
  return settings;
}

// Returns the WAL records since the last call: "enqueue 1 settled 1-2 delivered 2".
std::string take_wal_records(QueueFixture& fixture) {
  std::string text;
  const ByteBuffer chunk = fixture.wal.take();
  fixture.wal.begin({});
  WalRecordReader walk(chunk.view());
  while (const WalRecord* record = walk.next()) {
    CHECK(record->queue == fixture.queue.messages().ref().id);
    if (!text.empty()) text += ' ';
    const std::string first = std::to_string(record->first);
    if (record->tag == RecordTag::enqueue) text += "enqueue " + first;
    if (record->tag == RecordTag::removed) text += "settled " + first + "-" + std::to_string(record->last);
    if (record->tag == RecordTag::delivered) text += "delivered " + first;
  }
  CHECK(walk.ok());
  return text;
}

std::size_t confirm_count(const std::vector<AddressedEvent>& events) {
  std::size_t count = 0;
  for (const AddressedEvent& one : events) count += std::holds_alternative<PublishConfirmed>(one.event);
  return count;
}

// Stores the chunks that page_out() writes, and loads them from there.
struct ChunkStore {
  explicit ChunkStore(QueueFixture& with) : fixture(with) {}

  void page_out(std::size_t bytes = 1 << 20, std::size_t chunk_bytes = 1 << 20) {
    const std::size_t first = writes.size();
    fixture.queue.messages().page_out(bytes, chunk_bytes, fixture.now, writes);
    for (std::size_t i = first; i < writes.size(); ++i)
      fixture.queue.messages().on_chunk_written(writes[i].key.priority, writes[i].key.first);
  }
  // The first call writes the messages, and the second one drops them.
  void evict() {
    QueueMessages& messages = fixture.queue.messages();
    messages.evict(1 << 20, 1, fixture.now, writes);
    for (const ChunkWrite& write : writes) messages.on_chunk_written(write.key.priority, write.key.first);
    messages.evict(1 << 20, 1, fixture.now, writes);
  }
  std::vector<ChunkRequest> take_requests(std::size_t bytes = 1) {
    std::vector<ChunkRequest> loads;
    fixture.queue.take_chunk_requests(bytes, loads, true);
    return loads;
  }
  std::uint32_t load_chunk(const ChunkRequest& load) {
    for (const ChunkWrite& write : writes)
      if (write.key.priority == load.priority && write.key.first == load.first)
        return fixture.queue.on_chunk_loaded(load.priority, load.first, write.messages, fixture.now, fixture.effects);
    return fixture.queue.on_chunk_loaded(load.priority, load.first, {}, fixture.now, fixture.effects);
  }
  void load_all() {
    for (std::vector<ChunkRequest> loads = take_requests(); !loads.empty(); loads = take_requests())
      for (const ChunkRequest& load : loads) load_chunk(load);
  }

  QueueFixture& fixture;
  std::vector<ChunkWrite> writes;
};

}  // namespace

TEST_CASE("only persistent messages of durable queues are in the WAL, and their confirms wait for it") {
  QueueFixture lasting(durable_settings()), passing;
  for (QueueFixture* fixture : {&lasting, &passing}) {
    fixture->publish(persistent_message("p"), 1);
    fixture->publish(message("t"), 2);
  }
  CHECK(take_wal_records(lasting) == "enqueue 1");
  CHECK(confirm_count(lasting.events) == 1);
  CHECK(confirm_count(lasting.events_when_durable) == 1);
  CHECK(take_wal_records(passing) == "");
  CHECK(confirm_count(passing.events) == 2);
  CHECK(passing.events_when_durable.empty());
}

TEST_CASE("the WAL records deliveries that precede a transient message which was published as redelivered") {
  QueueFixture fixture(durable_settings());
  WalRecordWriter replication;
  fixture.effects.replication = &replication;
  fixture.queue.set_mirrored(true);
  fixture.publish(persistent_message("p"));
  fixture.run(Enqueue{message("t"), kPublisherSession, kChannel, 0, true});
  fixture.get(false);
  CHECK(take_wal_records(fixture) == "enqueue 1 delivered 2");
}

TEST_CASE("a message that goes straight to a no-ack consumer does not touch the disk") {
  QueueFixture fixture(durable_settings());
  fixture.consume(1, {.no_ack = true});
  fixture.publish(persistent_message("a"), 1);
  CHECK(take_wal_records(fixture) == "");
  CHECK(confirm_count(fixture.events) == 1);
  CHECK(fixture.events_when_durable.empty());
  CHECK(fixture.take_deliveries() == "a");
  CHECK(fixture.queue.stats().footprint_bytes < sizeof(Queue) + 1000);
}

TEST_CASE("deliveries and acks follow their enqueues into the WAL") {
  QueueFixture fixture(durable_settings());
  fixture.consume(1);
  for (const std::string_view key : {"a", "b", "c"})
    fixture.step(Enqueue{persistent_message(key), kPublisherSession, kChannel, 0});
  fixture.end_batch();
  CHECK(take_wal_records(fixture) == "enqueue 1 enqueue 2 enqueue 3 delivered 3");
  fixture.ack(1, 2, AckOutcome::acked);
  CHECK(take_wal_records(fixture) == "settled 1-2");
  fixture.ack(3, 3, AckOutcome::requeued);
  CHECK(take_wal_records(fixture) == "");
  fixture.ack(3, 3, AckOutcome::rejected);
  CHECK(take_wal_records(fixture) == "settled 3-3");
}

TEST_CASE("purged and expired messages are removed in the WAL too, also if they are paged out") {
  QueueFixture fixture(durable_settings());
  for (int i = 0; i < 6; ++i) fixture.publish(persistent_message("a"));
  fixture.publish(persistent_message("short", 0, 10));
  ChunkStore cold(fixture);
  fixture.queue.messages().page_out(150, 150, fixture.now, cold.writes);
  cold.page_out(300, 150);
  take_wal_records(fixture);
  REQUIRE(cold.writes.size() > 1);
  fixture.run(Purge{kConsumerSession, kChannel});
  std::set<Position> settled;
  const ByteBuffer chunk = fixture.wal.take();
  WalRecordReader walk(chunk.view());
  while (const WalRecord* record = walk.next())
    for (Position position = record->first; position <= record->last; ++position)
      CHECK(settled.insert(position).second);
  CHECK(settled == std::set<Position>{1, 2, 3, 4, 5, 6, 7});
  CHECK(fixture.queue.stats().ready == 0);
  CHECK(fixture.erased_chunks.size() == cold.writes.size());
  CHECK(fixture.queue.messages().chunks()->empty());
  CHECK(fixture.queue.messages().memory().ready_bytes == 0);
}

TEST_CASE("paged-out messages return in order for a consumer, and the queue requests no chunk twice") {
  QueueFixture fixture;
  for (const std::string_view key : {"a", "b", "c", "d", "e", "f"}) fixture.publish(message(key, 100));
  ChunkStore cold(fixture);
  cold.page_out(1 << 20, 300);
  CHECK(fixture.queue.stats().ready == 6);
  CHECK(cold.take_requests().empty());
  fixture.consume(1, {.no_ack = true});
  CHECK(fixture.take_deliveries() == "a");
  const std::vector<ChunkRequest> loads = cold.take_requests(1 << 20);
  REQUIRE(loads.size() == cold.writes.size());
  CHECK(cold.take_requests(1 << 20).empty());
  for (auto load = loads.rbegin(); load != loads.rend(); ++load) CHECK(cold.load_chunk(*load) == 0);
  CHECK(fixture.take_deliveries() == "b c d e f");
  fixture.end_batch();
  CHECK(fixture.erased_chunks.size() == cold.writes.size());
}

TEST_CASE("a get waits for its chunk, and later gets wait for their turn") {
  QueueFixture fixture;
  for (const std::string_view key : {"a", "b", "c"}) fixture.publish(message(key, 100));
  ChunkStore cold(fixture);
  cold.page_out();
  CHECK(fixture.get().message->routing_key() == "a");
  fixture.run(Get{kConsumerSession, kChannel, true});
  fixture.run(Get{kConsumerSession, kChannel, true});
  fixture.run(Get{kConsumerSession, kChannel, true});
  CHECK(fixture.take_events<GetReply>().empty());
  cold.load_all();
  const std::vector<GetReply> answers = fixture.take_events<GetReply>();
  REQUIRE(answers.size() == 3);
  CHECK(answers[0].message->routing_key() == "b");
  CHECK(answers[0].remaining == 1);
  CHECK(answers[1].message->routing_key() == "c");
  CHECK_FALSE(answers[2].message);
}

TEST_CASE("a waiting get gets its reply when the queue becomes empty") {
  QueueFixture fixture;
  for (const std::string_view key : {"a", "b"}) fixture.publish(message(key, 100));
  ChunkStore cold(fixture);
  cold.page_out();
  fixture.get();
  fixture.step(Get{kConsumerSession, kChannel, true});
  fixture.step(Purge{kConsumerSession, kChannel});
  fixture.end_batch();
  const std::vector<GetReply> answers = fixture.take_events<GetReply>();
  REQUIRE(answers.size() == 1);
  CHECK_FALSE(answers[0].message);
  CHECK(cold.take_requests().empty());
}

TEST_CASE("the messages of a corrupt chunk are counted as lost, and the queue continues") {
  QueueFixture fixture;
  for (const std::string_view key : {"a", "b", "c", "d"}) fixture.publish(message(key, 100));
  ChunkStore cold(fixture);
  cold.page_out(1, 200);
  REQUIRE(cold.writes.size() == 1);
  const std::size_t lost = cold.writes[0].messages.size();
  cold.writes[0].messages.clear();
  fixture.consume(1, {.no_ack = true});
  std::uint32_t counted = 0;
  for (const ChunkRequest& load : cold.take_requests()) counted += cold.load_chunk(load);
  CHECK(counted == lost);
  CHECK(fixture.take_deliveries() == (lost == 1 ? "a b c" : "a b"));
  CHECK(fixture.queue.stats().ready == 0);
  CHECK(fixture.queue.stats().ready_body_bytes == 0);
}

TEST_CASE("a paged-out head that may expire is loaded for its deadline, and expires then") {
  QueueSettings settings;
  settings.dead_letter = DeadLetterTarget{"dlx", {}};
  QueueFixture fixture(settings);
  fixture.publish(expiring_message("a", 10));
  fixture.publish(expiring_message("b", 20));
  fixture.publish(expiring_message("c", 1000));
  ChunkStore cold(fixture);
  cold.page_out();
  fixture.now.wall_fraction_ms += 10;
  fixture.advance(10);
  CHECK(fixture.take_dead_letters() == "a:expired");
  CHECK(fixture.queue.next_deadline() == kNever);
  cold.load_all();
  CHECK(fixture.queue.next_deadline() == fixture.now.instant_ms + 10);
  fixture.advance(10);
  CHECK(fixture.take_dead_letters() == "b:expired");
  CHECK(fixture.queue.stats().ready == 1);
}

TEST_CASE("a length limit drops paged-out heads after they are loaded") {
  QueueSettings settings;
  settings.max_length = 3;
  QueueFixture fixture(settings);
  fixture.publish_all({"a", "b", "c"});
  ChunkStore cold(fixture);
  cold.page_out();
  fixture.publish_all({"d", "e"});
  cold.load_all();
  CHECK(fixture.queue.stats().ready == 3);
  cold.load_all();
  CHECK(fixture.get_all() == "c d e");
}

TEST_CASE("messages stay in memory until their chunk is written") {
  QueueFixture fixture;
  for (const std::string_view key : {"a", "b", "c"}) fixture.publish(message(key, 100));
  const std::size_t all = fixture.queue.messages().memory().ready_bytes;
  std::vector<ChunkWrite> writes;
  fixture.queue.messages().page_out(1 << 20, 1 << 20, fixture.now, writes);
  REQUIRE(writes.size() == 1);
  CHECK(fixture.queue.messages().memory().ready_bytes == all);
  fixture.queue.messages().on_chunk_written(0, writes[0].key.first);
  CHECK(fixture.queue.messages().memory().ready_bytes == all / 3);
  // Nothing is left to page out.
  CHECK(fixture.queue.messages().page_out(1 << 20, 1 << 20, fixture.now, writes) == 0);
  CHECK(writes.size() == 1);
}

TEST_CASE("each priority is paged out to its own chunks, and the highest is loaded first") {
  QueueSettings settings;
  settings.max_priority = 2;
  QueueFixture fixture(settings);
  for (int i = 0; i < 3; ++i)
    for (std::uint8_t priority = 0; priority < 3; ++priority)
      fixture.publish(
          message(std::string(1, static_cast<char>('a' + priority)) + std::to_string(i), 100, {.priority = priority}));
  ChunkStore cold(fixture);
  cold.page_out();
  CHECK(cold.writes.size() == 3);
  fixture.consume(1, {.no_ack = true});
  CHECK(fixture.take_deliveries() == "c0");
  const std::vector<ChunkRequest> loads = cold.take_requests();
  REQUIRE(loads.size() == 1);
  CHECK(loads[0].priority == 2);
  cold.load_chunk(loads[0]);
  cold.load_all();
  CHECK(fixture.take_deliveries() == "c1 c2 b0 b1 b2 a0 a1 a2");
}

TEST_CASE("a message of a higher priority is delivered at once while the head is paged out") {
  QueueFixture fixture(durable_settings(1));
  ChunkStore cold(fixture);
  for (const char* key : {"a", "b", "c"}) fixture.publish(persistent_message(key));
  cold.page_out();
  CHECK(fixture.get().message->routing_key() == "a");
  fixture.consume(1);
  CHECK(fixture.take_deliveries() == "");
  fixture.publish(persistent_message("high", 1));
  CHECK(fixture.take_deliveries() == "high");
  cold.load_all();
  CHECK(fixture.take_deliveries() == "b c");
}

TEST_CASE("the first messages of all priorities together keep at most a chunk in memory") {
  constexpr std::size_t kChunkBytes = 64 << 10;
  QueueFixture fixture(durable_settings(9));
  ChunkStore cold(fixture);
  for (std::uint8_t priority = 0; priority <= 9; ++priority)
    fixture.publish(message("head", 60'000, {.priority = priority, .persistent = true}));
  // The first call writes them, and the second one drops them.
  for (int call = 0; call < 2; ++call) cold.page_out(1 << 20, kChunkBytes);
  CHECK(fixture.queue.stats().footprint_bytes < kChunkBytes);
  CHECK(fixture.queue.stats().ready == 10);
}

TEST_CASE("an evicted message with a TTL is read again only when it expires") {
  QueueFixture fixture(durable_settings(9));
  ChunkStore cold(fixture);
  fixture.publish(persistent_message("soon", 1, 1000));
  fixture.publish(persistent_message("late", 2, 5000));
  cold.evict();
  CHECK(fixture.queue.messages().memory().ready_bytes == 0);
  CHECK(cold.take_requests().empty());
  ++fixture.now.wall_s;  // chunks have deadlines by the wall clock
  fixture.advance(1000);
  cold.load_all();
  CHECK(fixture.queue.stats().ready == 1);
  CHECK(fixture.queue.messages().memory().ready_bytes == 0);
}

TEST_CASE("evicted messages, also requeued ones, are read again only when a consumer can take them") {
  QueueFixture fixture(durable_settings());
  ChunkStore cold(fixture);
  for (const std::string_view key : {"a", "b", "c"}) fixture.publish(persistent_message(key));
  fixture.get(false);
  fixture.consume(1, {.prefetch = 1});
  fixture.ack(1, 1, AckOutcome::requeued);
  CHECK(fixture.take_deliveries() == "b");
  cold.evict();
  fixture.end_batch();
  CHECK(fixture.queue.messages().memory().ready_bytes == 0);
  CHECK(cold.take_requests().empty());
  fixture.consume(2);
  cold.load_all();
  CHECK(fixture.take_deliveries() == "a* c");
}

TEST_CASE("a deleted queue erases its chunks and replies to waiting gets") {
  QueueFixture fixture;
  for (const std::string_view key : {"a", "b"}) fixture.publish(message(key, 100));
  ChunkStore cold(fixture);
  cold.page_out();
  fixture.get();
  fixture.run(Get{kConsumerSession, kChannel, true});
  const std::vector<ChunkRequest> loads = cold.take_requests();
  REQUIRE(loads.size() == 1);
  fixture.run(Delete{kConsumerSession, kChannel});
  CHECK(fixture.take_events<GetReply>().empty());
  fixture.events.clear();
  fixture.queue.on_deleted(fixture.effects);
  const std::vector<GetReply> answers = fixture.take_events<GetReply>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].status == RequestStatus::undeliverable);
  CHECK(fixture.erased_chunks.size() == 1);
}

TEST_CASE("recovery restores the order of messages in chunks, between them and after them") {
  RecoveredQueue recovered;
  recovered.meta = {QueueId(7), 20, {4}};
  recovered.messages = {{persistent_message("a"), 1}, {persistent_message("d"), 6}, {persistent_message("f"), 12}};
  const ChunkWrite first{{QueueId(7), 0, 3}, {{persistent_message("b"), 3}, {persistent_message("c"), 5}}};
  const ChunkWrite second{{QueueId(7), 0, 8}, {{persistent_message("x"), 8}, {persistent_message("e"), 9}}};
  recovered.chunks = {{first.key, 5, 2, 200, false, {0b010}}, {second.key, 9, 2, 200, false, {0b01}}};
  QueueFixture fixture(durable_settings());
  ChunkStore cold(fixture);
  cold.writes = {first, second};
  fixture.queue.messages().load(load_contents(recovered, 1, fixture.now));
  CHECK(fixture.queue.stats().ready == 6);
  cold.load_all();
  fixture.consume(1, {.no_ack = true});
  cold.load_all();
  CHECK(fixture.take_deliveries() == "a* b* c d e f");
  fixture.publish(persistent_message("g"));
  CHECK(fixture.take_events<Delivery>()[0].position == 20);
}

}  // namespace warren::queue_paging_test
