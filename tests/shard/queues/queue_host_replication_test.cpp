// Queues that become mirrors, and mirrors that become queues, on one host.
#include <doctest/doctest.h>

#include <variant>

#include "shard/queues/queue_host.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::queue_host_replication_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kConsumerSession;
using broker::testing::kPublisherSession;
using broker::testing::message;

namespace {

constexpr NodeId kSelf = broker::session::testing::kNode;
constexpr NodeId kOther{77};

struct ReplicationFixture : shard::testing::QueueHostFixture {
  ReplicationFixture() {
    ByteBuffer buffer;
    buffer.extend(64);
    buffer.clear();
    wal.begin(std::move(buffer));
    definition.ref = {QueueId(5), Epoch(1)};
    definition.name = "q";
  }
  // Changes the definition and reconciles the host with it.
  void assign(NodeId owner, std::vector<NodeId> mirrors, std::uint64_t epoch) {
    definition.owner = owner;
    definition.mirrors = std::move(mirrors);
    definition.in_sync = definition.mirrors;
    definition.ref.epoch = Epoch(epoch);
    host.reconcile(definition, kSelf, now, effects);
    end_batch();
  }
  void publish(std::string_view key, std::uint64_t sequence = 0) {
    REQUIRE(run(definition.ref, broker::Enqueue{message(key), kPublisherSession, kChannel, sequence}));
  }
  template <class Content>
  const Content* last_sent() const {
    for (const mirror::OutboundReplication& outbound : outbound_replication)
      if (const auto* content = std::get_if<Content>(&outbound.message.content)) return content;
    return nullptr;
  }
  void receive(mirror::ReplicationBody content) {
    mirror::ReplicationMessage received{definition.ref, std::move(content)};
    host.on_replication(kOther, received, now, effects);
    end_batch();
  }

  broker::QueueDefinition definition;
};

// This node has just been given a quorum queue of two members, and has not compared its replica yet.
struct CandidateFixture : shard::testing::MirroredHostFixture {
  CandidateFixture() {
    wal.begin({});
    broker::QueueDefinition queue;
    queue.vhost = catalog.find_vhost("/")->id;
    queue.name = "q";
    queue.durable = true;
    queue.type = broker::QueueType::quorum;
    queue.owner = shard::testing::kPeerNode;
    apply(broker::DeclareQueue{queue});
    id = catalog.find_queue(queue.vhost, "q")->ref.id;
    reconcile(id);
    receive(id, mirror::StartReplication{5});
    receive(id, mirror::ReplicationBatch{5, 1, nullptr, true, 0, 3});
    apply(broker::TransferOwner{id, Epoch(1), kSelf});
    outbound_replication.clear();
    reconcile(id);
  }
  void answer(std::uint64_t batch) {
    receive(id, mirror::VersionResponse{{{Epoch(1), batch}, broker::Trust::verified}});
  }

  QueueId id;
};

}  // namespace

TEST_CASE("an owner replicates everything to a mirror, and confirms a message when the mirror has it") {
  ReplicationFixture world;
  world.assign(kSelf, {kOther}, 1);
  REQUIRE(world.last_sent<mirror::StartReplication>() != nullptr);
  const mirror::ReplicationId serial = world.last_sent<mirror::StartReplication>()->replication_id;
  world.receive(mirror::MirrorPositions{serial});
  world.publish("a", 1);
  CHECK(world.session_events.empty());
  world.receive(mirror::ReplicationAck{serial, 2});
  REQUIRE(world.session_events.size() == 1);
  CHECK(std::get<broker::PublishConfirmed>(world.session_events.front().event).first == 1);
}

TEST_CASE("an owner that is replaced keeps a mirror, and rejects unconfirmed publishes") {
  ReplicationFixture world;
  world.assign(kSelf, {kOther}, 1);
  world.publish("a", 1);
  world.assign(kOther, {kSelf}, 2);
  CHECK_FALSE(world.host.has(QueueId(5)));
  REQUIRE(world.host.mirrors().find(QueueId(5)) != nullptr);
  CHECK(world.host.mirrors().find(QueueId(5))->positions().count() == 1);
  REQUIRE(world.session_events.size() == 1);
  CHECK(std::holds_alternative<broker::PublishRejected>(world.session_events.front().event));
}

TEST_CASE("an owner that is replaced within a batch writes the removals of that batch") {
  ReplicationFixture world;
  world.storage.enabled = world.definition.durable = true;
  world.assign(kSelf, {kOther}, 1);
  broker::MessageTraits traits;
  traits.persistent = true;
  REQUIRE(world.run(world.definition.ref, broker::Enqueue{message("a", 1, traits), kPublisherSession, kChannel}));
  REQUIRE(shard::testing::step_one(world.host, world.definition.ref, broker::Purge{kConsumerSession, kChannel},
                                   world.now, world.effects));
  world.assign(kOther, {kSelf}, 2);
  std::size_t removals = 0;
  broker::WalRecordReader reader(world.wal.view());
  while (const broker::WalRecord* record = reader.next()) removals += record->tag == broker::RecordTag::removed ? 1 : 0;
  CHECK(removals == 1);
}

TEST_CASE("a mirror becomes the queue with all its messages, and is dropped when it is not needed") {
  ReplicationFixture world;
  world.assign(kSelf, {}, 1);
  world.publish("a");
  world.publish("b");
  world.assign(kOther, {kSelf}, 2);
  world.assign(kSelf, {kOther}, 3);
  REQUIRE(world.host.has(QueueId(5)));
  CHECK(world.host.mirrors().find(QueueId(5)) == nullptr);
  CHECK(world.host.queue(QueueId(5)).stats().ready == 2);
  world.assign(kOther, {}, 4);
  CHECK_FALSE(world.host.has_any(QueueId(5)));
}

TEST_CASE("the job that pages out a mirror also erases the chunks without live messages") {
  ReplicationFixture world;
  world.assign(kOther, {kSelf}, 1);
  broker::RecoveredQueue recovered;
  recovered.meta = {QueueId(5), 9, {}};
  recovered.chunks = {{.key = {QueueId(5), 0, 3}, .last = 5, .messages = 3, .removed = {0b111}}};
  for (const Position position : {2, 8}) recovered.messages.push_back({message("k", 9000), position});
  world.host.restore(recovered, world.now);
  StoreJob job;
  world.host.paging().page_out(1 << 20, world.now, job);
  REQUIRE(job.writes.size() == 1);
  CHECK(job.chunk_metas.size() == 1);
  CHECK(job.erased_chunks == std::vector{recovered.chunks.front().key});
}

TEST_CASE("a queue that gets a new epoch on the same node has no consumers, and its unacked messages are requeued") {
  ReplicationFixture world;
  world.assign(kSelf, {}, 1);
  for (const char* key : {"a", "b"}) world.publish(key);
  broker::QueueCommand consume = broker::Consume{kConsumerSession, kChannel, broker::ConsumerId(1), "tag", {}, 0, 0};
  REQUIRE(shard::testing::step_one(world.host, world.definition.ref, consume, world.now, world.effects));
  world.host.end_batch(world.now, world.rng, world.effects);
  CHECK(world.host.queue(QueueId(5)).stats().unacked == 2);
  world.assign(kSelf, {}, 2);
  const broker::QueueStats stats = world.host.queue(QueueId(5)).stats();
  CHECK(stats.consumers == 0);
  CHECK(stats.unacked == 0);
  CHECK(stats.ready == 2);
  // They are marked, though neither the WAL nor a mirror has their deliveries.
  world.host.queue(QueueId(5)).messages().for_each_in_memory([](const broker::QueuedMessage& queued, bool) {
    CHECK(queued.redelivered == 1);
  });
}

TEST_CASE("a queue that gets a new epoch without mirrors continues without them") {
  ReplicationFixture world;
  world.assign(kSelf, {kOther}, 1);
  world.assign(kSelf, {}, 2);
  CHECK(world.host.replicator(QueueId(5)) == nullptr);
  world.publish("a", 1);
  CHECK(world.host.queue(QueueId(5)).stats().ready == 1);
}

TEST_CASE("messages of an old epoch are dropped") {
  ReplicationFixture world;
  world.assign(kSelf, {kOther}, 1);
  mirror::ReplicationMessage late{world.definition.ref,
                                  mirror::MirrorPositions{world.last_sent<mirror::StartReplication>()->replication_id}};
  world.assign(kSelf, {kOther}, 2);
  world.host.on_replication(kOther, late, world.now, world.effects);
  CHECK(world.host.replicator(QueueId(5))->mirrors().front().state == mirror::MirrorProgress::State::probing);
}

TEST_CASE("a node that is marked as down keeps its queues, and drops them if they are not needed when it is back") {
  ReplicationFixture world;
  world.apply(broker::AddNode{"a@h", broker::NodeKind::disc, "h", 1});
  const auto run = [&](bool up) {
    if (up)
      world.apply(broker::NodeUp{kSelf, 7, "h", 1});
    else
      world.apply(broker::NodeDown{kSelf, 7});
  };
  run(true);
  REQUIRE(world.catalog.node_running(kSelf));
  world.assign(kSelf, {kOther}, 1);
  world.publish("a");
  run(false);
  world.assign(kOther, {}, 2);
  REQUIRE(world.host.mirrors().find(QueueId(5)) != nullptr);
  SUBCASE("it is wanted") {
    run(true);
    world.assign(kOther, {kSelf}, 2);
    CHECK(world.host.mirrors().find(QueueId(5))->positions().count() == 1);
  }
  SUBCASE("it is not wanted") {
    world.assign(kOther, {}, 2);
    CHECK(world.host.mirrors().find(QueueId(5)) != nullptr);
    run(true);
    world.assign(kOther, {}, 2);
    CHECK_FALSE(world.host.has_any(QueueId(5)));
  }
}

TEST_CASE_FIXTURE(CandidateFixture, "a candidate serves and replicates only when it has won its election") {
  run(id, broker::Enqueue{message("a"), kPublisherSession, kChannel, 1});
  CHECK(host.is_candidate(id));
  CHECK(host.queue(id).stats().ready == 0);
  REQUIRE(outbound_replication.size() == 1);
  CHECK(std::holds_alternative<mirror::VersionRequest>(outbound_replication.front().message.content));
  answer(3);
  CHECK_FALSE(host.is_candidate(id));
  CHECK(host.replica_state(id).value().version.epoch == catalog.queue(id)->ref.epoch);
  CHECK(requeued_commands.size() == 1);
  CHECK(last_sent<mirror::StartReplication>().replication_id != 0);
}

TEST_CASE_FIXTURE(CandidateFixture, "a candidate that has lost keeps its version, and shows it to the winner") {
  answer(4);
  REQUIRE(proposals.size() == 1);
  apply(proposals.front().command);
  reconcile(id);
  CHECK_FALSE(host.has(id));
  receive(id, mirror::VersionRequest{});
  CHECK(last_sent<mirror::VersionResponse>().replica.version == broker::ReplicaVersion{Epoch(1), 3});
}

TEST_CASE_FIXTURE(CandidateFixture, "a mirror does not answer a candidate of an epoch that it does not know yet") {
  answer(4);
  apply(proposals.at(0).command);
  reconcile(id);
  outbound_replication.clear();
  mirror::ReplicationMessage early{{id, Epoch(catalog.queue(id)->ref.epoch.value + 1)}, mirror::VersionRequest{}};
  host.on_replication(kOther, early, now, effects);
  CHECK(outbound_replication.empty());
}

}  // namespace warren::queue_host_replication_test
