#include "tests/mirror/mirror_fixture.hpp"

#include <doctest/doctest.h>

namespace warren::mirror::testing {

TEST_CASE("a message that a chunk cannot take back makes the owner send the whole chunk again") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  std::string all;
  for (Position position = 1; position <= 3; ++position) all += MirrorFixture::records(position, "m");
  table.mirror.on(MirrorFixture::make_batch(1, all), table.now, table.effects);
  std::vector<broker::ChunkWrite> writes;
  table.mirror.page_out(1 << 20, 1 << 20, table.now, writes);
  REQUIRE(writes.size() == 1);
  table.mirror.on_chunk_written(0, 1);
  ByteBuffer buffer;
  buffer.extend(16);
  buffer.clear();
  broker::WalRecordWriter removed;
  removed.begin(std::move(buffer));
  removed.removed(QueueId(7), 2, 2);
  table.mirror.on(MirrorFixture::make_batch(2, removed.take().view()), table.now, table.effects);
  CHECK(table.mirror.positions().count() == 2);
  // Another owner still has the message.
  table.replies.clear();
  table.mirror.on(MirrorFixture::make_batch(3, MirrorFixture::records(2, "m")), table.now, table.effects);
  CHECK(table.take_gap());
  table.mirror.on(StartReplication{6}, table.effects);
  CHECK(std::get<MirrorPositions>(table.replies.back().content).ranges.empty());
  table.mirror.on(MirrorFixture::make_batch(1, all, 6), table.now, table.effects);
  ReplicationBatch last{6, 2, nullptr, true};
  table.mirror.on(last, table.now, table.effects);
  CHECK(table.mirror.positions().ranges() == std::vector<broker::PositionRange>{{1, 3}});
  CHECK(table.erased_chunks.size() == 1);
}

TEST_CASE("a mirror that lacks one message of each of many chunks restarts replication only a few times") {
  constexpr Position kChunks = 15;
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  std::uint64_t number = 0;
  for (Position chunk = 0; chunk < kChunks; ++chunk) {
    std::string all;
    for (Position position = 3 * chunk + 1; position <= 3 * chunk + 3; ++position)
      all += MirrorFixture::records(position, "m", position % 3 != 2);
    table.mirror.on(MirrorFixture::make_batch(++number, all), table.now, table.effects);
    std::vector<broker::ChunkWrite> writes;
    table.mirror.page_out(1 << 20, 1 << 20, table.now, writes);
    REQUIRE(writes.size() == 1);
    table.mirror.on_chunk_written(0, 3 * chunk + 1);
    table.mirror.discard(broker::PositionSet::from_ranges({{3 * chunk + 2, 3 * chunk + 2}}), table.now, table.effects);
  }
  // The owner has all messages, and sends the missing ones until the mirror reports none.
  int streams = 0;
  for (bool lost = true; lost; ++streams) {
    REQUIRE(streams < 6);
    const ReplicationId serial = 10 + static_cast<ReplicationId>(streams);
    table.mirror.on(StartReplication{serial}, table.effects);
    const broker::PositionSet missing =
        broker::PositionSet::from_ranges({{1, 3 * kChunks}}).without(table.mirror.positions());
    lost = false;
    number = 0;
    for (Position position = 1; position <= 3 * kChunks && !lost; ++position) {
      if (!missing.contains(position)) continue;
      table.replies.clear();
      table.mirror.on(MirrorFixture::make_batch(++number, MirrorFixture::records(position, "m"), serial), table.now,
                      table.effects);
      lost = table.take_gap();
    }
    if (!lost) table.mirror.on(ReplicationBatch{serial, number + 1, nullptr, true}, table.now, table.effects);
  }
  CHECK(streams == 5);
  CHECK(table.mirror.positions().ranges() == std::vector<broker::PositionRange>{{1, 3 * kChunks}});
}

TEST_CASE("paged out messages stay in memory until their chunk is stored") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "a") + MirrorFixture::records(2, "b")),
                  table.now, table.effects);
  std::vector<broker::ChunkWrite> writes;
  CHECK(table.mirror.page_out(1 << 20, 1 << 20, table.now, writes) != 0);
  CHECK(table.mirror.message_count() == 2);
  CHECK(table.mirror.page_out(1 << 20, 1 << 20, table.now, writes) == 0);
  table.mirror.on_chunk_written(0, 1);
  CHECK(table.mirror.message_count() == 0);
  CHECK(table.mirror.memory().ready_bytes == 0);
  CHECK(table.mirror.positions().count() == 2);
  CHECK(table.mirror.meta().next_position == 3);
}

TEST_CASE("dropping a mirror erases its chunks") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "a")), table.now, table.effects);
  std::vector<broker::ChunkWrite> writes;
  table.mirror.page_out(1 << 20, 1 << 20, table.now, writes);
  const broker::ChunkMeta note = table.mirror.chunks()->meta({table.mirror.ref().id, 0, 1});
  table.mirror.drop(table.wal, table.erased_chunks);
  REQUIRE(table.erased_chunks.size() == 1);
  CHECK(table.erased_chunks.front().first == 1);
  // Recovery finds nothing, even if the store has not erased the chunk yet.
  CHECK(table.recovered_positions({note}).empty());
}

TEST_CASE("a chunk without messages after recovery is erased at the next checkpoint") {
  MirrorFixture table;
  broker::ChunkMeta gone;
  gone.key = {QueueId(7), 0, 3};
  gone.last = 5;
  gone.removed = {~std::uint64_t{0}};
  broker::QueueContents contents;
  contents.next_position = 9;
  contents.storage = std::make_unique<broker::QueueStorage>();
  contents.storage->chunks().put(gone);
  table.mirror.load(std::move(contents));
  std::vector<broker::ChunkMeta> notes;
  std::vector<broker::ChunkKey> erased;
  table.mirror.take_changed_chunks(notes, erased);
  CHECK(erased == std::vector{gone.key});
}

TEST_CASE("dropping a stale chunk that is still being written loses no message") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "m") + MirrorFixture::records(3, "m")),
                  table.now, table.effects);
  std::vector<broker::ChunkWrite> writes;
  table.mirror.page_out(1 << 20, 1 << 20, table.now, writes);
  // Position 2 lies within the chunk's range, but not in the chunk.
  table.mirror.on(MirrorFixture::make_batch(2, MirrorFixture::records(2, "m")), table.now, table.effects);
  CHECK(table.take_gap());
  table.mirror.on(StartReplication{6}, table.effects);
  const std::size_t before = table.wal.bytes();
  const std::string all =
      MirrorFixture::records(1, "m") + MirrorFixture::records(2, "m") + MirrorFixture::records(3, "m");
  table.mirror.on(MirrorFixture::make_batch(1, all, 6), table.now, table.effects);
  table.mirror.on_chunk_written(0, 1);
  CHECK(table.wal.bytes() == before);
  ReplicationBatch last{6, 2, nullptr, true};
  table.mirror.on(last, table.now, table.effects);
  CHECK(table.wal.bytes() - before > all.size() * 2 / 3);
  CHECK(table.mirror.positions().ranges() == std::vector<broker::PositionRange>{{1, 3}});
  CHECK(table.mirror.take_contents().messages.size() == 3);
}

TEST_CASE("a message of a stale chunk that the owner no longer has does not return from the WAL") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "m") + MirrorFixture::records(3, "m")),
                  table.now, table.effects);
  std::vector<broker::ChunkWrite> writes;
  table.mirror.page_out(1 << 20, 1 << 20, table.now, writes);
  table.mirror.on_chunk_written(0, 1);
  table.mirror.on(MirrorFixture::make_batch(2, MirrorFixture::records(2, "m")), table.now, table.effects);
  REQUIRE(table.take_gap());
  table.mirror.on(StartReplication{6}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(2, "m") + MirrorFixture::records(3, "m"), 6),
                  table.now, table.effects);
  table.mirror.on(ReplicationBatch{6, 2, nullptr, true}, table.now, table.effects);
  // The store has erased the chunk.
  CHECK(table.recovered_positions({}) == std::vector<broker::PositionRange>{{2, 3}});
}

TEST_CASE("messages that replace a stale chunk survive a crash while the chunk is still in the store") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  std::string all;
  for (Position position = 1; position <= 3; ++position) all += MirrorFixture::records(position, "m");
  table.mirror.on(MirrorFixture::make_batch(1, all), table.now, table.effects);
  std::vector<broker::ChunkWrite> writes;
  table.mirror.page_out(1 << 20, 1 << 20, table.now, writes);
  table.mirror.on_chunk_written(0, 1);
  broker::WalRecordWriter removed;
  removed.begin({});
  removed.removed(QueueId(7), 2, 2);
  table.mirror.on(MirrorFixture::make_batch(2, removed.take().view()), table.now, table.effects);
  std::vector<broker::ChunkMeta> notes;
  std::vector<broker::ChunkKey> erased;
  table.mirror.take_changed_chunks(notes, erased);
  REQUIRE(notes.size() == 1);
  // The WAL segment is recycled: everything is in the store.
  table.wal.take();
  table.wal.begin({});
  table.mirror.on(MirrorFixture::make_batch(3, MirrorFixture::records(2, "m")), table.now, table.effects);
  table.mirror.on(StartReplication{6}, table.effects);
  SUBCASE("the owner sends all messages of the chunk") {
    table.mirror.on(MirrorFixture::make_batch(1, all, 6), table.now, table.effects);
    CHECK(table.recovered_positions(notes) == std::vector<broker::PositionRange>{{1, 1}, {3, 3}});
    table.mirror.on(ReplicationBatch{6, 2, nullptr, true}, table.now, table.effects);
    CHECK(table.recovered_positions(notes) == std::vector<broker::PositionRange>{{1, 3}});
  }
  SUBCASE("the chunk's messages are removed meanwhile") {
    table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(2, "m"), 6), table.now, table.effects);
    for (const Position gone : {1, 3}) {
      broker::WalRecordWriter writer;
      writer.begin({});
      writer.removed(QueueId(7), gone, gone);
      table.mirror.on(MirrorFixture::make_batch(gone == 1 ? 2 : 3, writer.take().view(), 6), table.now, table.effects);
    }
    CHECK(table.recovered_positions(notes) == std::vector<broker::PositionRange>{{2, 2}});
  }
}

}  // namespace warren::mirror::testing
