#include "shard/routing/bulk_window.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "shard/routing/shard_sender.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::bulk_window_test {

using namespace warren::shard;
using broker::testing::message;

namespace {

constexpr ShardAddress kThere{NodeId(2), 0};
constexpr std::int64_t kBodyBytes = limits::kBulkWindowBytes / 2;

// A shard that sends to another node.
struct Link {
  void send(std::uint64_t session, broker::QueueEvent event) {
    sender.send(kThere, broker::AddressedEvent{{SessionId(session), kThere.node, 0}, std::move(event)});
  }
  void deliver(std::uint64_t session) {
    send(session, broker::Delivery{.message = body, .queue = {}, .channel = {}, .consumer = {}});
  }
  void replicate(std::uint64_t queue, std::uint64_t number, bool is_catch_up) {
    auto records = std::make_shared<broker::PeerRecords>();
    records->bytes.extend(kBodyBytes);
    sender.send(kThere, {{QueueId(queue), Epoch(1)}, mirror::ReplicationBatch{1, number, records}}, is_catch_up);
  }
  // Returns the sessions of the events that have left, and the numbers of the replication batches.
  std::vector<std::uint64_t> take_sent() {
    ShardEffects effects;
    sender.flush(Revision(1), 1, effects);
    std::vector<std::uint64_t> sent;
    for (const SendToPeer& one : effects.peer_batches) {
      owed_bytes += one.batch.publish_bytes;
      for (const broker::AddressedEvent& event : one.batch.session_events) sent.push_back(event.to.id.value);
      for (const mirror::ReplicationMessage& replicated : one.batch.replication)
        sent.push_back(std::get<mirror::ReplicationBatch>(replicated.content).number);
    }
    return sent;
  }
  // The other node has processed all that has left, after this time.
  std::vector<std::uint64_t> round_trip(Instant ms) {
    sender.begin_step(now += ms, {});
    sender.on_credit(kThere, std::exchange(owed_bytes, 0));
    return take_sent();
  }

  ShardSender sender{NodeId(1), 0, 1};
  broker::MessageRef body = message("key", kBodyBytes);
  std::int64_t owed_bytes = 0;
  Instant now = 0;
};

using Sent = std::vector<std::uint64_t>;

}  // namespace

TEST_CASE_FIXTURE(Link, "deliveries beyond the window wait, and their sessions take turns") {
  for (int i = 0; i < 1000; ++i) deliver(1);
  deliver(2);
  CHECK(take_sent() == Sent{1, 1});
  CHECK(round_trip(1000) == Sent{1, 2, 1, 1});
  CHECK_FALSE(sender.full());
}

TEST_CASE_FIXTURE(Link, "a reply stays behind the deliveries of its session, but confirms and other sessions pass") {
  for (int i = 0; i < 3; ++i) deliver(1);
  take_sent();
  send(1, broker::CancelOk{});
  send(2, broker::CancelOk{});
  CHECK(take_sent() == Sent{2});
  send(1, broker::PublishConfirmed{});
  CHECK(take_sent() == Sent{1});
  CHECK(round_trip(1) == Sent{1, 1});
}

TEST_CASE_FIXTURE(Link, "the window grows on a fast link, up to its limit, and shrinks when the link was idle") {
  for (int i = 0; i < 300; ++i) deliver(1);
  take_sent();
  std::size_t most = 0;
  while (const std::size_t sent = round_trip(1).size()) most = std::max(most, sent);
  CHECK(most == limits::kBulkWindowBytesMax / kBodyBytes);
  sender.begin_step(now + 1000, {});
  for (int i = 0; i < 300; ++i) deliver(1);
  CHECK(take_sent().size() == 2);
}

TEST_CASE_FIXTURE(Link, "small deliveries ask for credit together") {
  body = message("key", 100);
  deliver(1);
  CHECK(take_sent() == Sent{1});
  CHECK(owed_bytes == 0);
}

TEST_CASE_FIXTURE(Link, "the catch-up of mirrors waits for room, and only its own queue waits behind it") {
  for (std::uint64_t number = 1; number <= 3; ++number) replicate(1, number, true);
  replicate(1, 4, false);
  replicate(2, 9, false);
  CHECK(take_sent() == Sent{1, 2, 9});
  CHECK(round_trip(1) == Sent{3, 4});
  round_trip(1);
  sender.windows().update(now);
  CHECK(sender.windows().deadline(now) == kNever);
}

TEST_CASE_FIXTURE(Link, "a node that processes no deliveries is stalled, and its loss drops them") {
  for (int i = 0; i < 3; ++i) deliver(1);
  take_sent();
  sender.windows().update(0);
  CHECK(sender.windows().update(10'000).stalled == std::vector{kThere.node});
  sender.reset(kThere.node);
  CHECK(round_trip(1) == Sent{});
  deliver(1);
  CHECK(take_sent() == Sent{1});
}

TEST_CASE_FIXTURE(Link, "direct replies fill the window of publishes") {
  for (std::int64_t bytes = 0; bytes <= limits::kPublishWindowBytes; bytes += kBodyBytes)
    sender.send(kThere, broker::SessionMessage{{}, broker::DirectReply{{}, 0, message("reply", kBodyBytes)}});
  CHECK(sender.full());
  take_sent();
  round_trip(1);
  CHECK_FALSE(sender.full());
}

TEST_CASE("a fanout of a large message costs one batch and one body of credit") {
  const broker::MessageRef large = message("large", limits::kPeerBatchBytes + 1);
  ShardSender sender(NodeId(1), 0, 1);
  sender.begin_step(0, {});
  for (std::uint64_t queue = 1; queue <= 10; ++queue)
    sender.send(kThere, broker::AddressedCommand{{QueueId(queue), Epoch(1)}, broker::Enqueue{large, {}, {}}});
  CHECK_FALSE(sender.full());
  ShardEffects effects;
  sender.flush({}, 0, effects);
  CHECK(effects.peer_batches.size() == 1);
  std::uint64_t last_queue = 0;
  for (const SendToPeer& sent : effects.peer_batches)
    for (const broker::AddressedCommand& one : sent.batch.queue_commands) CHECK(one.to.id.value == ++last_queue);
  CHECK(last_queue == 10);
}

}  // namespace warren::bulk_window_test
