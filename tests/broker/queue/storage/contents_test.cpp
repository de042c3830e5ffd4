#include "broker/queue/storage/contents.hpp"

#include <doctest/doctest.h>

#include "broker/queue/storage/erases.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::broker::testing {

TEST_CASE("each epoch has its own first position") {
  CHECK(first_position(Epoch(1)) == 1);
  CHECK(first_position(Epoch(2)) == (Position{1} << kEpochBits) + 1);
  CHECK(first_position(Epoch(0)) == 1);
}

TEST_CASE("a recovered queue is converted to the contents of a queue") {
  const Now now{1000, 50};
  RecoveredQueue recovered;
  recovered.meta = {QueueId(7), 9, {2}};
  recovered.chunks.push_back({.key = {QueueId(7), 0, 4}, .last = 6, .messages = 3, .removed = {0b010}});
  for (const Position position : {1, 2, 3, 5, 8}) recovered.messages.push_back({message("m"), position});
  const QueueContents contents = load_contents(std::move(recovered), 1, now);
  CHECK(contents.next_position == 9);
  // Message 5 was removed from the chunk.
  REQUIRE(contents.messages.size() == 4);
  CHECK(contents.messages[1].redelivered == 1);
  CHECK(contents.messages[2].redelivered == 0);
  CHECK(contents.messages[3].position == 8);
  std::vector<PositionRange> live;
  append_live_positions(
      contents.storage->chunks(), [](Priority, Position) { return true; }, live);
  CHECK(PositionSet::from_ranges(live).ranges() == std::vector<PositionRange>{{4, 4}, {6, 6}});
}

TEST_CASE("a chunk takes messages up to its maximum size and ends before the next one") {
  ChunkIndex chunks;
  std::vector<ChunkWrite> writes;
  std::vector<StoredMessage> later{{message("m"), 4}};
  CHECK(write_chunk(chunks, {QueueId(7), 0, 0}, later, 0, 1 << 20, writes) == 1);
  std::vector<StoredMessage> messages;
  for (const Position position : {1, 2, 5, 6}) messages.push_back({message("m"), position});
  CHECK(write_chunk(chunks, {QueueId(7), 0, 0}, messages, 0, 1 << 20, writes) == 2);
  CHECK(write_chunk(chunks, {QueueId(7), 0, 0}, messages, 2, 1, writes) == 1);
  CHECK(writes.back().key.first == 5);
}

TEST_CASE("chunks that may overlap new chunks are erased in the same job") {
  const Position first = kChunkSpanMax + 10;
  const std::vector<ChunkWrite> writes{{{QueueId(7), 1, first}, {{message("m"), first}, {message("m"), first + 5}}},
                                       {{QueueId(7), 1, first + 20}, {{message("m"), first + 20}}}};
  const ChunkKey other_queue{QueueId(8), 1, first}, other_priority{QueueId(7), 0, first};
  const ChunkKey too_low{QueueId(7), 1, 10}, low{QueueId(7), 1, 11}, same{QueueId(7), 1, first};
  const ChunkKey within{QueueId(7), 1, first + 5}, too_high{QueueId(7), 1, first + 21};
  std::vector<ChunkKey> waiting{other_queue, other_priority, too_low, low, same, within, too_high};
  std::vector<ChunkKey> erases;
  take_overlapping(waiting, writes, erases);
  CHECK(erases == std::vector{low, same, within});
  CHECK(waiting == std::vector{other_queue, other_priority, too_low, too_high});
}

}  // namespace warren::broker::testing
