#include "mirror/mirror_host.hpp"

#include <doctest/doctest.h>

#include <variant>
#include <vector>

#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"
#include "tests/mirror/mirror_fixture.hpp"

namespace warren::mirror_host_test {

using namespace warren::mirror;

namespace {

// The catalog has a queue of another node, which this one mirrors.
struct MirrorHostFixture : broker::session::testing::SessionFixture {
  MirrorHostFixture() : owner(add_node("n2")) {
    add_mirror_policy(".*");
    queue = declare_queue("q", owner).id;
    definition = *catalog.queue(queue);
  }
  void receive(ReplicationBody content, Epoch epoch) {
    outbound_replication.clear();
    mirrors.on_replication(owner, {{queue, epoch}, std::move(content)}, now, effects);
    mirrors.send_acks(effects);
  }

  NodeId owner;
  QueueId queue;
  broker::QueueDefinition definition;
  broker::PagingLists paging;
  MirrorHost mirrors{catalog, paging};
  broker::WalRecordWriter wal;
  std::vector<broker::ChunkKey> erased_chunks;
  std::vector<OutboundReplication> outbound_replication;
  std::vector<broker::ChunkRequest> loads;
  MirrorHostEffects effects{
      .wal = wal, .erased_chunks = erased_chunks, .outbound_replication = outbound_replication, .loads = loads};
};

}  // namespace

TEST_CASE("a mirror answers its owner, and ignores owners of other epochs") {
  MirrorHostFixture f;
  f.mirrors.add(f.definition, {}, {});
  f.receive(mirror::StartReplication{7}, Epoch(99));
  CHECK(f.outbound_replication.empty());
  f.receive(mirror::StartReplication{7}, f.definition.ref.epoch);
  REQUIRE_FALSE(f.outbound_replication.empty());
  CHECK(f.outbound_replication.front().to == f.owner);
  CHECK(std::holds_alternative<mirror::MirrorPositions>(f.outbound_replication.front().message.content));
  CHECK(f.mirrors.find(f.queue)->is_replicating());
  CHECK_FALSE(f.mirrors.has_work());
}

TEST_CASE("the contents of a mirror can be taken, and count as memory until then") {
  MirrorHostFixture f;
  broker::QueueContents contents;
  contents.next_position = 5;
  contents.messages.push_back({broker::testing::message("a", 100), 4});
  f.mirrors.add(f.definition, {}, std::move(contents));
  CHECK(f.paging.ready.total() > 100);
  CHECK(f.mirrors.find(f.queue)->message_count() == 1);
  CHECK(f.mirrors.take(f.queue).messages.size() == 1);
  CHECK(f.paging.ready.total() == 0);
  CHECK(f.mirrors.find(f.queue) == nullptr);
}

TEST_CASE("a dropped mirror is gone") {
  MirrorHostFixture f;
  f.mirrors.add(f.definition, {}, {});
  f.mirrors.drop(f.queue, f.effects);
  f.mirrors.drop(f.queue, f.effects);
  CHECK(f.mirrors.find(f.queue) == nullptr);
}

TEST_CASE("only the first mirror of a stream on a disk leaves its first messages out of the WAL") {
  MirrorHostFixture f;
  f.wal.set_direct_after(0);
  broker::QueueSettings settings;
  settings.durable = true;
  for (const bool is_first : {true, false}) {
    f.wal.begin({});
    broker::QueueContents contents{std::make_unique<broker::QueueStorage>()};
    contents.storage->track_offsets();
    f.mirrors.add(f.definition, settings, std::move(contents));
    broker::WalRecordWriter writer;
    writer.begin({});
    writer.enqueue(f.queue, 1, broker::testing::message("a", 1, {.persistent = true}), kNever);
    f.receive(StartReplication{7}, f.definition.ref.epoch);
    f.receive(mirror::testing::MirrorFixture::make_batch(1, writer.view(), 7), f.definition.ref.epoch);
    CHECK(f.wal.direct_runs().size() == (is_first ? 1 : 0));
    f.mirrors.drop(f.queue, f.effects);
    (void)f.wal.take();
  }
}

TEST_CASE("while paging is behind, only a mirror that has caught up reports batches as durable") {
  using mirror::testing::MirrorFixture;
  MirrorHostFixture f;
  broker::QueueSettings settings;
  settings.durable = true;
  f.mirrors.add(f.definition, settings, {});
  f.receive(StartReplication{7}, f.definition.ref.epoch);
  f.effects.durable.synced = f.effects.next_write;
  const auto send_batch = [&f](std::uint64_t number, bool completes) {
    broker::WalRecordWriter writer;
    writer.begin({});
    writer.enqueue(f.queue, number, broker::testing::message("a", 1, {.persistent = true}), kNever);
    ReplicationBatch batch = MirrorFixture::make_batch(number, writer.view(), 7);
    batch.completes = completes;
    f.receive(batch, f.definition.ref.epoch);
  };
  const auto durable = [&f] { return std::get<ReplicationAck>(f.outbound_replication.back().message.content).durable; };

  f.mirrors.set_paging_behind(true);
  send_batch(1, false);
  CHECK(durable() == 0);
  f.mirrors.set_paging_behind(false);
  REQUIRE(f.mirrors.has_work());
  f.mirrors.send_acks(f.effects);
  CHECK(durable() == 1);

  f.mirrors.set_paging_behind(true);
  send_batch(2, true);
  CHECK(durable() == 2);
}

TEST_CASE("a mirror answers a request for digests when it has read their chunk") {
  MirrorHostFixture f;
  broker::QueueContents contents;
  contents.next_position = 2;
  contents.messages.push_back({broker::testing::message("a", 100), 1});
  f.mirrors.add(f.definition, {}, std::move(contents));
  std::vector<broker::ChunkWrite> writes;
  f.mirrors.find(f.queue)->page_out(1 << 20, 1 << 20, f.now, writes);
  f.mirrors.find(f.queue)->on_chunk_written(0, 1);
  f.receive(DigestRequest{9, 1, 1}, f.definition.ref.epoch);
  CHECK(f.outbound_replication.empty());
  REQUIRE(f.loads.size() == 1);
  f.mirrors.on_chunk_loaded(f.loads.front(), writes.front().messages, f.effects);
  REQUIRE(f.outbound_replication.size() == 1);
  CHECK(std::get<DigestResponse>(f.outbound_replication.front().message.content).digests.size() == 1);
}

TEST_CASE("a deadline keeps its time of day when the clock with which the node has started is set back") {
  MirrorHostFixture f;
  broker::QueueContents contents;
  contents.next_position = 2;
  contents.messages.push_back({broker::testing::message("a", 100), 1, 0, 500});
  f.mirrors.add(f.definition, {}, std::move(contents));
  for (const WallSeconds wall_s : {10'000, 90'000, 10'000, 9'000}) f.mirrors.follow_wall_clock({0, wall_s});
  CHECK(f.mirrors.take(f.queue).messages.front().deadline == 500 + 1'000'000);
}

}  // namespace warren::mirror_host_test
