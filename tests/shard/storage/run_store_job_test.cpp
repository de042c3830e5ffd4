#include "shard/storage/run_store_job.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>

#include "shard/storage/store_codec.hpp"
#include "tests/broker/queue/storage/bytes.hpp"
#include "tests/persist/memory_store.hpp"

namespace warren::run_store_job_test {

using namespace warren::shard;
using broker::ChunkKey;
using broker::testing::literal;
using persist::StoreTable;

namespace {

constexpr QueueRef kQueue{QueueId(7), Epoch(1)};

broker::ChunkWrite chunk(Position first, std::string_view body) {
  return {{kQueue.id, 0, first}, {{broker::make_message("", "k", literal("\x00\x00"), body, {}), first}}};
}

std::map<std::string, std::string> table(persist::Store& store, StoreTable which) {
  std::map<std::string, std::string> all;
  CHECK(store
            .scan(which, "",
                  [&](std::string_view key, std::string_view value) {
                    all[std::string(key)] = value;
                    return true;
                  })
            .ok());
  return all;
}

}  // namespace

TEST_CASE("a job writes each of its parts to its table") {
  persist::MemoryStore store;
  StoreJob job;
  job.writes.push_back(chunk(3, "body"));
  job.chunk_metas.push_back({{kQueue.id, 0, 3}, 3, 1, 4, false, {}});
  job.queue_metas.push_back({kQueue.id, 9, {3}});
  job.definitions.push_back({"exchange", "definition", false});
  job.checkpoints.push_back({2, 5, 600});
  REQUIRE(run_store_job(job, store));
  CHECK(store.commits() == 1);
  CHECK(table(store, StoreTable::bodies).size() == 1);
  const auto notes = table(store, StoreTable::chunks);
  REQUIRE(notes.size() == 1);
  CHECK(decode_chunk_meta(notes.begin()->first, notes.begin()->second)->last == 3);
  const auto queues = table(store, StoreTable::queues);
  REQUIRE(queues.size() == 1);
  CHECK(decode_queue_meta(queues.begin()->first, queues.begin()->second)->next_position == 9);
  CHECK(table(store, StoreTable::catalog) == std::map<std::string, std::string>{{"exchange", "definition"}});
  const auto meta = table(store, StoreTable::meta);
  REQUIRE(meta.size() == 1);
  const auto checkpoint = decode_checkpoint(meta.begin()->first, meta.begin()->second);
  REQUIRE(checkpoint);
  CHECK((checkpoint->shard == 2 && checkpoint->segment == 5 && checkpoint->position == 600));
}

TEST_CASE("a job erases chunks with their bodies, queues and definitions") {
  persist::MemoryStore store;
  StoreJob first;
  first.writes.push_back(chunk(3, "gone"));
  first.writes.push_back(chunk(4, "kept"));
  for (const broker::ChunkWrite& write : first.writes) first.chunk_metas.push_back({write.key, write.key.first, 1, 4});
  first.queue_metas.push_back({kQueue.id, 9});
  first.definitions.push_back({"d", "v", false});
  REQUIRE(run_store_job(first, store));
  StoreJob second;
  second.erased_chunks.push_back({kQueue.id, 0, 3});
  second.erased_queues.push_back(kQueue.id);
  second.definitions.push_back({"d", "", true});
  REQUIRE(run_store_job(second, store));
  CHECK(table(store, StoreTable::chunks).size() == 1);
  CHECK(table(store, StoreTable::bodies).contains(chunk_key({kQueue.id, 0, 4})));
  CHECK(table(store, StoreTable::bodies).size() == 1);
  CHECK(table(store, StoreTable::queues).empty());
  CHECK(table(store, StoreTable::catalog).empty());
}

TEST_CASE("a job that the store rejects has no effect") {
  persist::MemoryStore store;
  store.fail_commits(persist::IoError{persist::IoErrorKind::no_space, "no space"});
  StoreJob job;
  job.writes.push_back(chunk(3, "body"));
  const persist::IoResult outcome = run_store_job(job, store);
  REQUIRE_FALSE(outcome);
  CHECK(outcome.error().kind == persist::IoErrorKind::no_space);
  CHECK(store.size() == 0);
}

TEST_CASE("a chunk is read as it was written, and an unreadable one is corrupt") {
  persist::MemoryStore store;
  StoreJob job;
  job.writes.push_back(chunk(3, "body"));
  job.writes.push_back(chunk(4, "other"));
  REQUIRE(run_store_job(job, store));
  const ChunkReply read = read_chunk({kQueue, 0, 3}, store);
  CHECK_FALSE(read.error);
  REQUIRE(read.messages.size() == 1);
  CHECK(read.messages[0].position == 3);
  CHECK(read.messages[0].message->body() == "body");

  store.damage(StoreTable::bodies, chunk_key({kQueue.id, 0, 3}));
  persist::StoreBatch nonsense;
  nonsense.puts.push_back({StoreTable::bodies, chunk_key({kQueue.id, 0, 4}), {}});
  nonsense.puts[0].value.buffer().append("nonsense");
  REQUIRE(store.commit(nonsense));
  for (const Position first : {3u, 4u, 5u}) {
    const ChunkReply bad = read_chunk({kQueue, 0, first}, store);
    REQUIRE(bad.error);
    CHECK(bad.error->kind == persist::IoErrorKind::corrupt);
    CHECK(bad.load.first == first);
  }
}

}  // namespace warren::run_store_job_test
