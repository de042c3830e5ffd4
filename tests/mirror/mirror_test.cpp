#include "tests/mirror/mirror_fixture.hpp"
#include "tests/mirror/pair.hpp"

#include <doctest/doctest.h>

namespace warren::mirror::testing {

TEST_CASE("a mirror reports its positions and then applies batches") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  REQUIRE(table.replies.size() == 1);
  CHECK(std::get<MirrorPositions>(table.replies.front().content).ranges.empty());
  table.replies.clear();
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "a")), table.now, table.effects);
  CHECK(table.mirror.positions().count() == 1);
  CHECK(table.replies.empty());
}

TEST_CASE("a mirror acknowledges persistent messages after they are durable") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.replies.clear();
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "t", false)), table.now, table.effects);
  table.mirror.on(MirrorFixture::make_batch(2, MirrorFixture::records(2, "p")), table.now, table.effects);
  table.mirror.ack(3, table.replies);
  REQUIRE(table.replies.size() == 1);
  CHECK(std::get<ReplicationAck>(table.replies.front().content).durable == 1);
  CHECK(std::get<ReplicationAck>(table.replies.front().content).received == 2);
  CHECK(table.mirror.has_pending_acks());
  table.mirror.ack(4, table.replies);
  CHECK(std::get<ReplicationAck>(table.replies.back().content).durable == 2);
  CHECK_FALSE(table.mirror.has_pending_acks());
}

TEST_CASE("a mirror acknowledges nothing in a new stream before its earlier contents are durable") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "p")), table.now, table.effects);
  table.mirror.on(StartReplication{6}, table.effects);
  table.replies.clear();
  bool completes = false;
  SUBCASE("the batch writes nothing") { completes = false; }
  SUBCASE("the batch completes the catch-up, and writes a version") { completes = true; }
  table.mirror.on(ReplicationBatch{6, 1, nullptr, completes}, table.now, table.effects);
  table.mirror.ack(3, table.replies);
  REQUIRE(table.replies.size() == 1);
  CHECK(std::get<ReplicationAck>(table.replies.front().content).durable == 0);
  CHECK(table.mirror.has_pending_acks());
  table.mirror.ack(4, table.replies);
  REQUIRE(table.replies.size() == 2);
  CHECK(std::get<ReplicationAck>(table.replies.back().content).durable == 1);
}

TEST_CASE("a mirror rejects gaps, old streams and undecodable records") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(2, MirrorFixture::records(1, "a")), table.now, table.effects);
  CHECK(table.take_gap());
  table.mirror.on(StartReplication{6}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "a"), 5), table.now, table.effects);
  CHECK(table.take_gap());
  CHECK(table.mirror.is_replicating());
  table.mirror.on(MirrorFixture::make_batch(1, "\x09", 6), table.now, table.effects);
  CHECK(table.take_gap());
  CHECK_FALSE(table.mirror.is_replicating());
  CHECK(table.mirror.positions().empty());
}

TEST_CASE("a message that overtakes a catch-up does not prove that the mirror has had the earlier ones") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "a")), table.now, table.effects);
  table.mirror.on(ReplicationBatch{5, 2, nullptr, true}, table.now, table.effects);
  CHECK(table.mirror.known_end() == 2);

  table.mirror.on(StartReplication{6}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(3, "c"), 6), table.now, table.effects);
  CHECK(table.mirror.known_end() == 2);
  table.mirror.on(StartReplication{7}, table.effects);
  CHECK(table.mirror.known_end() == 2);

  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(2, "b"), 7), table.now, table.effects);
  table.mirror.on(ReplicationBatch{7, 2, nullptr, true}, table.now, table.effects);
  CHECK(table.mirror.known_end() == 4);
}

TEST_CASE("a new epoch ends replication and keeps the contents") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "a")), table.now, table.effects);
  table.mirror.set_epoch({QueueId(7), Epoch(2)});
  table.mirror.on(MirrorFixture::make_batch(2, MirrorFixture::records(2, "b")), table.now, table.effects);
  CHECK(table.take_gap());
  CHECK(table.mirror.positions().count() == 1);
}

TEST_CASE("discarded messages are removed from memory, chunks and the WAL") {
  MirroredQueue pair;
  for (std::uint64_t i = 1; i <= 8; ++i) pair.publish(std::to_string(i), i);
  pair.deliver_all();
  pair.page_out_mirror();
  for (std::uint64_t i = 9; i <= 10; ++i) pair.publish(std::to_string(i), i);
  pair.deliver_all();
  REQUIRE(pair.mirror->chunks() != nullptr);
  CHECK_FALSE(pair.mirror->chunks()->empty());
  CHECK(pair.mirror->message_count() != 0);
  std::vector<ReplicationMessage> answers;
  std::vector<broker::ChunkKey> erased;
  MirrorEffects effects{pair.mirror_wal, 2, answers, erased};
  const std::size_t wal_bytes = pair.mirror_wal.bytes();
  pair.mirror->discard(broker::PositionSet::from_ranges({{2, 7}, {10, 10}}), pair.now, effects);
  CHECK(pair.mirror->positions().count() == 3);
  CHECK(pair.mirror_wal.bytes() > wal_bytes);
  CHECK(pair.promote() == std::vector<std::string>{"1", "8", "9"});
}

TEST_CASE("a message has the same remaining time to live on its mirror, whatever the wall clocks say") {
  MirroredQueue pair;
  pair.run(broker::Enqueue{broker::testing::expiring_message("a", 60'000), broker::testing::kPublisherSession,
                           broker::testing::kChannel, 1});
  const Instant deadline = pair.now.instant_ms + 60'000;
  pair.now.wall_s += 90;
  while (pair.deliver_to_mirror()) {}
  const broker::QueueContents contents = pair.mirror->take_contents();
  REQUIRE(contents.messages.size() == 1);
  CHECK(contents.messages.front().deadline == deadline);
}

TEST_CASE("delivered messages are marked as redelivered when the mirror becomes the owner") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  ByteBuffer buffer;
  buffer.extend(16);
  buffer.clear();
  broker::WalRecordWriter delivered;
  delivered.begin(std::move(buffer));
  delivered.delivered(QueueId(7), 0, 1);
  const std::string marks(delivered.take().view());
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "a") + MirrorFixture::records(2, "b") + marks),
                  table.now, table.effects);
  const broker::QueueContents contents = table.mirror.take_contents();
  REQUIRE(contents.messages.size() == 2);
  CHECK(contents.messages.front().redelivered != 0);
  CHECK(contents.messages.back().redelivered == 0);
}

TEST_CASE("a mirror with a table of senders applies a catch-up as a whole") {
  MirrorFixture table;
  broker::WalRecordWriter writer;
  writer.begin({});
  writer.senders(QueueId(7), broker::SenderTable(Epoch(1)));
  const auto senders = writer.take_for_peers();
  table.mirror.on(StartReplication{5}, table.effects);
  table.mirror.on(ReplicationBatch{5, 1, senders, true}, table.now, table.effects);
  REQUIRE(table.mirror.senders() != nullptr);
  table.mirror.on(StartReplication{6}, table.effects);
  table.mirror.on(MirrorFixture::make_batch(1, MirrorFixture::records(1, "a"), 6), table.now, table.effects);
  CHECK(table.mirror.positions().empty());
  SUBCASE("with its last batch") {
    table.mirror.on(ReplicationBatch{6, 2, senders, true}, table.now, table.effects);
    CHECK(table.mirror.positions().count() == 1);
  }
  SUBCASE("unless its shard has no room for it") {
    CHECK(table.mirror.deferred_bytes() != 0);
    table.effects.may_defer = false;
    table.mirror.on(MirrorFixture::make_batch(2, MirrorFixture::records(2, "b"), 6), table.now, table.effects);
    CHECK(table.mirror.positions().count() == 2);
    CHECK(table.mirror.deferred_bytes() == 0);
    table.mirror.on(ReplicationBatch{6, 3, senders, true}, table.now, table.effects);
  }
  SUBCASE("or not at all, if the owner changes") {
    table.mirror.set_epoch({QueueId(7), Epoch(2)});
    CHECK(table.mirror.positions().empty());
  }
  CHECK(table.mirror.senders() != nullptr);
}

namespace {

// A mirror that has caught up once, so that it has a table of senders, and has begun stream 6. Its stored chunk has the
// messages 1 and 3.
struct ReturningMirror : MirrorFixture {
  ReturningMirror() {
    writer.begin({});
    writer.senders(QueueId(7), broker::SenderTable(Epoch(1)));
    senders = writer.take_for_peers();
    writer.begin({});
    mirror.on(StartReplication{5}, effects);
    mirror.on(make_batch(1, records(1, "a") + records(3, "c")), now, effects);
    mirror.on(ReplicationBatch{5, 2, senders, true}, now, effects);
    std::vector<broker::ChunkWrite> writes;
    mirror.page_out(1 << 20, 1 << 20, now, writes);
    mirror.on_chunk_written(0, 1);
    restart(6);
  }
  void restart(ReplicationId id) {
    stream = id;
    batches = 0;
    mirror.on(StartReplication{stream}, effects);
  }
  void receive(std::string_view bytes) {
    mirror.on(make_batch(++batches, bytes, stream), now, effects);
    mirror.check_invariants();
  }
  void complete() { mirror.on(ReplicationBatch{stream, ++batches, senders, true}, now, effects); }

  broker::WalRecordWriter writer;
  broker::PeerRecordsRef senders;
  ReplicationId stream = 0;
  std::uint64_t batches = 0;
};

}  // namespace

TEST_CASE_FIXTURE(ReturningMirror, "a message that a mirror has already changes nothing") {
  receive(records(1, "a") + records(4, "d"));
  complete();
  const std::size_t bytes = mirror.memory().ready_bytes;
  receive(records(3, "c") + records(4, "d"));
  CHECK_FALSE(take_gap());
  CHECK(mirror.memory().ready_bytes == bytes);
}

TEST_CASE_FIXTURE(ReturningMirror, "a conflict with a chunk is found before a catch-up is applied") {
  const broker::MessageRef message = broker::testing::message("twice", 1000);
  SUBCASE("in a record with the message") {}
  SUBCASE("in a record that repeats the message before it") {
    // Only a message with several references is written once.
    writer.enqueue(QueueId(7), 4, broker::MessageRef(message), kNever);
  }
  writer.enqueue(QueueId(7), 2, message, kNever);
  receive(writer.view());
  complete();
  CHECK(take_gap());
  CHECK(mirror.is_stale_chunk(0, 1));
  CHECK(mirror.senders() != nullptr);
}

TEST_CASE_FIXTURE(ReturningMirror, "a stale chunk stays until its last message is removed or catch-up ends") {
  receive(records(2, "b"));
  complete();
  REQUIRE(mirror.is_stale_chunk(0, 1));
  restart(7);
  mirror.discard(broker::PositionSet::from_ranges({{1, 1}}), now, effects);
  CHECK(mirror.is_stale_chunk(0, 1));
  CHECK(erased_chunks.empty());
  mirror.discard(broker::PositionSet::from_ranges({{3, 3}}), now, effects);
  CHECK_FALSE(mirror.is_stale_chunk(0, 1));
  CHECK(erased_chunks.size() == 1);
}

TEST_CASE_FIXTURE(ReturningMirror, "a deferred batch with records of another queue restarts replication") {
  writer.removed(QueueId(8), 1, 3);
  receive(writer.view());
  complete();
  CHECK(take_gap());
  CHECK(mirror.positions().count() == 2);
}

TEST_CASE_FIXTURE(ReturningMirror, "a mirror discards its sender table rather than defer more than 16 MiB") {
  writer.enqueue(QueueId(7), 4, broker::testing::message("large", 16 << 20), kNever);
  receive(writer.view());
  CHECK(mirror.senders() == nullptr);
  CHECK(mirror.positions().contains(4));
}

TEST_CASE_FIXTURE(ReturningMirror, "a mirror ignores deliveries of a priority that the queue does not have") {
  complete();
  writer.delivered(QueueId(7), 1, 3);
  receive(writer.view());
  CHECK(mirror.meta().delivered.empty());
}

TEST_CASE_FIXTURE(ReturningMirror, "a mirror repeats no ack") {
  complete();
  mirror.ack(4, replies);
  replies.clear();
  mirror.ack(5, replies);
  CHECK(replies.empty());
}

TEST_CASE_FIXTURE(ReturningMirror, "a mirror leaves a long body out of the WAL, but not during catch-up") {
  wal.set_direct_body_bytes(0);
  receive(records(4, "m", true, broker::Message::kLargeBytes));
  complete();
  CHECK(wal.direct_runs().empty());
  receive(records(5, "m", true, broker::Message::kLargeBytes));
  CHECK(wal.direct_runs().size() == 1);
}

TEST_CASE_FIXTURE(ReturningMirror, "a mirror with a backlog leaves messages out of the WAL, but not during catch-up") {
  wal.set_direct_after(0);
  complete();
  Position position = 4;
  for (; mirror.chunks()->size() < 16; ++position) {
    receive(records(position, "m"));
    std::vector<broker::ChunkWrite> writes;
    mirror.page_out(1 << 20, 1 << 20, now, writes);
  }
  CHECK(wal.direct_runs().empty());
  SUBCASE("a new message") {
    receive(records(position, "m"));
    CHECK(wal.direct_runs().size() == 1);
  }
  SUBCASE("a message of a catch-up, which an older record may remove") {
    restart(7);
    receive(records(position, "m"));
    complete();
    CHECK(mirror.positions().contains(position));
    CHECK(wal.direct_runs().empty());
  }
}

}  // namespace warren::mirror::testing
