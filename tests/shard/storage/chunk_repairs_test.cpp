#include "shard/storage/chunk_repairs.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::chunk_repairs_test {

using namespace warren::shard;
using shard::testing::kLocalNode;
using shard::testing::kPeerNode;

namespace {

// A node with a replica of a mirrored queue, whose messages have the letters of `keys` as their routing keys.
struct Replica : shard::testing::MirroredHostFixture {
  explicit Replica(std::string_view keys) {
    storage.enabled = true;
    storage.chunk_bytes = 5000;
    wal.begin({});
    queue = catalog.queue(host_queue("q"))->ref;
    for (const char key : keys)
      run(queue.id, broker::Enqueue{broker::testing::message(std::string(1, key), 900),
                                    broker::testing::kPublisherSession, broker::testing::kChannel});
  }
  void page_out() {
    host.paging().page_out(1 << 20, now, job);
    host.on_job_committed(job);
    REQUIRE(job.writes.size() == 1);
  }
  RepairEffects repair_effects() { return {sent, loads, log}; }
  void step() { repairs.step(now, repair_effects()); }
  // Handles what the other node has sent, with the reads that this needs.
  void receive_from(Replica& other) {
    for (const mirror::OutboundReplication& one : std::exchange(other.sent, {}))
      CHECK(repairs.on_replication(kPeerNode, one.message, now, repair_effects()));
    for (const broker::ChunkRequest& load : std::exchange(loads, {}))
      repairs.on_chunk_loaded({load, job.writes.at(0).messages, {}}, now, repair_effects());
    step();
  }

  QueueRef queue;
  StoreJob job;
  ChunkRepairs repairs{catalog, host, kLocalNode, 100};
  std::vector<mirror::OutboundReplication> sent;
};

// The first message stays in memory. The chunk with the other two is corrupt.
struct DamagedReplica : Replica {
  DamagedReplica() : Replica("abc") {
    page_out();
    REQUIRE(job.writes.front().messages.size() == 2);
  }

  // Returns whether the reader waits.
  bool read(bool for_scrub = false, persist::IoErrorKind kind = persist::IoErrorKind::corrupt) {
    const broker::ChunkPurpose purpose = for_scrub ? broker::ChunkPurpose(broker::ForScrub{}) : broker::ForQueue{};
    ChunkReply reply{{.queue = queue, .priority = 0, .first = job.writes.front().key.first, .purpose = purpose},
                     {},
                     persist::IoError{kind, "corrupt"}};
    const bool waits = repairs.on_damaged(reply);
    step();
    return waits;
  }
  void answer_second_read(bool is_intact) {
    REQUIRE(loads.size() == 1);
    ChunkReply reply{std::exchange(loads, {}).front(), {}, {}};
    if (is_intact) {
      reply.messages = job.writes.front().messages;
    } else {
      reply.error = persist::IoError{persist::IoErrorKind::corrupt, "corrupt"};
      CHECK_FALSE(repairs.on_damaged(reply));
    }
    repairs.on_chunk_loaded(reply, now, repair_effects());
    step();
  }
  void ask(Replica& other) {
    other.receive_from(*this);
    receive_from(other);
  }
  std::vector<broker::ChunkWrite> take_rewrites() {
    std::vector<broker::ChunkWrite> rewrites;
    repairs.take_rewrites(rewrites);
    return rewrites;
  }
};

std::string keys_of(const std::vector<broker::StoredMessage>& messages) {
  std::string keys;
  for (const broker::StoredMessage& one : messages) keys += one.message->routing_key();
  return keys;
}

}  // namespace

TEST_CASE_FIXTURE(DamagedReplica,
                  "the reader of a damaged chunk gets the messages of another copy, and so does the store") {
  Replica other("abcd");
  SUBCASE("from its memory") {}
  SUBCASE("from its store") { other.page_out(); }
  CHECK(read());
  CHECK(repairs.take_replies().empty());
  ask(other);
  const std::vector<ChunkReply> replies = repairs.take_replies();
  REQUIRE(replies.size() == 1);
  CHECK_FALSE(replies.front().error);
  CHECK(keys_of(replies.front().messages) == "bc");
  CHECK(keys_of(take_rewrites().at(0).messages) == "bc");
  CHECK(take_rewrites().empty());
  CHECK(repairs.counts().repaired_chunks == 1);
  CHECK(repairs.idle());
}

TEST_CASE_FIXTURE(DamagedReplica, "a chunk that cannot be read is written again from another replica") {
  Replica other("abc");
  CHECK_FALSE(read(false, persist::IoErrorKind::failed));
  ask(other);
  CHECK(keys_of(take_rewrites().at(0).messages) == "bc");
  CHECK(take_rewrites().empty());
  CHECK(repairs.idle());
}

TEST_CASE_FIXTURE(DamagedReplica, "a chunk that cannot be read loses no message, and repeated reads are logged once") {
  Replica other("a");
  log.clear();
  for (int time = 0; time < 3; ++time) {
    CHECK_FALSE(read(false, persist::IoErrorKind::failed));
    ask(other);
  }
  CHECK(repairs.take_replies().empty());
  CHECK(take_rewrites().empty());
  CHECK(log.size() == 1);
  CHECK(repairs.counts().damaged_chunks == 1);
}

TEST_CASE_FIXTURE(DamagedReplica, "only the messages that no replica has are lost") {
  Replica other("ab");
  read();
  ask(other);
  answer_second_read(false);
  const std::vector<ChunkReply> replies = repairs.take_replies();
  REQUIRE(replies.size() == 1);
  CHECK(replies.front().error);
  CHECK(keys_of(replies.front().messages) == "b");
  CHECK(repairs.counts().repaired_chunks == 0);
  CHECK(repairs.idle());
}

TEST_CASE_FIXTURE(DamagedReplica, "a reader waits for a replica that does not answer, which is asked again") {
  read();
  step();
  CHECK(sent.size() == 1);
  now.instant_ms = repairs.deadline();
  step();
  CHECK(sent.size() == 2);
  now.instant_ms += 600'000;
  step();
  CHECK(repairs.take_replies().empty());
  CHECK_FALSE(repairs.idle());
}

TEST_CASE_FIXTURE(DamagedReplica, "a scrub starts a repair without waiting for it") {
  CHECK_FALSE(read(true));
  SUBCASE("whose source answers at once") {}
  SUBCASE("whose source answers late") {
    sent.clear();
    now.instant_ms += 600'000;
    step();
  }
  Replica other("abc");
  ask(other);
  CHECK(keys_of(take_rewrites().at(0).messages) == "bc");
  CHECK(take_rewrites().empty());
  CHECK(repairs.take_replies().empty());
  CHECK(repairs.idle());
}

TEST_CASE_FIXTURE(DamagedReplica, "a chunk whose messages have left during its repair is not written again") {
  Replica other("abc");
  read(true);
  ask(other);
  run(queue.id, broker::Purge{broker::testing::kConsumerSession, broker::testing::kChannel});
  CHECK(take_rewrites().empty());
  CHECK(repairs.idle());
}

TEST_CASE_FIXTURE(DamagedReplica, "a repair stays open and answers reads until its rewrite is durable") {
  Replica other("abc");
  read(true);
  ask(other);
  CHECK(take_rewrites().size() == 1);
  CHECK(repairs.open_repairs().contains(queue.id));
  CHECK(read());
  CHECK(keys_of(repairs.take_replies().at(0).messages) == "bc");
  CHECK(take_rewrites().empty());
  CHECK(repairs.open_repairs().empty());
}

TEST_CASE_FIXTURE(DamagedReplica, "a read that is older than a finished repair loses no message") {
  Replica released("");
  CHECK(read());
  ask(released);
  CHECK(repairs.take_replies().empty());
  answer_second_read(true);
  const ChunkReply reply = repairs.take_replies().at(0);
  CHECK_FALSE(reply.error);
  CHECK(keys_of(reply.messages) == "bc");
}

TEST_CASE("repairs that must take turns stay open until the last chunk is written again") {
  const std::string keys(500, 'k');
  Replica damaged(keys);
  damaged.host.paging().page_out(1 << 20, damaged.now, damaged.job);
  damaged.host.on_job_committed(damaged.job);
  for (const broker::ChunkWrite& write : damaged.job.writes) {
    ChunkReply reply{{.queue = damaged.queue, .priority = 0, .first = write.key.first, .purpose = broker::ForScrub{}},
                     {},
                     persist::IoError{persist::IoErrorKind::corrupt, "corrupt"}};
    damaged.repairs.on_damaged(reply);
  }
  const std::size_t chunks = damaged.job.writes.size();

  // The other replica does not answer.
  std::set<Position> asked;
  for (int turn = 0; turn < 6; ++turn) {
    damaged.step();
    CHECK(damaged.sent.size() < chunks);
    for (const mirror::OutboundReplication& one : std::exchange(damaged.sent, {}))
      asked.insert(std::get<mirror::RepairRequest>(one.message.content).ranges.front().first);
    damaged.now.instant_ms += 10'000;
  }
  CHECK(asked.size() == chunks);

  Replica other(keys);
  std::vector<broker::ChunkWrite> rewrites;
  for (int round = 0; round < 20 && damaged.repairs.open_repairs().contains(damaged.queue.id); ++round) {
    other.receive_from(damaged);
    damaged.receive_from(other);
    damaged.repairs.take_rewrites(rewrites);
  }
  CHECK(rewrites.size() == chunks);
  CHECK(damaged.repairs.counts().damaged_chunks == chunks);
  CHECK(damaged.repairs.idle());
}

TEST_CASE("a node supplies its chunks also to a merge of its own") {
  Replica replica("abc");
  replica.page_out();
  const Position first = replica.job.writes.front().key.first;
  const mirror::ReplicationMessage request{replica.queue, mirror::RepairRequest{7, {{first, first}}}};
  CHECK(replica.repairs.on_replication(kLocalNode, request, replica.now, replica.repair_effects()));
  replica.repairs.on_chunk_loaded({replica.loads.at(0), replica.job.writes.front().messages, {}}, replica.now,
                                  replica.repair_effects());
  CHECK((std::get<mirror::RepairResponse>(replica.sent.at(0).message.content).records != nullptr));
}

}  // namespace warren::chunk_repairs_test
