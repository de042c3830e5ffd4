#include "shard/queues/queue_paging.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::queue_paging_test {

using namespace warren::shard;
using broker::testing::QueueFixture;

namespace {

struct PagingFixture {
  PagingFixture() {
    storage.chunk_bytes = 10'000;
    for (int i = 0; i < 10; ++i) large.publish(broker::testing::message("large", 5'000));
    small.publish(broker::testing::message("small", 100));
    paging.lists().update(large_messages);
    paging.lists().update(small_messages);
  }
  ~PagingFixture() {
    paging.lists().remove(large_messages);
    paging.lists().remove(small_messages);
    CHECK(paging.memory_bytes() == 0);
  }

  StorageSettings storage;
  Thresholds thresholds;
  QueuePaging paging{storage, thresholds, 0};
  QueueFixture large;
  QueueFixture small;
  broker::PagedMessages large_messages{large.queue.messages()};
  broker::PagedMessages small_messages{small.queue.messages()};
};

}  // namespace

TEST_CASE("the largest queue is paged out, and its messages leave memory when the store has them") {
  PagingFixture f;
  const std::size_t before = f.paging.ready_bytes();
  StoreJob job;
  f.paging.page_out(20'000, f.large.now, job);
  REQUIRE_FALSE(job.writes.empty());
  CHECK(job.chunk_metas.size() == job.writes.size());
  CHECK(f.paging.ready_bytes() == before);
  for (const broker::ChunkWrite& write : job.writes) {
    CHECK(write.messages.front().message->routing_key() == "large");
    f.large.queue.messages().on_chunk_written(write.key.priority, write.key.first);
  }
  f.paging.lists().update(f.large_messages);
  CHECK(f.paging.ready_bytes() <= before - 20'000);
}

TEST_CASE("ready messages count for no more large bodies than the process has, and always for their heads") {
  PagingFixture f;
  const std::size_t footprints = f.paging.ready_bytes();
  f.paging.set_large_body_bytes(5'000);
  CHECK(f.paging.ready_bytes() == footprints - 9 * 5'000);
  CHECK(f.paging.memory_bytes() == footprints);
  f.paging.set_large_body_bytes(1 << 30);
  CHECK(f.paging.ready_bytes() == footprints);
  f.paging.lists().remove(f.large_messages);
  f.paging.set_large_body_bytes(0);
  CHECK(f.paging.ready_bytes() == f.small.queue.messages().memory().ready_bytes);
}

TEST_CASE("unacked messages count by themselves, and are paged out by themselves") {
  PagingFixture f;
  f.thresholds.unacked_bytes = 1'000;
  CHECK(f.paging.unacked_excess_bytes() == 0);
  for (int i = 0; i < 4; ++i) f.large.get(false);
  f.paging.lists().update(f.large_messages);
  CHECK(f.paging.unacked_excess_bytes() >= 19'000);
  CHECK(f.paging.is_overfull());
  StoreJob job;
  f.paging.page_out_unacked(1 << 20, f.large.now, job);
  std::size_t written = 0;
  for (const broker::ChunkWrite& write : job.writes) written += write.messages.size();
  CHECK(written == 4);
}

TEST_CASE("a flushed range has its messages, the metadata of their chunks and that of the queue") {
  PagingFixture f;
  StoreJob job;
  CHECK(f.paging.flush_range(f.large.queue.messages(), {2, 3}, 1 << 20, f.large.now, job));
  REQUIRE(job.writes.size() == 1);
  CHECK(job.writes.front().messages.size() == 2);
  CHECK(job.chunk_metas.size() == 1);
  REQUIRE(job.queue_metas.size() == 1);
  CHECK(job.queue_metas.front().next_position == 11);
}

}  // namespace warren::queue_paging_test
