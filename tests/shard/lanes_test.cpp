#include "shard/lanes.hpp"

#include <doctest/doctest.h>

namespace warren::lanes_test {

using namespace warren::shard;
using Nodes = std::vector<NodeId>;

namespace {

constexpr NodeId kSelf{1};
constexpr NodeId kOther{2};
constexpr ShardAddress kRemoteShard{kOther, 0};
constexpr ShardAddress kNextShard{kSelf, 1};
constexpr Instant kTimeout_ms = 1000;
constexpr std::int64_t kOverWindowBytes = limits::kPublishWindowBytes + 1;

}  // namespace

TEST_CASE("each destination has a lane of its own") {
  Lanes lanes(kSelf, 2, kTimeout_ms);
  lanes.charge(kRemoteShard, kOverWindowBytes);
  CHECK(lanes.full(kRemoteShard));
  CHECK_FALSE(lanes.full(kNextShard));
  CHECK_FALSE(lanes.full({NodeId(3), 0}));
  lanes.charge(kNextShard, kOverWindowBytes);
  lanes.on_processed(kRemoteShard, 1);
  CHECK(lanes.take_freed());
  CHECK_FALSE(lanes.take_freed());
  CHECK_FALSE(lanes.full(kRemoteShard));
  CHECK(lanes.full(kNextShard));
  CHECK(lanes.any_full());
}

TEST_CASE("a node that processes nothing for the timeout is stalled until it processes something") {
  Lanes lanes(kSelf, 1, kTimeout_ms);
  lanes.update(0);
  CHECK(lanes.deadline(0) == kNever);
  lanes.charge(kRemoteShard, kOverWindowBytes);
  CHECK(lanes.deadline(5000) == 5000 + kTimeout_ms);
  CHECK(lanes.update(5000).stalled.empty());
  lanes.on_processed(kRemoteShard, 1);
  lanes.charge(kRemoteShard, 1);
  CHECK(lanes.update(5500).stalled.empty());
  CHECK(lanes.update(5500 + kTimeout_ms - 1).stalled.empty());
  CHECK(lanes.update(5500 + kTimeout_ms).stalled == Nodes{kOther});
  CHECK(lanes.stalled(kOther));
  CHECK_FALSE(lanes.full(kRemoteShard));
  CHECK(lanes.update(9000).recovered.empty());
  lanes.on_processed(kRemoteShard, kOverWindowBytes / 2);
  CHECK(lanes.update(9001).recovered == Nodes{kOther});
  CHECK_FALSE(lanes.stalled(kOther));
}

TEST_CASE("a node that is unreachable for the timeout is stalled, though nothing is on its way to it") {
  Lanes lanes(kSelf, 1, kTimeout_ms);
  lanes.set_unreachable({kOther});
  CHECK(lanes.update(100).stalled.empty());
  CHECK(lanes.update(100 + kTimeout_ms).stalled == Nodes{kOther});
  lanes.reset(kOther);
  CHECK(lanes.update(3000).recovered.empty());
  lanes.set_unreachable({});
  CHECK(lanes.update(3001).recovered == Nodes{kOther});
}

TEST_CASE("a node that cannot keep up is stalled until it has caught up") {
  Lanes lanes(kSelf, 1, kTimeout_ms);
  lanes.charge(kRemoteShard, kStalledLaneBytes + 1);
  CHECK(lanes.update(1).stalled == Nodes{kOther});
  lanes.on_processed(kRemoteShard, kStalledLaneBytes / 2);
  CHECK(lanes.update(2).recovered.empty());
  lanes.on_processed(kRemoteShard, kStalledLaneBytes / 2);
  CHECK(lanes.update(3).recovered == Nodes{kOther});
}

TEST_CASE("a publish waits for a stalled owner, and for a stalled mirror only if its publisher wants a confirm") {
  Lanes lanes(kSelf, 1, kTimeout_ms);
  broker::QueueDefinition own;
  own.owner = kSelf;
  own.in_sync = {kOther};
  broker::QueueDefinition remote;
  remote.owner = kOther;
  CHECK_FALSE(lanes.stalled_for(remote, true));
  lanes.charge(kRemoteShard, kStalledLaneBytes + 1);
  lanes.update(1);
  CHECK(lanes.stalled_for(remote, false) == kOther);
  CHECK(lanes.stalled_for(own, true) == kOther);
  CHECK_FALSE(lanes.stalled_for(own, false));
}

}  // namespace warren::lanes_test
