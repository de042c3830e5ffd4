#include "broker/queue/storage/queue_storage.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/broker/queue/storage/bytes.hpp"

namespace warren::queue_storage_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr QueueId kQueue{1};

// Returns the WAL records: "settled 1-3 delivered 0:5 ...".
std::string take_wal_records(QueueStorage& storage) {
  WalRecordWriter writer;
  writer.begin({});
  storage.flush(kQueue, writer);
  const ByteBuffer chunk = writer.take();
  WalRecordReader reader(chunk.view());
  std::string text;
  while (const WalRecord* record = reader.next()) {
    CHECK(record->queue == kQueue);
    if (!text.empty()) text += ' ';
    if (record->tag == RecordTag::removed)
      text += "settled " + std::to_string(record->first) + "-" + std::to_string(record->last);
    if (record->tag == RecordTag::delivered)
      text += "delivered " + std::to_string(record->priority) + ":" + std::to_string(record->last);
  }
  CHECK(reader.ok());
  return text;
}

ChunkWrite chunk(Priority priority, std::initializer_list<Position> positions) {
  ChunkWrite write{{kQueue, priority, *positions.begin()}, {}};
  const MessageRef message = make_message("", "", literal("\x00\x00"), "", {.persistent = true});
  for (const Position position : positions) write.messages.push_back({message, position});
  return write;
}

}  // namespace

TEST_CASE("messages that are removed in a row become one record") {
  QueueStorage storage;
  for (const Position position : {4u, 5u, 6u, 9u, 8u, 2u, 3u}) storage.on_removed(0, position, true);
  CHECK(take_wal_records(storage) == "settled 4-6 settled 9-9 settled 8-8 settled 2-3");
  CHECK(take_wal_records(storage) == "");
}

TEST_CASE("consecutive acked messages become one record and are removed from their chunks") {
  QueueStorage storage;
  storage.chunks().put(chunk(0, {3, 4}));
  storage.chunks().put(chunk(0, {6, 8, 9}));
  storage.on_run_removed(0, 1, 5, true);
  storage.on_run_removed(0, 6, 8, true);
  CHECK(take_wal_records(storage) == "settled 1-8");
  CHECK(storage.chunks().live_count(0, 3) == 0);
  CHECK(storage.chunks().live_count(0, 6) == 1);
}

TEST_CASE("a message without an enqueue record gets no removal record") {
  QueueStorage storage;
  storage.chunks().put(chunk(0, {1, 2}));
  storage.on_removed(0, 1, false);
  storage.on_removed(0, 2, true);
  CHECK(take_wal_records(storage) == "settled 2-2");
  CHECK(storage.chunks().empty());
}

TEST_CASE("delivered positions only rise, one per priority") {
  QueueStorage storage;
  storage.on_delivered(2, 7);
  storage.on_delivered(2, 9);
  storage.on_delivered(0, 4);
  storage.on_delivered(2, 8);
  CHECK(take_wal_records(storage) == "delivered 2:9 delivered 0:4");
  storage.on_delivered(2, 9);
  CHECK(take_wal_records(storage) == "");
  CHECK(storage.meta({}, 1).delivered == std::vector<Position>{4, 0, 9});
}

TEST_CASE("a cold range is removed message by message, without other priorities in between") {
  QueueStorage storage;
  storage.chunks().put(chunk(1, {1, 2, 4, 7}));
  storage.chunks().put(chunk(0, {3, 5}));
  storage.on_removed(1, 2, true);
  storage.on_range_removed(1, 1, 5, true);
  CHECK(take_wal_records(storage) == "settled 2-2 settled 1-1 settled 4-4");
  CHECK(storage.chunks().live_count(1, 1) == 1);
  CHECK(storage.chunks().live_count(0, 3) == 2);
  storage.on_range_removed(0, 3, 5, false);
  CHECK(take_wal_records(storage) == "");
  CHECK(storage.chunks().live_count(0, 3) == 0);
}

}  // namespace warren::queue_storage_test
