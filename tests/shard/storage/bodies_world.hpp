// A shard's queues over an in-memory store, for messages that are in several queues.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/catalog/codec/definition_records.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/storage/recovery.hpp"
#include "shard/storage/run_store_job.hpp"
#include "shard/storage/store_codec.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/persist/memory_directory.hpp"
#include "tests/persist/memory_store.hpp"
#include "tests/shard/queues/host_fixture.hpp"

namespace warren::shard::testing {

inline constexpr std::size_t kBodyBytes = 5000;

// A message whose body shows its number.
inline broker::MessageRef numbered_message(int number, std::size_t body_bytes = kBodyBytes) {
  std::string body = std::to_string(number) + ' ';
  body.resize(body_bytes, static_cast<char>('a' + number % 26));
  return broker::make_message("", "key", std::string_view("\0\0", 2), body, {.persistent = true});
}

struct SharedBodiesFixture : QueueHostFixture {
  SharedBodiesFixture() {
    storage.enabled = true;
    StoreJob job;
    const broker::VhostDefinition& vhost = *catalog.find_vhost("/");
    job.definitions.push_back({broker::vhost_key(vhost.id), broker::encode(vhost), false});
    REQUIRE(run_store_job(job, store).ok());
  }

  QueueRef host_queue(std::string_view name, ShardIndex declared_on = 0) {
    broker::QueueDefinition queue;
    queue.vhost = catalog.find_vhost("/")->id;
    queue.name = std::string(name);
    queue.owner = broker::session::testing::kNode;
    queue.durable = true;
    queue.declared_on = declared_on;
    const auto applied = catalog.apply(broker::DeclareQueue{queue});
    REQUIRE(applied.ok());
    StoreJob job;
    broker::definition_writes(catalog, *applied, job.definitions);
    REQUIRE(run_store_job(job, store).ok());
    const broker::QueueDefinition& made = *catalog.find_queue(queue.vhost, name);
    host.create(made, now);
    // The first message of a queue stays in memory.
    publish(numbered_message(0, 8), {made.ref});
    return made.ref;
  }
  void publish(const broker::MessageRef& message, std::initializer_list<QueueRef> queues) {
    for (const QueueRef& queue : queues)
      run(queue, broker::Enqueue{message, broker::testing::kPublisherSession, broker::testing::kChannel, 0});
  }
  void purge(QueueRef queue) {
    run(queue, broker::Purge{broker::testing::kConsumerSession, broker::testing::kChannel});
  }
  // Pages out all but the first message of each queue.
  StoreJob page_out() {
    wal.take();
    StoreJob job;
    host.paging().page_out(~std::size_t{0}, now, job);
    run_job(job);
    return job;
  }
  // Erases chunks that are not needed any more.
  StoreJob erase() {
    StoreJob job;
    job.erased_chunks = std::exchange(erased_chunks, {});
    host.paging().bodies().release(job);
    run_job(job);
    return job;
  }
  void run_job(const StoreJob& job) {
    REQUIRE(run_store_job(job, store).ok());
    host.on_job_committed(job);
  }

  std::vector<BodyId> stored_bodies() {
    std::vector<BodyId> bodies;
    REQUIRE(store
                .scan_keys(persist::StoreTable::bodies, kBodyPrefix,
                           [&](std::string_view key) {
                             bodies.push_back(*decode_body_key(key));
                             return true;
                           })
                .ok());
    return bodies;
  }
  std::vector<broker::ChunkMeta> stored_chunks() {
    std::vector<broker::ChunkMeta> notes;
    REQUIRE(store
                .scan(persist::StoreTable::chunks, "",
                      [&](std::string_view key, std::string_view value) {
                        notes.push_back(*decode_chunk_meta(key, value));
                        return true;
                      })
                .ok());
    return notes;
  }
  // Returns the bodies of all paged-out messages of a queue, in order.
  std::vector<std::string> read_bodies(QueueRef queue) {
    std::vector<std::string> read;
    for (const broker::ChunkMeta& note : stored_chunks()) {
      if (note.key.queue != queue.id) continue;
      const ChunkReply chunk = read_chunk({queue, note.key.priority, note.key.first}, store);
      CHECK_FALSE(chunk.error);
      for (const broker::StoredMessage& one : chunk.messages) read.emplace_back(one.message->body());
    }
    return read;
  }
  RecoveredNode recover_with(ShardIndex shards) {
    auto recovered = recover(directory, store, shards, storage, now);
    REQUIRE(recovered.ok());
    return *std::move(recovered);
  }

  persist::MemoryDirectory directory;
  persist::MemoryStore store;
};

}  // namespace warren::shard::testing
