#include "mirror/mirror_host.hpp"

#include <doctest/doctest.h>

#include <variant>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::mirror_host_test {

using namespace warren::mirror;
using namespace warren::shard;
using shard::testing::kPeerNode;

namespace {

struct MirrorHostFixture : shard::testing::MirroredHostFixture {
  MirrorHostFixture() : queue(host_queue("q", kPeerNode)), definition(*catalog.queue(queue)) {}
  void receive(mirror::ReplicationBody content, Epoch epoch) {
    outbound_replication.clear();
    mirrors.on_replication(kPeerNode, {{queue, epoch}, std::move(content)}, now, effects.of_mirrors());
    mirrors.send_acks(effects.of_mirrors());
  }

  QueueId queue;
  broker::QueueDefinition definition;
  QueuePaging paging{storage, 0};
  MirrorHost mirrors{catalog, paging.lists()};
};

}  // namespace

TEST_CASE("a mirror answers its owner, and ignores owners of other epochs") {
  MirrorHostFixture f;
  f.mirrors.add(f.definition, {}, {});
  f.receive(mirror::StartReplication{7}, Epoch(99));
  CHECK(f.outbound_replication.empty());
  f.receive(mirror::StartReplication{7}, f.definition.ref.epoch);
  REQUIRE_FALSE(f.outbound_replication.empty());
  CHECK(f.outbound_replication.front().to == kPeerNode);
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
  CHECK(f.paging.ready_bytes() > 100);
  CHECK(f.mirrors.find(f.queue)->message_count() == 1);
  CHECK(f.mirrors.take(f.queue).messages.size() == 1);
  CHECK(f.paging.ready_bytes() == 0);
  CHECK(f.mirrors.find(f.queue) == nullptr);
}

TEST_CASE("a dropped mirror is gone") {
  MirrorHostFixture f;
  f.mirrors.add(f.definition, {}, {});
  f.mirrors.drop(f.queue, f.effects.of_mirrors());
  f.mirrors.drop(f.queue, f.effects.of_mirrors());
  CHECK(f.mirrors.find(f.queue) == nullptr);
}

}  // namespace warren::mirror_host_test
