#include <doctest/doctest.h>

#include "tests/shard/lone_shard.hpp"

namespace warren::shard_routing_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

// Returns the publish that was sent to the other node, or null.
const broker::Enqueue* find_enqueue(const ShardEffects& effects) {
  for (const SendToPeer& post : effects.peer_batches)
    for (const broker::AddressedCommand& addressed : post.batch.queue_commands)
      if (post.node == kOtherNode)
        if (const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command)) return enqueue;
  return nullptr;
}

PeerBatchReceived event_from_peer(const SingleShard& lone, broker::AddressedEvent event) {
  PeerBatchReceived received{kOtherNode, {}};
  received.batch.catalog_revision = lone.shard->catalog().revision();
  received.batch.session_events.push_back(std::move(event));
  return received;
}

}  // namespace

TEST_CASE("a publish to a queue of another node goes there, and its confirm comes back") {
  SingleShard lone;
  const SessionId client = lone.connect();
  const ShardEffects effects = lone.publish(client, "far", "x");
  const broker::Enqueue* enqueue = find_enqueue(effects);
  REQUIRE(enqueue != nullptr);
  CHECK(lone.sent_methods == "");
  lone.step(event_from_peer(lone, {enqueue->publisher, broker::PublishConfirmed{enqueue->channel, 1, 1}}));
  CHECK(lone.sent_methods == "basic.ack");
}

TEST_CASE("a confirm for a shard that only the former process of this node had is dropped") {
  SingleShard lone;
  const ShardEffects published = lone.publish(lone.connect(), "far", "x");
  const broker::Enqueue* enqueue = find_enqueue(published);
  REQUIRE(enqueue != nullptr);
  SessionRef former = enqueue->publisher;
  former.shard = 1000;
  const ShardEffects effects =
      lone.step(event_from_peer(lone, {former, broker::PublishConfirmed{enqueue->channel, 1, 1}}));
  CHECK(effects.shard_batches.empty());
  CHECK(lone.sent_methods == "");
}

TEST_CASE("a batch with a newer catalog revision waits until this node has caught up") {
  SingleShard lone;
  const SessionId client = lone.connect();
  const ShardEffects effects = lone.publish(client, "far", "x");
  const broker::Enqueue* enqueue = find_enqueue(effects);
  REQUIRE(enqueue != nullptr);
  PeerBatchReceived early =
      event_from_peer(lone, {enqueue->publisher, broker::PublishConfirmed{enqueue->channel, 1, 1}});
  early.batch.catalog_revision.value += 1;
  lone.step(std::move(early));
  CHECK(lone.sent_methods == "");
  lone.step(AdminProposal{1, "guest", broker::AddVhost{"v"}});
  CHECK(lone.sent_methods == "basic.ack");
}

TEST_CASE("a publish on its way to a lost node is rejected") {
  SingleShard lone;
  const SessionId client = lone.connect();
  lone.publish(client, "far", "x");
  lone.step(PeerReset{kOtherNode});
  CHECK(lone.sent_methods == "basic.nack");
}

TEST_CASE("publishers wait for a node that does not keep up, until it has caught up or is lost") {
  SingleShard lone;
  const SessionId client = lone.connect();
  const std::string large(100 << 10, 'x');
  bool stopped = false;
  for (int i = 0; i < 200 && !stopped; ++i)
    for (const SetReading& reading : lone.publish(client, "far", large).readings) stopped |= !reading.on;
  CHECK(stopped);
  bool reads = false;
  for (const SetReading& reading : lone.step(PeerReset{kOtherNode}).readings) reads |= reading.on;
  CHECK(reads);
}

}  // namespace warren::shard_routing_test
