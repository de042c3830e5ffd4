// Queues and mirrors on one host that are compared with another node.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::queue_host_verify_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kPublisherSession;
using broker::testing::message;

namespace {

// A batch with messages "m" at 1 to `count`.
mirror::ReplicationBatch batch_with(QueueId queue, mirror::ReplicationId serial, Position count) {
  ByteBuffer buffer;
  buffer.extend(64);
  buffer.clear();
  broker::WalRecordWriter writer;
  writer.begin(std::move(buffer));
  for (Position position = 1; position <= count; ++position) writer.enqueue(queue, position, message("m", 900), kNever);
  return {serial, 1, writer.take_for_peers(), true};
}

struct VerifyFixture : testing::MirroredHostFixture {
  VerifyFixture() {
    storage.chunk_bytes = 2000;
    ByteBuffer buffer;
    buffer.extend(64);
    buffer.clear();
    wal.begin(std::move(buffer));
  }
  // Pages out all that can leave memory. The store has it at once.
  StoreJob page_out() {
    StoreJob job;
    host.paging().page_out(1 << 20, now, job);
    host.on_job_committed(job);
    return job;
  }
  // Reads the requested chunks.
  void read(const StoreJob& job) {
    for (const broker::ChunkRequest& load : std::exchange(loads, {})) {
      CHECK(load.is<broker::ForDigest>());
      const auto write = std::ranges::find_if(job.writes, [&](const broker::ChunkWrite& one) {
        return one.key == broker::ChunkKey{load.queue.id, load.priority, load.first};
      });
      REQUIRE(write != job.writes.end());
      CHECK(host.on_chunk_loaded({load, write->messages, {}}, now, effects) == 0);
      CHECK(host.has_work());
      end_batch();
    }
  }
};

}  // namespace

TEST_CASE("the request for positions follows the queue's earlier changes in the same batch") {
  VerifyFixture world;
  const QueueId queue = world.host_queue("q");
  world.run_catch_up(queue);
  broker::QueueCommand command = broker::Enqueue{message("m"), kPublisherSession, kChannel, 0};
  CHECK(world.host.verify(queue, world.now.instant_ms + 1000));
  CHECK(shard::testing::step_one(world.host, world.catalog.queue(queue)->ref, std::move(command), world.now,
                                 world.effects));
  world.outbound_replication.clear();
  world.end_batch();
  REQUIRE(world.outbound_replication.size() == 3);
  const auto& batch = std::get<mirror::ReplicationBatch>(world.outbound_replication[0].message.content);
  const auto& request = std::get<mirror::PositionsRequest>(world.outbound_replication[1].message.content);
  CHECK(request.replication_id == batch.replication_id);
  CHECK(request.last_batch == batch.number);
  CHECK(std::get<mirror::DigestRequest>(world.outbound_replication[2].message.content).first == 1);
  CHECK_FALSE(world.host.verify(QueueId(99), 1000));
}

TEST_CASE("an owner reads its chunks one after the other") {
  VerifyFixture world;
  world.storage.enabled = true;
  const QueueId queue = world.host_queue("q");
  world.run_catch_up(queue);
  for (int number = 0; number < 10; ++number)
    world.run(queue, broker::Enqueue{message("m", 900), kPublisherSession, kChannel, 0});
  const StoreJob job = world.page_out();
  REQUIRE(job.writes.size() > 2);
  CHECK(world.host.verify(queue, world.now.instant_ms + 1000));
  world.end_batch();
  const auto request = world.last_sent<mirror::PositionsRequest>();
  world.receive(queue, mirror::PositionsResponse{request.verification_id, true, {{1, 10}}, true});
  mirror::DigestResponse digests{request.verification_id, 1, {}};
  for (Position position = 1; position <= 10; ++position)
    digests.digests.push_back({position, mirror::digest_of(*message("m", 900))});
  world.receive(queue, digests);
  for (std::size_t reads = 0; !world.loads.empty() && reads <= job.writes.size(); ++reads) world.read(job);
  const mirror::Verification* comparison = world.host.verification(queue);
  REQUIRE(comparison != nullptr);
  REQUIRE(comparison->is_finished());
  CHECK(comparison->compared_by_content() == 10);
  CHECK(comparison->checks().at(0).state == mirror::Verification::MirrorState::same);
  CHECK(comparison->checks().at(0).compared_by_content == 10);
  world.host.drop_verification(queue);
  CHECK(world.host.verification(queue) == nullptr);
}

TEST_CASE("a mirror sends its positions and digests, from memory and from its store") {
  for (const bool stored : {false, true}) {
    VerifyFixture world;
    world.storage.enabled = true;
    const QueueId queue = world.host_queue("q", testing::kPeerNode);
    REQUIRE(world.host.mirrors().find(queue) != nullptr);
    world.receive(queue, mirror::StartReplication{5});
    world.receive(queue, batch_with(queue, 5, 10));
    const StoreJob job = stored ? world.page_out() : StoreJob();
    world.receive(queue, mirror::PositionsRequest{9, 5, 1});
    CHECK(world.last_sent<mirror::PositionsResponse>().comparable);
    CHECK(world.last_sent<mirror::PositionsResponse>().ranges == std::vector<broker::PositionRange>{{1, 10}});
    world.outbound_replication.clear();
    world.receive(queue, mirror::DigestRequest{9, 1, 10});
    CHECK(world.outbound_replication.empty() == stored);
    for (std::size_t reads = 0; !world.loads.empty() && reads <= job.writes.size(); ++reads) world.read(job);
    CHECK(world.outbound_replication.back().to == testing::kPeerNode);
    CHECK(world.last_sent<mirror::DigestResponse>().digests.size() == 10);
    CHECK(world.last_sent<mirror::DigestResponse>().digests[9].digest == mirror::digest_of(*message("m", 900)));
  }
}

TEST_CASE("a chunk for a comparison that is over is ignored") {
  VerifyFixture world;
  const QueueId queue = world.host_queue("q");
  const QueueId mirrored = world.host_queue("c", testing::kPeerNode);
  for (const QueueId id : {queue, mirrored, QueueId(99)}) {
    const broker::ChunkRequest load{{id, Epoch(1)}, 0, 1, broker::ForDigest{}};
    CHECK(world.host.on_chunk_loaded({load, {}, {}}, world.now, world.effects) == 0);
  }
  CHECK_FALSE(world.host.has_work());
}

TEST_CASE("responses to a comparison that is over are ignored") {
  VerifyFixture world;
  const QueueId queue = world.host_queue("q");
  mirror::ReplicationMessage received{world.catalog.queue(queue)->ref, mirror::PositionsResponse{1, true, {}, true}};
  world.host.on_replication(testing::kPeerNode, received, world.now, world.effects);
  CHECK_FALSE(world.host.has_work());
}

}  // namespace warren::queue_host_verify_test
