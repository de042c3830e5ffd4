#include "shard/routing/publish_windows.hpp"

#include <doctest/doctest.h>

namespace warren::publish_windows_test {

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

TEST_CASE("each destination has a window of its own") {
  PublishWindows windows(kSelf, 2, kTimeout_ms);
  windows.charge(kRemoteShard, kOverWindowBytes);
  CHECK(windows.full(kRemoteShard));
  CHECK_FALSE(windows.full(kNextShard));
  CHECK_FALSE(windows.full({NodeId(3), 0}));
  windows.charge(kNextShard, kOverWindowBytes);
  windows.on_processed(kRemoteShard, 1);
  CHECK(windows.take_freed());
  CHECK_FALSE(windows.take_freed());
  CHECK_FALSE(windows.full(kRemoteShard));
  CHECK(windows.full(kNextShard));
  CHECK(windows.any_full());
}

TEST_CASE("a node that processes nothing for the timeout is stalled until it processes something") {
  PublishWindows windows(kSelf, 1, kTimeout_ms);
  windows.update(0);
  CHECK(windows.deadline(0) == kNever);
  windows.charge(kRemoteShard, kOverWindowBytes);
  CHECK(windows.deadline(5000) == 5000 + kTimeout_ms);
  CHECK(windows.update(5000).stalled.empty());
  windows.on_processed(kRemoteShard, 1);
  windows.charge(kRemoteShard, 1);
  CHECK(windows.update(5500).stalled.empty());
  CHECK(windows.update(5500 + kTimeout_ms - 1).stalled.empty());
  CHECK(windows.update(5500 + kTimeout_ms).stalled == Nodes{kOther});
  CHECK(windows.stalled(kOther));
  CHECK_FALSE(windows.full(kRemoteShard));
  CHECK(windows.update(9000).recovered.empty());
  windows.on_processed(kRemoteShard, kOverWindowBytes / 2);
  CHECK(windows.update(9001).recovered == Nodes{kOther});
  CHECK_FALSE(windows.stalled(kOther));
}

TEST_CASE("a node that is unreachable for the timeout is stalled, though nothing is on its way to it") {
  PublishWindows windows(kSelf, 1, kTimeout_ms);
  windows.set_unreachable({kOther});
  CHECK(windows.update(100).stalled.empty());
  CHECK(windows.update(100 + kTimeout_ms).stalled == Nodes{kOther});
  windows.reset(kOther);
  CHECK(windows.update(3000).recovered.empty());
  windows.set_unreachable({});
  CHECK(windows.update(3001).recovered == Nodes{kOther});
}

TEST_CASE("a node that makes progress is not stalled, however much is in flight") {
  PublishWindows windows(kSelf, 1, kTimeout_ms);
  windows.charge(kRemoteShard, 8 * Thresholds().flooded_bytes());
  for (Instant now = 0; now < 5 * kTimeout_ms; now += kTimeout_ms / 100) {
    windows.on_processed(kRemoteShard, 1);
    CHECK(windows.update(now).stalled.empty());
  }
}

TEST_CASE("an overloaded node holds up multiplying work until it is stalled") {
  PublishWindows windows(kSelf, 1, kTimeout_ms);
  windows.charge(kRemoteShard, Thresholds().overloaded_bytes());
  CHECK_FALSE(windows.is_any_node_overwhelmed());
  windows.charge(kRemoteShard, 1);
  CHECK(windows.is_any_node_overwhelmed());
  CHECK_FALSE(windows.is_any_shard_overwhelmed());
  windows.update(0);
  REQUIRE(windows.update(kTimeout_ms).stalled == Nodes{kOther});
  CHECK_FALSE(windows.is_any_node_overwhelmed());
}

TEST_CASE("the bytes that pile up during a pause do not stall a node") {
  PublishWindows windows(kSelf, 1, kTimeout_ms);
  windows.charge(kRemoteShard, 2 * Thresholds().flooded_bytes());
  CHECK(windows.update(0).stalled.empty());
  CHECK(windows.is_flooded(kOther));
  for (const Instant now : {kTimeout_ms - 1, kTimeout_ms}) {
    windows.on_processed(kRemoteShard, 1);
    CHECK(windows.update(now).stalled.empty());
  }
}

TEST_CASE("a publish waits for a stalled owner, and for a stalled mirror only if its publisher wants a confirm") {
  PublishWindows windows(kSelf, 1, kTimeout_ms);
  broker::QueueDefinition own;
  own.owner = kSelf;
  own.in_sync = {kOther};
  broker::QueueDefinition remote;
  remote.owner = kOther;
  CHECK_FALSE(windows.stalled_for(remote, true));
  windows.charge(kRemoteShard, 1);
  windows.update(0);
  windows.update(kTimeout_ms);
  CHECK(windows.stalled_for(remote, false) == kOther);
  CHECK(windows.stalled_for(own, true) == kOther);
  CHECK_FALSE(windows.stalled_for(own, false));
}

TEST_CASE("a publish to a queue with members waits for stalled ones only if the rest is no majority") {
  PublishWindows windows(kSelf, 1, kTimeout_ms);
  broker::QueueDefinition own;
  own.type = broker::QueueType::quorum;
  own.owner = kSelf;
  own.mirrors = own.in_sync = {kOther, NodeId(3)};
  windows.charge(kRemoteShard, 1);
  windows.update(0);
  windows.update(kTimeout_ms);
  CHECK_FALSE(windows.stalled_for(own, true));
  own.group.edit().joining = {NodeId(3)};
  CHECK(windows.stalled_for(own, true) == kOther);
}

TEST_CASE("a node is overloaded from far above its window until it has room again") {
  PublishWindows windows(kSelf, 1, kTimeout_ms);
  windows.charge(kRemoteShard, Thresholds().overloaded_bytes() + 1);
  windows.update(1);
  CHECK(windows.overloaded() == Nodes{kOther});
  windows.on_processed(kRemoteShard, Thresholds().overloaded_bytes() + 1 - kOverWindowBytes);
  CHECK(windows.update(2).relieved.empty());
  windows.on_processed(kRemoteShard, 1);
  CHECK(windows.update(3).relieved == Nodes{kOther});
  CHECK(windows.overloaded().empty());
}

TEST_CASE("a changed threshold applies to the bytes that are already in flight") {
  Thresholds thresholds;
  PublishWindows windows(kSelf, 1, kTimeout_ms, thresholds);
  windows.charge(kRemoteShard, 2000);
  thresholds.window_bytes = 1000;
  windows.on_thresholds_changed();
  CHECK(windows.full(kRemoteShard));
  thresholds.window_bytes = 2000;
  windows.on_thresholds_changed();
  CHECK_FALSE(windows.any_full());
  CHECK(windows.take_freed());
}

}  // namespace warren::publish_windows_test
