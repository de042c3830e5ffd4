#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::broker::testing {
namespace {

struct MirroredQueue : QueueFixture {
  MirroredQueue() {
    ByteBuffer blank;
    blank.extend(64);
    blank.clear();
    replication.begin(std::move(blank));
    effects.replication = &replication;
    queue.set_mirrored(true);
  }
  // Returns the replication records since the last call: "enqueue 1, settled 1-2".
  std::string records() {
    const ByteBuffer bytes = replication.take();
    std::string text;
    WalRecordReader walk(bytes.view());
    while (const WalRecord* record = walk.next()) {
      if (!text.empty()) text += ", ";
      static constexpr std::string_view kWords[] = {"", "", "enqueue", "again", "settled", "delivered", ""};
      text += std::string(kWords[static_cast<std::size_t>(record->tag)]) + ' ' + std::to_string(record->first);
      if (record->last != record->first) text += '-' + std::to_string(record->last);
    }
    CHECK(walk.ok());
    ByteBuffer blank;
    blank.extend(64);
    blank.clear();
    replication.begin(std::move(blank));
    return text;
  }

  WalRecordWriter replication;
};

}  // namespace

TEST_CASE("mirrors get records of transient messages too, and of their deliveries and removals") {
  MirroredQueue f;
  f.publish_all({"a", "b", "c"});
  CHECK(f.records() == "enqueue 1, enqueue 2, enqueue 3");
  f.get(true);
  CHECK(f.records() == "settled 1");
  f.get(false);
  CHECK(f.records() == "delivered 2");
  f.ack(2, 2, AckOutcome::acked);
  CHECK(f.records() == "settled 2");
  f.run(Purge{kConsumerSession, kChannel});
  CHECK(f.records() == "settled 3");
}

TEST_CASE("a message that is published as redelivered gets a delivered record") {
  MirroredQueue f;
  f.run(Enqueue{message("a"), kPublisherSession, kChannel, 1, true});
  CHECK(f.records() == "enqueue 1, delivered 1");
}

TEST_CASE("publishes to a mirrored queue are confirmed only after the mirrors have them") {
  MirroredQueue f;
  f.publish(message("a"), 1);
  CHECK(f.take_events<PublishConfirmed>().empty());
  CHECK(f.events_when_durable.size() == 1);
}

TEST_CASE("each epoch numbers its messages from its own first position") {
  QueueFixture first;
  first.publish("a");
  QueueFixture third({}, Epoch(3));
  third.queue.messages().load(first.queue.take_contents());
  third.publish("b");
  const GetReply reply = third.get();
  CHECK(reply.queue.epoch == Epoch(3));
  CHECK(reply.position == 1);
  CHECK(third.get().position == (Position{2} << kEpochBits) + 1);
}

TEST_CASE("a new owner takes over all messages, unacked ones included") {
  MirroredQueue f;
  f.publish_all({"a", "b", "c"});
  f.get(false);
  QueueContents contents = f.queue.take_contents();
  CHECK(contents.next_position == 4);
  QueueFixture next;
  next.queue.messages().load(std::move(contents));
  CHECK(next.get_all() == "a* b c");
  next.publish("d");
  CHECK(next.get(false).position == 4);
}

TEST_CASE("an unacked message in a chunk is marked as delivered when the contents are taken") {
  QueueFixture plain;
  plain.publish_all({"a", "b"});
  std::vector<ChunkWrite> writes;
  REQUIRE(plain.queue.messages().flush_to_chunks(1, 1, 1 << 20, 1 << 20, plain.now, writes));
  REQUIRE(writes.size() == 1);
  plain.get(false);
  plain.queue.messages().on_chunk_written(0, 1);
  const QueueContents contents = plain.queue.take_contents();
  REQUIRE(contents.messages.size() == 1);
  REQUIRE(contents.storage != nullptr);
  CHECK(contents.storage->was_delivered(0, 1));
  CHECK_FALSE(contents.storage->was_delivered(0, 2));
}

}  // namespace warren::broker::testing
