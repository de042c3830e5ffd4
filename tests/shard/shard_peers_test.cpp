#include <doctest/doctest.h>

#include <algorithm>

#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "cluster/membership/membership_rpc.hpp"
#include "tests/shard/lone_shard.hpp"

namespace warren::shard_peers_test {

using namespace warren::cluster;
using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

// The catalog after these commands, none of which the shard has seen.
BatchReceived snapshot_after(const SingleShard& lone, const std::vector<broker::Command>& missed) {
  auto image = std::make_shared<broker::CatalogImage>();
  REQUIRE(image->read_snapshot(broker::catalog_snapshot(lone.shard->catalog())));
  broker::Catalog catalog;
  REQUIRE(image->restore(catalog).warnings.empty());
  for (const broker::Command& command : missed) REQUIRE(catalog.apply(command).ok());
  auto after = std::make_shared<broker::CatalogImage>();
  REQUIRE(after->read_snapshot(broker::catalog_snapshot(catalog)));
  BatchReceived arrived;
  arrived.batch.catalog_image = std::move(after);
  return arrived;
}

// Only the control plane reads snapshots from the log. Every other shard gets them in a batch, which a test can make.
void continue_as_second_shard(SingleShard& lone) {
  BatchReceived present = snapshot_after(lone, {});
  ShardSettings settings;
  settings.shard = 1;
  settings.shards = 2;
  settings.memory_high_watermark_bytes = 1 << 30;
  settings.catalog_image = present.batch.catalog_image;
  lone.shard = std::make_unique<Shard>(std::move(settings));
  lone.step(std::move(present));
}

// The other node never acknowledges that this one is up: the shard does not wait for it for long.
bool serves_before_timeout(SingleShard& lone) {
  CHECK_FALSE(lone.shard->serving());
  for (int i = 0; i < 4 && !lone.shard->serving(); ++i) lone.advance(50);
  return lone.shard->serving();
}

}  // namespace

TEST_CASE("an operator's change gets a response with its number") {
  SingleShard lone;
  ShardEffects effects = lone.step(AdminProposal{7, "guest", broker::AddVhost{"v"}});
  // The other node is up but does not respond: the shard does not wait for it for long.
  for (int i = 0; i < 10 && effects.admin_replies.empty(); ++i) effects = lone.advance(50);
  REQUIRE(effects.admin_replies.size() == 1);
  CHECK(effects.admin_replies.front().request_id == 7);
  CHECK_FALSE(effects.admin_replies.front().error.has_value());
  CHECK(lone.shard->catalog().find_vhost("v") != nullptr);
}

TEST_CASE("a node that stops serving announces that, closes its clients, and serves again") {
  SingleShard lone;
  lone.connect();
  CHECK(serves_before_timeout(lone));
  const ShardEffects off = lone.step(SetServing{false});
  CHECK(off.serving == false);
  CHECK(lone.sent_methods == "connection.close");
  CHECK_FALSE(lone.shard->catalog().node_running(NodeId(1)));
  CHECK(off.refuse_clients == true);
  const ShardEffects on = lone.step(SetServing{true});
  CHECK(on.refuse_clients == false);
  CHECK(lone.shard->catalog().node_running(NodeId(1)));
  CHECK(serves_before_timeout(lone));
}

TEST_CASE("an RPC gets a response with its number") {
  SingleShard lone;
  const ShardEffects effects = lone.step(RpcReceived{5, encode(RpcMessage(LeaveRequest{"n2@localhost", 99, 2}))});
  REQUIRE(effects.rpc_replies.size() == 1);
  CHECK(effects.rpc_replies.front().rpc_id == 5);
  RpcMessage message;
  REQUIRE(decode(effects.rpc_replies.front().response, message));
  CHECK(std::holds_alternative<LeaveResponse>(message));
}

TEST_CASE("the driver gets the list of the other nodes") {
  SingleShard lone;
  const ShardEffects effects =
      lone.step(AdminProposal{1, "guest", broker::AddNode{"n3", broker::NodeKind::ram, "h", 3}});
  REQUIRE(effects.peers.has_value());
  CHECK(effects.peers->size() == 2);
}

TEST_CASE("a node that ended while the catalog was behind is lost") {
  SingleShard lone;
  continue_as_second_shard(lone);
  lone.publish(lone.connect(), "far", "x");
  lone.step(snapshot_after(lone, {}));
  CHECK(lone.sent_methods == "");
  lone.step(snapshot_after(lone, {broker::NodeDown{kOtherNode, 9}}));
  CHECK(lone.sent_methods == "basic.nack");
}

TEST_CASE("a publish still waits for a process that was down and up again while the catalog was behind") {
  SingleShard lone;
  continue_as_second_shard(lone);
  lone.publish(lone.connect(), "far", "x");
  lone.step(
      snapshot_after(lone, {broker::NodeDown{kOtherNode, 9, false, true}, broker::NodeUp{kOtherNode, 9, "h", 2}}));
  CHECK(lone.sent_methods == "");
}

TEST_CASE("an alarm of another node blocks publishers until it clears, or until the node is unreachable") {
  const auto heartbeat = [](std::uint8_t alarms) {
    return ControlReceived{kOtherNode, encode(ControlMessage(Heartbeat{{}, {alarms, "0.1.0", {}}}))};
  };
  SingleShard lone;
  lone.connect();
  const ShardEffects set = lone.step(heartbeat(broker::session::kMemoryAlarm));
  REQUIRE(set.log.size() == 1);
  CHECK(set.log.front().text == "memory resource limit alarm set on node n2: publishers are blocked until it clears");
  CHECK(lone.shard->controller()->status_of(kOtherNode)->version == "0.1.0");
  CHECK(lone.shard->controller()->peer_alarms() == broker::session::kMemoryAlarm);
  CHECK(lone.shard->own_alarms() == 0);
  const ShardEffects cleared = lone.step(heartbeat(0));
  CHECK(std::ranges::find(cleared.log, "memory resource limit alarm cleared across the cluster", &LogLine::text) !=
        cleared.log.end());
  lone.step(heartbeat(broker::session::kDiskAlarm));
  ShardEffects unresponsive = lone.advance(300);
  for (int i = 0; i < 10; ++i) {
    ShardEffects more = lone.advance(100);
    for (LogLine& line : more.log) unresponsive.log.push_back(std::move(line));
  }
  CHECK(std::ranges::find(unresponsive.log, "disk resource limit alarm cleared across the cluster", &LogLine::text) !=
        unresponsive.log.end());
  CHECK(lone.shard->controller()->status_of(kOtherNode) == nullptr);
}

TEST_CASE("an event that this node detects is published to the queue that is bound to it") {
  SingleShard lone;
  const broker::Catalog& catalog = lone.shard->catalog();
  const std::vector<std::string> keys{"node.unreachable", "node.reachable", "alarm.set", "alarm.cleared"};
  const auto published = [&] {
    std::vector<std::uint64_t> counts;
    for (const std::string& key : keys)
      counts.push_back(lone.shard->queues().queue(catalog.find_queue(VhostId(1), key)->ref.id).stats().ready);
    return counts;
  };
  for (const std::string& key : keys) {
    broker::QueueDefinition queue;
    queue.vhost = VhostId(1);
    queue.name = key;
    queue.owner = NodeId(1);
    lone.step(AdminProposal{1, "guest", broker::DeclareQueue{queue}});
    lone.step(AdminProposal{
        2, "guest",
        broker::Bind{VhostId(1), "amq.rabbitmq.event", broker::DestinationKind::queue, key, key, amqp::Table()}});
  }
  using Counts = std::vector<std::uint64_t>;
  CHECK(published() == Counts{0, 0, 0, 0});
  for (int i = 0; i < 15; ++i) lone.advance(100);
  CHECK(published() == Counts{1, 0, 0, 0});
  lone.step(ControlReceived{kOtherNode, encode(ControlMessage(Heartbeat{{}, {0, "0.1.0", {}}}))});
  CHECK(published() == Counts{1, 1, 0, 0});
  lone.step(ResourceUsage{1000, 1, ResourceLimits{0, 2}});
  CHECK(published() == Counts{1, 1, 2, 0});
  lone.step(ResourceUsage{1000, 2});
  CHECK(published() == Counts{1, 1, 2, 1});
}

TEST_CASE("resource limits can be changed while the node runs") {
  SingleShard lone;
  lone.step(ResourceUsage{1000, 1, ResourceLimits{0, 0}});
  CHECK(lone.shard->own_alarms() == broker::session::kMemoryAlarm);
  lone.step(ResourceUsage{1000, 1, ResourceLimits{1000, 2}});
  CHECK(lone.shard->own_alarms() == broker::session::kDiskAlarm);
  lone.step(ResourceUsage{1000, 2});
  CHECK(lone.shard->own_alarms() == 0);
}

}  // namespace warren::shard_peers_test
