// Shared bodies on their whole way through queues, jobs, store and recovery.
#include "persist/wal/writer.hpp"
#include "shard/storage/recovered_queues.hpp"
#include "tests/shard/storage/bodies_world.hpp"

namespace warren::life_test {

using namespace warren::shard;
using namespace warren::shard::testing;
using persist::StoreTable;

TEST_CASE("a message in several queues is stored once, and each queue reads it") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  const QueueRef three = world.host_queue("three");
  std::vector<std::string> bodies;
  for (int i = 0; i < 20; ++i) {
    const broker::MessageRef message = numbered_message(i);
    bodies.emplace_back(message->body());
    world.publish(message, {one, two, three});
  }
  const StoreJob job = world.page_out();
  CHECK(job.writes.size() >= 3);
  CHECK(job.bodies.size() == 20);
  CHECK(world.stored_bodies().size() == 20);
  for (const QueueRef& queue : {one, two, three}) CHECK(world.read_bodies(queue) == bodies);
}

TEST_CASE("queues that are paged out in separate jobs still share their bodies") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  for (int i = 0; i < 10; ++i) world.publish(numbered_message(i), {one, two});
  std::size_t jobs = 0;
  std::size_t written = 0;
  while (world.host.paging().ready_bytes() > kBodyBytes) {
    StoreJob job;
    world.host.paging().page_out(2 * kBodyBytes, world.now, job);
    REQUIRE_FALSE(job.writes.empty());
    world.run_job(job);
    written += job.bodies.size();
    ++jobs;
  }
  CHECK(jobs > 1);
  CHECK(written == 10);
  CHECK(world.read_bodies(one) == world.read_bodies(two));
}

TEST_CASE("a message in one queue has its body in its chunk") {
  SharedBodiesFixture world;
  const QueueRef queue = world.host_queue("q");
  for (int i = 0; i < 5; ++i) world.publish(numbered_message(i), {queue});
  CHECK(world.page_out().bodies.empty());
  CHECK(world.stored_bodies().empty());
  CHECK(world.read_bodies(queue).size() == 5);
}

TEST_CASE("bodies are erased with the last chunk that refers to them") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  for (int i = 0; i < 20; ++i) world.publish(numbered_message(i), {one, two});
  world.page_out();
  world.purge(one);
  CHECK(world.erase().erased_bodies.empty());
  CHECK(world.read_bodies(two).size() == 20);
  world.purge(two);
  CHECK(world.erase().erased_bodies.size() == 20);
  CHECK(world.stored_bodies().empty());
  CHECK(world.stored_chunks().empty());
}

TEST_CASE("bodies are erased with the last queue that refers to them") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  world.publish(numbered_message(1), {one, two});
  world.page_out();
  REQUIRE(world.stored_bodies().size() == 1);
  world.host.on_deleted(one.id, world.effects);
  world.host.on_deleted(two.id, world.effects);
  world.erase();
  CHECK(world.stored_bodies().empty());
}

TEST_CASE("a corrupt or missing body costs its messages, not the chunk") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  for (int i = 0; i < 4; ++i) world.publish(numbered_message(i), {one, two});
  world.page_out();
  const std::vector<BodyId> bodies = world.stored_bodies();
  REQUIRE(bodies.size() == 4);
  world.store.damage(StoreTable::bodies, body_key(bodies[1]));
  persist::StoreBatch batch;
  batch.erases.push_back({StoreTable::bodies, body_key(bodies[3])});
  REQUIRE(world.store.commit(batch).ok());
  const broker::ChunkKey key = world.stored_chunks()[0].key;
  ChunkReply read = read_chunk({one, key.priority, key.first}, world.store);
  REQUIRE(read.error);
  CHECK(read.error->kind == persist::IoErrorKind::corrupt);
  REQUIRE(read.messages.size() == 2);
  CHECK(read.messages[0].position == 2);
  CHECK(read.messages[1].position == 4);
  // The queue requests its chunk, gets half of the messages, and continues with these.
  for (int i = 0; i < 2; ++i)
    world.run(one, broker::Get{broker::testing::kConsumerSession, broker::testing::kChannel, true});
  std::vector<broker::ChunkRequest> loads;
  world.host.request_chunks(loads);
  REQUIRE(loads.size() == 1);
  read.load = loads[0];
  CHECK(world.host.on_chunk_loaded(read, world.now, world.effects) == 2);
  const auto& answer = std::get<broker::GetReply>(world.session_events.back().event);
  CHECK(answer.message->body() == numbered_message(0)->body());
  CHECK(answer.remaining == 1);
}

TEST_CASE("a body whose length does not match its message is not used") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  world.publish(numbered_message(1), {one, two});
  world.page_out();
  persist::StoreBatch batch;
  batch.puts.push_back({StoreTable::bodies, body_key(world.stored_bodies()[0]), {}});
  batch.puts.back().value.buffer().append("short");
  REQUIRE(world.store.commit(batch).ok());
  const ChunkReply read = read_chunk({one, 0, 2}, world.store);
  CHECK(read.messages.empty());
  CHECK(read.error);
}

TEST_CASE("recovery counts references, and erases bodies without any") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  for (int i = 0; i < 3; ++i) world.publish(numbered_message(i), {one, two});
  world.page_out();
  StoreJob stray;
  stray.bodies.push_back({BodyId(77), numbered_message(77)});
  REQUIRE(run_store_job(stray, world.store).ok());
  // A corrupt body without references is erased, too.
  stray.bodies[0].body = BodyId(78);
  REQUIRE(run_store_job(stray, world.store).ok());
  world.store.damage(StoreTable::bodies, body_key(BodyId(78)));

  RecoveredNode recovered = world.recover_with(1);
  CHECK(recovered.log.empty());
  CHECK(world.stored_bodies().size() == 3);
  RecoveredShard& shard = recovered.shards[0];
  CHECK(shard.bodies.last_id == 78);
  CHECK(shard.bodies.pinned.empty());
  QueueHost host(world.catalog, world.router, world.timers, world.storage, world.thresholds);
  host.paging().bodies().restore(shard.bodies);
  for (broker::RecoveredQueue& queue : shard.queues) {
    host.create(*world.catalog.queue(queue.meta.queue), world.now);
    host.restore(std::move(queue), world.now);
  }
  StoreJob job;
  host.on_deleted(one.id, world.effects);
  job.erased_chunks = std::exchange(world.erased_chunks, {});
  host.paging().bodies().release(job);
  CHECK(job.erased_bodies.empty());
  host.on_deleted(two.id, world.effects);
  job.erased_chunks = std::exchange(world.erased_chunks, {});
  host.paging().bodies().release(job);
  CHECK(job.erased_bodies == world.stored_bodies());
}

TEST_CASE("recovery erases the bodies of deleted queues") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  world.publish(numbered_message(1), {one, two});
  world.page_out();
  REQUIRE(world.stored_bodies().size() == 1);
  StoreJob job;
  for (const QueueRef& queue : {one, two}) {
    const auto applied = world.catalog.apply(broker::DeleteQueue{queue.id});
    REQUIRE(applied.ok());
    broker::definition_writes(world.catalog, *applied, job.definitions);
  }
  REQUIRE(run_store_job(job, world.store).ok());
  world.recover_with(1);
  CHECK(world.stored_bodies().empty());
  CHECK(world.stored_chunks().empty());
}

TEST_CASE("bodies of queues that are on different shards now are pinned") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one", 0);
  const QueueRef two = world.host_queue("two", 1);
  const QueueRef three = world.host_queue("three", 2);
  world.publish(numbered_message(1), {one, two});
  world.publish(numbered_message(2), {one, three});
  world.page_out();
  REQUIRE(world.stored_bodies().size() == 2);
  const BodyId shared = world.stored_bodies()[0];
  RecoveredNode recovered = world.recover_with(2);
  CHECK(recovered.shards[0].bodies.pinned == std::vector<BodyId>{shared});
  CHECK(recovered.shards[1].bodies.pinned == std::vector<BodyId>{shared});
  CHECK(recovered.shards[0].bodies.last_id == 2);
  CHECK(recovered.shards[1].bodies.last_id == 0);
}

TEST_CASE("messages that are moved from a WAL to the store share their bodies, too") {
  SharedBodiesFixture world;
  const QueueRef one = world.host_queue("one");
  const QueueRef two = world.host_queue("two");
  // The WAL of a shard that does not exist any more.
  auto writer = persist::WalWriter::open(world.directory, {.shard = 5, .segment_bytes = 1 << 20}, {});
  REQUIRE(writer.ok());
  world.wal.begin(writer->new_buffer());
  std::vector<std::string> bodies;
  for (int i = 0; i < 3; ++i) {
    const broker::MessageRef message = numbered_message(i);
    bodies.emplace_back(message->body());
    world.publish(message, {one, two});
  }
  writer->append(world.wal.take());
  REQUIRE(writer->begin_sync().run().ok());
  world.recover_with(1);
  CHECK(world.stored_bodies().size() == 3);
  CHECK(world.read_bodies(one) == bodies);
  CHECK(world.read_bodies(two) == bodies);
}

TEST_CASE("a message that several queues have in the WAL is decoded once") {
  broker::WalRecordWriter writer;
  const broker::MessageRef first = numbered_message(1);
  const broker::MessageRef second = numbered_message(2);
  const std::vector<broker::MessageRef> others{first, second};
  for (const std::uint64_t queue : {1, 2}) writer.enqueue(QueueId(queue), 1, first, kNever);
  for (const std::uint64_t queue : {1, 2}) writer.enqueue(QueueId(queue), 2, second, kNever);
  const ByteBuffer chunk = writer.take();
  RecoveredQueues queues;
  broker::WalRecordReader reader(chunk.view());
  while (const broker::WalRecord* record = reader.next()) CHECK(queues.apply(*record));
  std::vector<broker::RecoveredQueue> found;
  queues.take([&](broker::RecoveredQueue queue) { found.push_back(std::move(queue)); });
  REQUIRE(found.size() == 2);
  for (const std::size_t i : {0, 1}) {
    CHECK(found[0].messages[i].message.get() == found[1].messages[i].message.get());
    CHECK(found[0].messages[i].message->body() == (i == 0 ? first : second)->body());
  }
}

TEST_CASE("messages with shared bodies, and chunks that refer to them, have their own encoding") {
  const broker::MessageRef message = broker::make_message("e", "rk", std::string_view("\0\0", 2), "the body", {});
  std::vector<broker::StoredMessage> messages{{message, 5, kNever, true, true, BodyId(300)},
                                              {message, 7, kNever, false, true, {}}};
  const ByteBuffer chunk = std::move(encode(messages).buffer());
  // Position, deadline, redelivered; flags, priority, properties, body bytes, id; names; properties.
  const std::string_view shared(
      "\x05\x00\x01\x08\x00\x02\x08\xac\x02\x01"
      "e"
      "\x02rk\x00\x00",
      16);
  CHECK(chunk.view().substr(0, shared.size()) == shared);
  CHECK(chunk.view().substr(shared.size()).ends_with("the body"));
  std::vector<broker::StoredMessage> read;
  const auto fetch = [](BodyId body, ByteBuffer& bytes) {
    bytes.append("THE BODY");
    return body == BodyId(300);
  };
  REQUIRE(decode_messages(chunk.view(), read, fetch));
  REQUIRE(read.size() == 2);
  CHECK(read[0].message->body() == "THE BODY");
  CHECK(read[0].message->routing_key() == "rk");
  CHECK(read[0].redelivered);
  CHECK(read[0].shared_body == BodyId(300));
  CHECK(read[1].message->body() == "the body");
  CHECK_FALSE(read[1].shared_body);
  read.clear();
  CHECK_FALSE(decode_messages(chunk.view(), read));
  CHECK(read.size() == 1);

  const broker::ChunkKey key{QueueId(1), 2, 3};
  const broker::ChunkMeta note{key, 6, 4, 100, kNever, {}, {BodyId(300), BodyId(302)}};
  const ByteBuffer value = encode(note);
  CHECK(value.view() == std::string_view("\x03\x04\x64\x00\x00\x02\xac\x02\x02", 9));
  const auto again = decode_chunk_meta(chunk_key(key), value.view());
  REQUIRE(again);
  CHECK(again->bodies == note.bodies);
  // More bodies than messages, a body twice, and truncated bytes.
  for (const std::string_view bad :
       {std::string_view("\x03\x04\x64\x00\x00\x05\x01\x01\x01\x01\x01", 11),
        std::string_view("\x03\x04\x64\x00\x00\x02\x01\x00", 8), std::string_view("\x03\x04\x64\x00\x00\x02\x01", 7)})
    CHECK_FALSE(decode_chunk_meta(chunk_key(key), bad));
  CHECK(body_key(BodyId(0x0102)) == std::string("\xff\0\0\0\0\0\0\1\2", 9));
  CHECK(decode_body_key(body_key(BodyId(0x0102))) == BodyId(0x0102));
  CHECK_FALSE(decode_body_key(chunk_key(key)));
  CHECK_FALSE(decode_chunk_key(body_key(BodyId(1))));
  CHECK(decode_chunk_key(chunk_key(key)) == key);
}

}  // namespace warren::life_test
