#include "shard/storage/shared_bodies.hpp"

#include <doctest/doctest.h>

#include <initializer_list>
#include <string>

namespace warren::shared_bodies_test {

using namespace warren::shard;
using broker::ChunkKey;
using broker::MessageRef;
using broker::StoredMessage;

namespace {

constexpr std::size_t kSharedBytesMin = broker::Message::kLargeBytes;

// Each has a body of its own.
MessageRef message_of(std::size_t body_bytes) {
  broker::MessageBuilder builder("", "key", std::string_view("\0\0", 2), body_bytes, {});
  builder.append(std::string(body_bytes, 'b'));
  return builder.finish();
}

StoredMessage stored_message(const MessageRef& message, Position position, bool shared = true) {
  return {message, position, kNever, false, shared};
}

// A job that writes one chunk of one queue, which starts with the first message.
StoreJob chunk_job(std::uint64_t queue, std::vector<StoredMessage> messages) {
  StoreJob job;
  const ChunkKey key{QueueId(queue), 0, messages.front().position};
  job.writes.push_back({key, std::move(messages)});
  return job;
}

StoreJob erase_job(std::initializer_list<ChunkKey> keys) {
  StoreJob job;
  job.erased_chunks = keys;
  return job;
}

broker::ChunkMeta chunk_meta(const SharedBodies& bodies, const ChunkKey& key) {
  broker::ChunkMeta note{key, key.first, 1};
  bodies.set_bodies(note);
  return note;
}

}  // namespace

TEST_CASE("a large body in several queues is stored separately, and written for the first of them") {
  SharedBodies bodies(0);
  const MessageRef message = message_of(kSharedBytesMin);
  StoreJob first = chunk_job(1, {stored_message(message, 5)});
  bodies.assign_bodies(first, 0);
  REQUIRE(first.bodies.size() == 1);
  CHECK(first.bodies[0].message.get() == message.get());
  CHECK(first.writes[0].messages[0].shared_body == first.bodies[0].body);
  CHECK(first.bodies[0].body);
  // The last queue with the message.
  StoreJob second = chunk_job(2, {stored_message(message, 9, false)});
  bodies.assign_bodies(second, 0);
  CHECK(second.bodies.empty());
  CHECK(second.writes[0].messages[0].shared_body == first.bodies[0].body);
  CHECK(chunk_meta(bodies, {QueueId(1), 0, 5}).bodies == std::vector<BodyId>{first.bodies[0].body});
  CHECK(chunk_meta(bodies, {QueueId(2), 0, 9}).bodies == std::vector<BodyId>{first.bodies[0].body});
  CHECK(chunk_meta(bodies, {QueueId(2), 0, 10}).bodies.empty());
}

TEST_CASE("small bodies, and bodies in only one queue, are stored with their messages") {
  SharedBodies bodies(0);
  StoreJob job = chunk_job(
      1, {stored_message(message_of(kSharedBytesMin - 1), 1), stored_message(message_of(kSharedBytesMin), 2, false)});
  bodies.assign_bodies(job, 0);
  CHECK(job.bodies.empty());
  for (const StoredMessage& one : job.writes[0].messages) CHECK_FALSE(one.shared_body);
  CHECK(bodies.bodies() == 0);
}

TEST_CASE("place() only looks at the new chunks of a job") {
  SharedBodies bodies(0);
  const MessageRef message = message_of(kSharedBytesMin);
  StoreJob job = chunk_job(1, {stored_message(message, 1)});
  job.writes.push_back({ChunkKey{QueueId(2), 0, 1}, {stored_message(message, 1)}});
  bodies.assign_bodies(job, 1);
  CHECK_FALSE(job.writes[0].messages[0].shared_body);
  CHECK(job.writes[1].messages[0].shared_body);
}

TEST_CASE("a chunk that replaces an erased one with the same key in one job keeps its own bodies") {
  SharedBodies bodies(0);
  const MessageRef former = message_of(kSharedBytesMin);
  const MessageRef both = message_of(kSharedBytesMin);
  StoreJob first = chunk_job(1, {stored_message(former, 1), stored_message(both, 2)});
  bodies.assign_bodies(first, 0);
  StoreJob second = chunk_job(1, {stored_message(both, 1), stored_message(message_of(kSharedBytesMin), 2)});
  bodies.assign_bodies(second, 0);
  second.erased_chunks = {{QueueId(1), 0, 1}};
  bodies.release(second);
  CHECK(second.erased_bodies == std::vector<BodyId>{first.bodies[0].body});
  CHECK(chunk_meta(bodies, {QueueId(1), 0, 1}).bodies.size() == 2);
  CHECK(bodies.bodies() == 2);
}

TEST_CASE("a body is erased with the last chunk that refers to it") {
  SharedBodies bodies(0);
  const MessageRef message = message_of(kSharedBytesMin);
  // Two messages of one chunk count as one reference.
  StoreJob first = chunk_job(1, {stored_message(message, 1), stored_message(message, 2)});
  StoreJob second = chunk_job(2, {stored_message(message, 1)});
  bodies.assign_bodies(first, 0);
  bodies.assign_bodies(second, 0);
  StoreJob erase = erase_job({{QueueId(1), 0, 1}, {QueueId(7), 0, 1}});
  bodies.release(erase);
  CHECK(erase.erased_bodies.empty());
  StoreJob last = erase_job({{QueueId(2), 0, 1}});
  bodies.release(last);
  CHECK(last.erased_bodies == std::vector<BodyId>{first.bodies[0].body});
  CHECK(bodies.bodies() == 0);
  StoreJob again = erase_job({{QueueId(2), 0, 1}});
  bodies.release(again);
  CHECK(again.erased_bodies.empty());
}

TEST_CASE("a message whose body was erased is written again, with another id") {
  SharedBodies bodies(0);
  const MessageRef message = message_of(kSharedBytesMin);
  StoreJob first = chunk_job(1, {stored_message(message, 1)});
  bodies.assign_bodies(first, 0);
  StoreJob erase = erase_job({{QueueId(1), 0, 1}});
  bodies.release(erase);
  REQUIRE(erase.erased_bodies.size() == 1);
  StoreJob second = chunk_job(2, {stored_message(message, 1)});
  bodies.assign_bodies(second, 0);
  REQUIRE(second.bodies.size() == 1);
  CHECK(second.bodies[0].body > first.bodies[0].body);
  StoreJob third = chunk_job(3, {stored_message(message, 1, false)});
  bodies.assign_bodies(third, 0);
  CHECK(third.writes[0].messages[0].shared_body == second.bodies[0].body);
}

TEST_CASE("bodies that have left memory are forgotten, and their records stay") {
  SharedBodies bodies(0);
  for (Position position = 1; position <= 100; ++position) {
    StoreJob job = chunk_job(1, {stored_message(message_of(kSharedBytesMin), position)});
    bodies.assign_bodies(job, 0);
    CHECK(job.bodies.size() == 1);
  }
  CHECK(bodies.remembered() <= 16);
  CHECK(bodies.bodies() == 100);
  StoreJob erase = erase_job({{QueueId(1), 0, 1}, {QueueId(1), 0, 100}});
  bodies.release(erase);
  CHECK(erase.erased_bodies.size() == 2);
}

TEST_CASE("a body of any size is written once for a message and those that are derived from it") {
  SharedBodies bodies(0);
  const MessageRef message = message_of(20 << 20);
  StoreJob first = chunk_job(1, {stored_message(message, 1)});
  bodies.assign_bodies(first, 0);
  StoreJob second = chunk_job(2, {stored_message(broker::with_traits(*message, {.dead_lettered = true}), 1)});
  bodies.assign_bodies(second, 0);
  CHECK(second.bodies.empty());
  CHECK(second.repeated_bytes == (20 << 20) - (1 << 10));
  CHECK(second.writes[0].messages[0].shared_body == first.bodies[0].body);
}

TEST_CASE("each shard gives its own ids, above those that recovery found") {
  SharedBodies zero(0);
  SharedBodies three(3);
  const MessageRef message = message_of(kSharedBytesMin);
  StoreJob of_zero = chunk_job(1, {stored_message(message, 1)});
  StoreJob of_three = chunk_job(1, {stored_message(message, 1)});
  zero.assign_bodies(of_zero, 0);
  three.assign_bodies(of_three, 0);
  CHECK(shard_of(of_zero.bodies[0].body) == 0);
  CHECK(shard_of(of_three.bodies[0].body) == 3);
  SharedBodies later(3);
  later.restore(RecoveredBodies{of_three.bodies[0].body.value + 41, {}});
  StoreJob next = chunk_job(1, {stored_message(message, 1)});
  later.assign_bodies(next, 0);
  CHECK(next.bodies[0].body.value == of_three.bodies[0].body.value + 42);
}

TEST_CASE("recovered references count, and pinned bodies are never erased") {
  SharedBodies bodies(0);
  bodies.restore(RecoveredBodies{9, {BodyId(8)}});
  bodies.restore(broker::ChunkMeta{{QueueId(1), 0, 1}, 1, 1, 0, kNever, {}, {BodyId(8), BodyId(9)}});
  bodies.restore(broker::ChunkMeta{{QueueId(2), 0, 1}, 1, 1, 0, kNever, {}, {BodyId(9)}});
  bodies.restore(broker::ChunkMeta{{QueueId(3), 0, 1}, 1, 1});
  CHECK(chunk_meta(bodies, {QueueId(2), 0, 1}).bodies == std::vector<BodyId>{BodyId(9)});
  StoreJob one = erase_job({{QueueId(1), 0, 1}, {QueueId(3), 0, 1}});
  bodies.release(one);
  CHECK(one.erased_bodies.empty());
  StoreJob two = erase_job({{QueueId(2), 0, 1}});
  bodies.release(two);
  CHECK(two.erased_bodies == std::vector<BodyId>{BodyId(9)});
}

}  // namespace warren::shared_bodies_test
