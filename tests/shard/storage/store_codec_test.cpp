#include "shard/storage/store_codec.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "tests/broker/queue/storage/bytes.hpp"

namespace warren::store_codec_test {

using namespace warren::shard;
using broker::ChunkMeta;
using broker::QueueMeta;
using broker::StoredMessage;
using broker::testing::literal;
using broker::testing::random_bytes;
using broker::testing::random_message;
using broker::testing::same_message;

namespace {

template <class Value>
std::string encoded(const Value& value) {
  return SplicedBytes(encode(value)).joined();
}

const std::string kCheckpointKey = checkpoint_key(3);
const std::string kQueueKey = queue_meta_key(QueueId(1));
const std::string kChunkKey = chunk_key({QueueId(1), 2, 100});

}  // namespace

TEST_CASE("keys and values have the documented format") {
  CHECK(checkpoint_key(258) == literal("checkpoint\x00\x00\x01\x02"));
  CHECK(queue_meta_key(QueueId(259)) == literal("\x00\x00\x00\x00\x00\x00\x01\x03"));
  CHECK(chunk_key({QueueId(1), 9, 300}) ==
        literal("\x00\x00\x00\x00\x00\x00\x00\x01\x09\x00\x00\x00\x00\x00\x00\x01\x2c"));
  CHECK(encoded(Checkpoint{1, 300, 5}) == literal("\xac\x02\x05"));
  CHECK(encoded(QueueMeta{QueueId(1), 300, {0, 7}}) == literal("\xac\x02\x02\x00\x07"));
  CHECK(encoded(ChunkMeta{{QueueId(1), 0, 10}, 13, 4, 300, 0, {0x0102}}) ==
        literal("\x03\x04\xac\x02\x01\x01\x00\x00\x00\x00\x00\x00\x01\x02"));
  const broker::MessageRef message = broker::make_message("", "k", literal("\x00\x00"), "b", {.persistent = true});
  const std::string record = literal("\x01\x00\x02\x01\x00\x01k\x00\x00") + "b";
  CHECK(encoded(std::vector<StoredMessage>{{message, 300, kNever, false}, {message, 302, 4, true}}) ==
        literal("\xac\x02\x00\x00") + record + literal("\x02\x05\x01") + record);
}

TEST_CASE("chunk keys sort by queue, priority and position") {
  std::vector<broker::ChunkKey> keys;
  for (const std::uint64_t queue : {1u, 2u, 256u})
    for (const broker::Priority priority : {0, 1, 200, 255})
      for (const Position first : {1u, 255u, 256u, 70'000u}) keys.push_back({QueueId(queue), priority, first});
  std::vector<std::string> bytes;
  for (const broker::ChunkKey& key : keys) bytes.push_back(chunk_key(key));
  CHECK(std::ranges::is_sorted(keys));
  CHECK(std::ranges::is_sorted(bytes));
}

TEST_CASE("encoded values are decoded to the same") {
  Rng rng(1);
  for (int round = 0; round < 500; ++round) {
    const Checkpoint checkpoint{static_cast<std::uint32_t>(rng.next()), rng.next(), rng.next()};
    const auto again = decode_checkpoint(checkpoint_key(checkpoint.shard), encoded(checkpoint));
    REQUIRE(again);
    CHECK((again->shard == checkpoint.shard && again->segment == checkpoint.segment &&
           again->position == checkpoint.position));

    QueueMeta queue{QueueId(rng.next()), rng.next(), {}};
    for (std::uint64_t i = rng.below(12); i > 0; --i) queue.delivered.push_back(rng.below(1000));
    const auto queue_again = decode_queue_meta(queue_meta_key(queue.queue), encoded(queue));
    REQUIRE(queue_again);
    CHECK((queue_again->queue == queue.queue && queue_again->next_position == queue.next_position &&
           queue_again->delivered == queue.delivered));

    ChunkMeta note{{QueueId(rng.next()), static_cast<broker::Priority>(rng.below(256)), 1 + rng.below(1u << 30)}};
    note.last = note.key.first + rng.below(5000);
    note.messages = 1 + static_cast<std::uint32_t>(rng.below(note.last - note.key.first + 1));
    note.body_bytes = rng.next();
    note.earliest_deadline = rng.one_in(2) ? kNever : 12345;
    if (rng.one_in(2)) note.removed.assign((note.last - note.key.first) / 64 + 1, rng.next());
    const auto note_again = decode_chunk_meta(chunk_key(note.key), encoded(note));
    REQUIRE(note_again);
    CHECK((note_again->key == note.key && note_again->last == note.last && note_again->messages == note.messages &&
           note_again->body_bytes == note.body_bytes && note_again->earliest_deadline == note.earliest_deadline &&
           note_again->removed == note.removed));
  }
}

TEST_CASE("messages of a chunk are decoded to the same") {
  Rng rng(2);
  for (int round = 0; round < 100; ++round) {
    std::vector<StoredMessage> messages, again;
    Position position = rng.below(1000);
    for (std::uint64_t i = 1 + rng.below(10); i > 0; --i)
      messages.push_back({random_message(rng), position += 1 + rng.below(300),
                          rng.one_in(2) ? kNever : static_cast<WallMs>(rng.below(1u << 30)), rng.one_in(2)});
    const std::string bytes = encoded(messages);
    REQUIRE(decode_messages(bytes, again));
    REQUIRE(again.size() == messages.size());
    for (std::size_t i = 0; i < messages.size(); ++i) {
      CHECK(same_message(*again[i].message, *messages[i].message));
      CHECK((again[i].position == messages[i].position && again[i].deadline == messages[i].deadline &&
             again[i].redelivered == messages[i].redelivered));
    }
    // Truncated bytes are invalid, except between two messages.
    std::vector<StoredMessage> part;
    CHECK_FALSE(decode_messages(std::string_view(bytes).substr(0, bytes.size() - 1), part));
    CHECK(part.size() == messages.size() - 1);
  }
}

TEST_CASE("truncated or extended keys and values are rejected") {
  const std::string checkpoint = encoded(Checkpoint{3, 300, 300});
  const std::string queue = encoded(QueueMeta{QueueId(1), 300, {1, 300}});
  const std::string chunk = encoded(ChunkMeta{{QueueId(1), 2, 100}, 200, 3, 300, 0, {1, 2}});
  CHECK(decode_checkpoint(kCheckpointKey, checkpoint));
  CHECK(decode_queue_meta(kQueueKey, queue));
  CHECK(decode_chunk_meta(kChunkKey, chunk));
  CHECK_FALSE(decode_checkpoint(kCheckpointKey, checkpoint + "x"));
  CHECK_FALSE(decode_queue_meta(kQueueKey, queue + "x"));
  CHECK_FALSE(decode_chunk_meta(kChunkKey, chunk + "x"));
  for (std::size_t length = 0; length < checkpoint.size(); ++length)
    CHECK_FALSE(decode_checkpoint(kCheckpointKey, checkpoint.substr(0, length)));
  for (std::size_t length = 0; length < queue.size(); ++length)
    CHECK_FALSE(decode_queue_meta(kQueueKey, queue.substr(0, length)));
  for (std::size_t length = 0; length < chunk.size(); ++length)
    CHECK_FALSE(decode_chunk_meta(kChunkKey, chunk.substr(0, length)));
  for (const std::string& key : {kCheckpointKey, kQueueKey, kChunkKey}) {
    for (std::size_t length = 0; length < key.size(); ++length) {
      CHECK_FALSE(decode_checkpoint(key.substr(0, length), checkpoint));
      CHECK_FALSE(decode_chunk_meta(key.substr(0, length), chunk));
      if (length != kQueueKey.size()) CHECK_FALSE(decode_queue_meta(key.substr(0, length), queue));
    }
    CHECK_FALSE(decode_chunk_meta(key + "x", chunk));
  }
}

TEST_CASE("impossible numbers are rejected before memory is allocated for them") {
  const std::string huge = literal("\xff\xff\xff\xff\xff\xff\xff\xff\x7f");
  CHECK_FALSE(decode_queue_meta(kQueueKey, literal("\x01") + huge));              // priorities
  CHECK_FALSE(decode_queue_meta(kQueueKey, literal("\x01\x81\x02")));             // 257 priorities
  CHECK_FALSE(decode_chunk_meta(kChunkKey, huge + literal("\x01\x01\x00\x00")));  // span
  CHECK_FALSE(decode_chunk_meta(kChunkKey, literal("\x05\x01\x01\x00") + huge));  // words
  CHECK_FALSE(decode_chunk_meta(kChunkKey, literal("\x05\x00\x01\x00\x00")));     // no message
  CHECK_FALSE(decode_chunk_meta(kChunkKey, literal("\x05\x07\x01\x00\x00")));     // more than positions
  CHECK_FALSE(decode_chunk_meta(chunk_key({QueueId(1), 2, 0}), literal("\x05\x01\x01\x00\x00")));
  CHECK_FALSE(decode_chunk_meta(chunk_key({QueueId(1), 2, ~Position{0}}), literal("\x05\x01\x01\x00\x00")));
}

TEST_CASE("random bytes are rejected, or decoded within bounds") {
  Rng rng(3);
  for (int round = 0; round < 20'000; ++round) {
    const std::string bytes = random_bytes(rng, 40);
    if (const auto note = decode_chunk_meta(kChunkKey, bytes)) {
      CHECK(note->removed.size() <= (note->last - note->key.first) / 64 + 1);
      CHECK(note->messages <= note->last - note->key.first + 1);
    }
    if (const auto note = decode_queue_meta(kQueueKey, bytes)) CHECK(note->delivered.size() <= 40);
    std::vector<StoredMessage> messages;
    decode_messages(bytes, messages);
    for (const StoredMessage& one : messages) CHECK(one.message);
  }
}

TEST_CASE("the WAL progress, the replica state and the damage mark keep their format") {
  const WalProgress progress{258, 300, 5, true};
  CHECK(progress_key(258) == literal("progress\x00\x00\x01\x02"));
  CHECK(encoded(progress) == literal("\xac\x02\x05\x01"));
  CHECK(decode_progress(progress_key(258), encoded(progress)) == progress);
  CHECK_FALSE(decode_progress(progress_key(258), encoded(progress) + "x"));
  const broker::ReplicaState damaged{{Epoch(2), 300}, broker::Trust::damaged};
  CHECK(replica_state_key(QueueId(1)) == kQueueKey + "s");
  CHECK(encoded(damaged) == literal("\x02\xac\x02\x01"));
  CHECK(decode_replica_state(replica_state_key(QueueId(1)), encoded(damaged)).value().state == damaged);
  CHECK_FALSE(decode_replica_state(kQueueKey, encoded(damaged)));
  CHECK(decode_damage(encode_damage(QueueId(300)).view()) == QueueId(300));
}

TEST_CASE("a replica that comes from the store is not verified") {
  const broker::ReplicaState verified{{Epoch(2), 300}, broker::Trust::verified};
  CHECK(decode_replica_state(replica_state_key(QueueId(1)), encoded(verified)).value().state ==
        broker::ReplicaState{verified.version, broker::Trust::unverified});
}

}  // namespace warren::store_codec_test
