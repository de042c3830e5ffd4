// The host's chunks, without a shard around it.
#include <doctest/doctest.h>

#include <variant>

#include "shard/queues/queue_host.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/host_fixture.hpp"

namespace warren::queue_host_storage_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kConsumerSession;
using broker::testing::kPublisherSession;
using broker::testing::message;

namespace {

struct StorageFixture : shard::testing::QueueHostFixture {
  StorageFixture() {
    storage.enabled = true;
    storage.chunk_bytes = 2'000;
    wal.begin({});
  }

  void publish(QueueRef queue, int count) {
    for (int i = 0; i < count; ++i)
      run(queue, broker::Enqueue{message("k", 900, {.persistent = true}), kPublisherSession, kChannel, 0});
  }
  std::vector<broker::ChunkRequest> take_requests() {
    std::vector<broker::ChunkRequest> loads;
    host.request_chunks(loads);
    return loads;
  }
  void get_all(QueueRef queue) {
    broker::Consume consume;
    consume.session = kConsumerSession;
    consume.channel = kChannel;
    consume.consumer = broker::ConsumerId(1);
    consume.no_ack = true;
    run(queue, consume);
  }
};

}  // namespace

TEST_CASE("the deletion of a durable queue removes its messages from the WAL") {
  StorageFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 3);
  world.host.on_deleted(queue.id, world.effects);
  std::vector<broker::PositionRange> removed;
  broker::WalRecordReader reader(world.wal.view());
  while (const broker::WalRecord* record = reader.next())
    if (record->tag == broker::RecordTag::removed) removed.push_back({record->first, record->last});
  REQUIRE(removed.size() == 1);
  CHECK(removed[0].first == 1);
  CHECK(removed[0].last == 3);
}

TEST_CASE("the host counts the messages in memory, and pages out the largest queues first") {
  StorageFixture world;
  const QueueRef small = world.create_queue("small"), large = world.create_queue("large");
  world.publish(small, 5);
  world.publish(large, 20);
  const std::size_t all = world.host.paging().ready_bytes();
  CHECK(all > 25 * 900);
  StoreJob job;
  world.host.paging().page_out(6'000, world.now, job);
  REQUIRE_FALSE(job.writes.empty());
  CHECK(job.chunk_metas.size() == job.writes.size());
  for (const broker::ChunkWrite& write : job.writes) CHECK(write.key.queue == large.id);
  CHECK(world.host.paging().ready_bytes() == all);
  world.host.on_job_committed(job);
  CHECK(world.host.paging().ready_bytes() <= all - 6'000);
  world.host.on_deleted(large.id, world.effects);
  CHECK(world.erased_chunks.size() == job.writes.size());
  world.host.on_deleted(small.id, world.effects);
  CHECK(world.host.paging().ready_bytes() == 0);
}

TEST_CASE("a queue with consumers requests its chunks, and delivers when they are read") {
  StorageFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 10);
  StoreJob job;
  world.host.paging().page_out(1 << 20, world.now, job);
  world.host.on_job_committed(job);
  CHECK(world.take_requests().empty());
  world.get_all(queue);
  std::size_t loaded = 0;
  for (std::vector<broker::ChunkRequest> loads = world.take_requests(); !loads.empty(); loads = world.take_requests())
    for (const broker::ChunkRequest& load : loads)
      for (const broker::ChunkWrite& write : job.writes)
        if (write.key.first == load.first) {
          ++loaded;
          CHECK(world.host.on_chunk_loaded({load, write.messages, {}}, world.now, world.effects) == 0);
          world.host.end_batch(world.now, world.rng, world.effects);
        }
  CHECK(loaded == job.writes.size());
  CHECK(world.ready(queue) == 0);
  CHECK(world.host.paging().ready_bytes() == 0);
}

TEST_CASE("a chunk of a deleted queue is ignored") {
  StorageFixture world;
  const ChunkReply read{{{QueueId(99), Epoch(1)}, 0, 1}, {}, {}};
  CHECK(world.host.on_chunk_loaded(read, world.now, world.effects) == 0);
  StoreJob job;
  job.writes.push_back({{QueueId(99), 0, 1}, {}});
  world.host.on_job_committed(job);
  CHECK(world.take_requests().empty());
}

TEST_CASE("a range is flushed to chunks in parts, and the job notes the queue") {
  StorageFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 10);
  StoreJob job;
  int parts = 0;
  while (!world.host.flush_range(queue.id, {3, 8}, 2'000, world.now, job)) REQUIRE(++parts < 10);
  CHECK(parts > 0);
  std::size_t messages = 0;
  for (const broker::ChunkWrite& write : job.writes)
    for (const broker::StoredMessage& one : write.messages) {
      ++messages;
      CHECK((one.position >= 3 && one.position <= 8));
    }
  CHECK(messages == 6);
  REQUIRE_FALSE(job.queue_metas.empty());
  CHECK(job.queue_metas.back().next_position == 11);
  StoreJob gone;
  CHECK(world.host.flush_range(QueueId(99), {1, 2}, 1, world.now, gone));
  CHECK(gone.erased_queues == std::vector<QueueId>{QueueId(99)});
}

TEST_CASE("a chunk that the WAL has dropped is erased when its segment is flushed, even if the queue is idle") {
  StorageFixture world;
  const QueueRef queue = world.create_queue("q");
  broker::ChunkMeta gone;
  gone.key = {queue.id, 0, 3};
  gone.last = 5;
  gone.messages = 3;
  gone.gone = true;
  gone.removed = {~std::uint64_t{0}};
  broker::RecoveredQueue recovered;
  recovered.meta = {queue.id, 9, {}};
  recovered.chunks = {gone};
  world.host.restore(recovered, world.now);
  StoreJob job;
  CHECK(world.host.flush_range(queue.id, {}, 1, world.now, job));
  CHECK(job.erased_chunks == std::vector{gone.key});
}

TEST_CASE("a queue gets its recovered contents") {
  StorageFixture world;
  const QueueRef queue = world.create_queue("q");
  broker::RecoveredQueue recovered;
  recovered.meta = {queue.id, 9, {}};
  recovered.messages = {{message("a", 0, {.persistent = true}), 4}, {message("b", 0, {.persistent = true}), 8}};
  world.host.restore(recovered, world.now);
  CHECK(world.host.paging().ready_bytes() == 2 * recovered.messages[0].message->footprint_bytes());
  CHECK(world.ready(queue) == 2);
  world.publish(queue, 1);
  world.session_events.clear();
  world.get_all(queue);
  CHECK(std::get<broker::Delivery>(world.session_events.back().event).position == 9);
}

TEST_CASE("without storage nothing is written to the WAL, not even for durable queues") {
  StorageFixture world;
  world.storage.enabled = false;
  const QueueRef queue = world.create_queue("q");
  world.run(queue, broker::Enqueue{message("k", 0, {.persistent = true}), kPublisherSession, kChannel, 1});
  CHECK(world.wal.empty());
  CHECK(world.events_when_durable.empty());
  CHECK(world.session_events.size() == 1);
}

}  // namespace warren::queue_host_storage_test
