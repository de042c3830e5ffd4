// Tests of a replicator with two mirrors, whose answers the test makes up.
#include <doctest/doctest.h>

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "broker/queue/move_timeouts.hpp"
#include "mirror/replicator.hpp"
#include "mirror/verification.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::two_mirrors_test {

using namespace warren::mirror;
using broker::QueueType;
using broker::testing::kChannel;
using broker::testing::kConsumerSession;
using State = MirrorProgress::State;
using Nodes = std::vector<NodeId>;

namespace {

constexpr NodeId kFast{2};
constexpr NodeId kSlow{3};
constexpr std::size_t kLongBatchBytes = 100'000;
constexpr QueueRef kQueue{QueueId(7), Epoch(1)};

// Replication starts with start(). Messages that are published to `source` before are older than the mirrors.
struct TwoMirrors {
  void start(QueueType type, Nodes in_sync) {
    definition.ref = kQueue;
    definition.type = type;
    definition.mirrors = {kFast, kSlow};
    definition.in_sync = std::move(in_sync);
    definition.mirrors_version = 1;
    replicator.set_mirrors(definition, true);
    end_batch();
  }
  // The mirrors of the in-sync set catch up, and the others do not respond.
  void start_caught_up(QueueType type, const Nodes& in_sync) {
    start(type, in_sync);
    for (const NodeId node : in_sync) {
      report_no_messages(node);
      ack(node);
    }
  }
  void end_batch() {
    replicator.end_batch(source.queue.messages(), 0, 0, source.now,
                         {outbound, proposals, events, loads, catch_up_budget, stalled, overloaded, kLongBatchBytes});
    replicator.check_invariants(&definition);
  }
  void advance(Instant ms) {
    source.now.instant_ms += ms;
    if (replicator.deadline() <= source.now.instant_ms) end_batch();
  }

  // Each of these is a batch of changes with one event, which waits for the mirrors and for no disk.
  void confirm(SessionRef to = kConsumerSession) {
    replicator.records().touch(kQueue.id);
    replicator.confirms().push_back({to, broker::PublishConfirmed{kChannel, 1, 1}});
    end_batch();
  }
  void reply(broker::QueueEvent event = broker::InspectReply{}, SessionRef to = kConsumerSession) {
    replicator.records().touch(kQueue.id);
    replicator.events().push_back({to, std::move(event)});
    end_batch();
  }

  void replicate_long_batch() {
    replicator.records().enqueue(kQueue.id, 1, broker::testing::message("k", kLongBatchBytes), kNever);
    outbound.clear();
    end_batch();
  }

  const MirrorProgress& progress(NodeId node) const { return replicator.mirrors()[node == kFast ? 0 : 1]; }
  void report_no_messages(NodeId node) {
    MirrorPositions none{progress(node).current_replication_id};
    REQUIRE(replicator.on(node, none, source.queue.messages()));
    end_batch();
  }
  void ack(NodeId node, std::uint64_t batch) {
    REQUIRE(replicator.on(node, ReplicationAck{progress(node).current_replication_id, batch, batch}));
    end_batch();
  }
  void ack(NodeId node) { ack(node, progress(node).last_sent()); }

  // The mirrors that were proposed for the in-sync set, or for removal from it.
  Nodes proposed(bool in_sync) const {
    Nodes nodes;
    for (const broker::CatalogProposal& proposal : proposals)
      if (const auto& command = std::get<broker::SetInSync>(proposal.command); command.in_sync == in_sync)
        nodes.push_back(command.node);
    return nodes;
  }
  template <class Event>
  std::ptrdiff_t count_events() const {
    return std::ranges::count_if(events, [](const auto& one) { return std::holds_alternative<Event>(one.event); });
  }
  template <class Body>
  std::ptrdiff_t count_sent(NodeId to) const {
    return std::ranges::count_if(outbound, [to](const OutboundReplication& one) {
      return one.to == to && std::holds_alternative<Body>(one.message.content);
    });
  }

  broker::testing::QueueFixture source;
  broker::QueueDefinition definition;
  ReplicationId last_replication_id = 0;
  std::size_t catch_up_bytes = 64 << 20;
  CatchUpBudget catch_up_budget{catch_up_bytes};
  Replicator replicator{kQueue, last_replication_id};
  std::vector<OutboundReplication> outbound;
  std::vector<broker::CatalogProposal> proposals;
  std::vector<broker::AddressedEvent> events;
  std::vector<broker::ChunkRequest> loads;
  Nodes stalled;
  Nodes overloaded;
};

// The queue has the messages 1 and 2, and only kFast has caught up.
struct VerifiedMirrors : TwoMirrors {
  VerifiedMirrors() {
    source.publish_all({"a", "b"});
    start_caught_up(QueueType::classic, {kFast});
    run();
  }
  void run() { verification.run(source.queue.messages(), &replicator, source.now.instant_ms, outbound, loads); }
  void restart_replication() {
    REQUIRE(replicator.on_peer_reset(kFast));
    end_batch();
  }
  void send_digests(NodeId from, Position first, std::vector<MessageDigest> digests) {
    DigestResponse response{1, first, std::move(digests)};
    verification.on(from, response);
    run();
  }
  const Verification::MirrorCheck& result() const { return verification.checks().front(); }

  Verification verification{kQueue, 1, kNever};
};

}  // namespace

// ---- waiting for mirrors ----

TEST_CASE_FIXTURE(TwoMirrors, "only a mirror that has delayed a client for five seconds is proposed for removal") {
  start_caught_up(QueueType::classic, {kFast, kSlow});
  const auto wait_for_slow = [this] {
    ack(kFast);
    advance(4999);
  };
  SUBCASE("an event") {
    reply();
    wait_for_slow();
  }
  SUBCASE("an event, and both mirrors lack a young confirm") {
    reply();
    wait_for_slow();
    confirm();
  }
  SUBCASE("a confirm, and both mirrors lack a young event") {
    confirm();
    wait_for_slow();
    reply();
  }
  CHECK(proposals.empty());
  advance(1);
  CHECK(proposed(false) == Nodes{kSlow});
}

TEST_CASE_FIXTURE(TwoMirrors, "a mirror that blocks no confirm is not blamed for those that wait") {
  start_caught_up(QueueType::classic, {kFast});
  confirm();
  advance(5000);
  CHECK(proposed(false) == Nodes{kFast});
  CHECK(progress(kSlow).state == State::probing);
  stalled = {kSlow};
  end_batch();
  CHECK(events.empty());
}

TEST_CASE_FIXTURE(TwoMirrors, "a mirror is proposed as in sync only when it has what was confirmed without it") {
  start_caught_up(QueueType::classic, {kFast});
  report_no_messages(kSlow);
  const std::uint64_t end_of_catch_up = progress(kSlow).last_sent();
  confirm();
  ack(kFast);
  REQUIRE(count_events<broker::PublishConfirmed>() == 1);
  ack(kSlow, end_of_catch_up);
  REQUIRE(progress(kSlow).has_caught_up());
  CHECK(proposals.empty());
  SUBCASE("it gets there") {
    ack(kSlow);
    CHECK(proposed(true) == Nodes{kSlow});
  }
  SUBCASE("it becomes unresponsive, and confirms continue without a proposal") {
    confirm();
    ack(kFast);
    CHECK(count_events<broker::PublishConfirmed>() == 1);
    advance(5000);
    CHECK(proposals.empty());
    CHECK(progress(kSlow).state == State::disconnected);
    CHECK(count_events<broker::PublishConfirmed>() == 2);
  }
}

TEST_CASE_FIXTURE(TwoMirrors, "publishes are rejected at the wait limit without a majority") {
  start(QueueType::quorum, {});
  confirm();
  advance(broker::timeouts::kDefaultWaitLimit_ms - 5000);
  advance(4999);
  CHECK(events.empty());
  advance(1);
  CHECK(count_events<broker::PublishRejected>() == 1);
}

TEST_CASE_FIXTURE(TwoMirrors, "at the wait limit without a majority only events that promise nothing are sent") {
  start(QueueType::quorum, {});
  reply(broker::PauseOk{});
  reply(broker::InspectReply{});
  reply(broker::GetReply{});
  broker::GetReply with_message;
  with_message.message = broker::testing::message("a");
  reply(std::move(with_message));
  advance(broker::timeouts::kDefaultWaitLimit_ms);
  CHECK(count_events<broker::PauseOk>() == 0);
  CHECK(count_events<broker::InspectReply>() == 1);
  CHECK(count_events<broker::GetReply>() == 2);
  CHECK(count_events<broker::Delivery>() == 1);
}

TEST_CASE_FIXTURE(TwoMirrors,
                  "a batch without changes sends nothing, and an empty reply to a get waits for no member") {
  start_caught_up(QueueType::quorum, {kFast, kSlow});
  outbound.clear();
  replicator.events().push_back({kConsumerSession, broker::GetReply{}});
  end_batch();
  CHECK(outbound.empty());
  CHECK(events.size() == 1);
}

TEST_CASE_FIXTURE(TwoMirrors, "an ack of an older batch releases nothing") {
  start_caught_up(QueueType::classic, {kFast});
  for (int batch = 0; batch < 64; ++batch) reply();
  ack(kFast, 0);
  CHECK(events.empty());
}

TEST_CASE_FIXTURE(TwoMirrors, "confirms and events for other nodes stay when one node is down") {
  start_caught_up(QueueType::classic, {kFast});
  const SessionRef remote{SessionId(5), NodeId(9), 0};
  for (const SessionRef to : {remote, kConsumerSession}) {
    confirm(to);
    reply(broker::InspectReply{}, to);
  }
  replicator.drop_events_to(remote.node);
  SUBCASE("the mirror acks") { ack(kFast); }
  SUBCASE("the queue is deleted") { replicator.release_all(events); }
  REQUIRE(events.size() == 2);
  for (const broker::AddressedEvent& event : events) CHECK(event.to == kConsumerSession);
}

TEST_CASE_FIXTURE(TwoMirrors, "a member that is online again is asked again only if it has not answered") {
  start_caught_up(QueueType::quorum, {kFast});
  outbound.clear();
  for (const NodeId node : {kFast, kSlow}) CHECK(replicator.on_peer_found(node));
  end_batch();
  CHECK(count_sent<StartReplication>(kFast) == 0);
  CHECK(count_sent<StartReplication>(kSlow) == 1);
}

TEST_CASE_FIXTURE(TwoMirrors, "a queue is durable only on an in-sync mirror that has acked its last batch") {
  start_caught_up(QueueType::classic, {kFast});
  CHECK(replicator.is_durable_on(kFast));
  CHECK_FALSE(replicator.is_durable_on(kSlow));
  CHECK_FALSE(Replicator(kQueue, last_replication_id).is_durable_on(kFast));
  confirm();
  CHECK_FALSE(replicator.is_durable_on(kFast));
}

// ---- members ----

TEST_CASE_FIXTURE(TwoMirrors, "confirms and events of a queue with members wait for the faster of two mirrors") {
  start_caught_up(QueueType::quorum, {kFast, kSlow});
  confirm();
  reply();
  CHECK(events.empty());
  ack(kFast);
  CHECK(events.size() == 2);
}

TEST_CASE_FIXTURE(TwoMirrors, "a long batch goes to a majority first, and later ones do not overtake it") {
  start_caught_up(QueueType::quorum, {kFast, kSlow});
  replicate_long_batch();
  confirm();
  CHECK(count_sent<ReplicationBatch>(kFast) == 2);
  CHECK(count_sent<ReplicationBatch>(kSlow) == 0);
  outbound.clear();

  SUBCASE("the majority receives it") { ack(kFast, progress(kFast).last_sent() - 1); }
  SUBCASE("the first member does not respond") { advance(500); }
  SUBCASE("a verification begins") { replicator.send_postponed(outbound); }
  REQUIRE(count_sent<ReplicationBatch>(kSlow) == 2);
  CHECK(std::get<ReplicationBatch>(outbound.back().message.content).number == progress(kSlow).last_sent());
}

TEST_CASE_FIXTURE(TwoMirrors, "a long batch is not postponed for a mirror that the confirms need") {
  SUBCASE("of a classic queue") { start_caught_up(QueueType::classic, {kFast, kSlow}); }
  SUBCASE("because the other member is stalled") {
    start_caught_up(QueueType::quorum, {kFast, kSlow});
    stalled = {kFast};
  }
  replicate_long_batch();
  CHECK(count_sent<ReplicationBatch>(kSlow) == 1);
}

TEST_CASE_FIXTURE(TwoMirrors, "a member leaves the in-sync set when it has lacked a batch for five seconds") {
  start_caught_up(QueueType::quorum, {kFast, kSlow});
  confirm();
  ack(kFast);
  advance(broker::timeouts::kMirrorLag_ms - 1);
  CHECK(proposals.empty());
  advance(1);
  CHECK(proposed(false) == Nodes{kSlow});
  CHECK(replicator.deadline() == kNever);
}

TEST_CASE_FIXTURE(TwoMirrors, "publishes to a queue with members are rejected only if a majority is stalled") {
  start_caught_up(QueueType::quorum, {kFast, kSlow});
  stalled = {kSlow};
  confirm();
  CHECK(events.empty());
  stalled = {kFast, kSlow};
  end_batch();
  CHECK(count_events<broker::PublishRejected>() == 1);
}

TEST_CASE_FIXTURE(TwoMirrors, "an overloaded member is left behind only if the rest is a majority") {
  start_caught_up(QueueType::quorum, {kFast, kSlow});
  outbound.clear();
  overloaded = {kFast, kSlow};
  confirm();
  CHECK(count_sent<ReplicationBatch>(kSlow) == 1);
  overloaded = {kSlow};
  confirm();
  CHECK(count_sent<ReplicationBatch>(kSlow) == 1);
  CHECK(count_sent<StartReplication>(kSlow) == 0);
  overloaded.clear();
  end_batch();
  CHECK(count_sent<StartReplication>(kSlow) == 1);
}

TEST_CASE_FIXTURE(TwoMirrors, "a mirror whose disk is behind is asked again only after a second") {
  start_caught_up(QueueType::quorum, {kFast, kSlow});
  outbound.clear();
  REQUIRE(replicator.on(kSlow, ReplicationGap{progress(kSlow).current_replication_id, true}, source.now.instant_ms));
  end_batch();
  advance(999);
  CHECK(count_sent<StartReplication>(kSlow) == 0);
  advance(1);
  CHECK(count_sent<StartReplication>(kSlow) == 1);
}

TEST_CASE_FIXTURE(TwoMirrors, "a candidate sends nothing to the mirrors until it is elected") {
  replicator.await_election();
  start(QueueType::quorum, {kFast, kSlow});
  CHECK(outbound.empty());
  replicator.on_elected(0);
  end_batch();
  CHECK(outbound.size() == 2);
}

TEST_CASE_FIXTURE(TwoMirrors, "an owner changes the members only when its own version is durable") {
  definition.group.edit().joining = {kSlow};
  replicator.await_election();
  start(QueueType::quorum, {kFast});
  replicator.on_elected(5);
  end_batch();
  report_no_messages(kSlow);
  ack(kSlow);
  CHECK(replicator.awaits_version());
  CHECK(proposals.empty());
  replicator.on_wal_durable(5, {outbound, proposals, events, loads, catch_up_budget});
  end_batch();
  REQUIRE(proposals.size() == 1);
  CHECK(std::get<broker::ChangeMembers>(proposals.front().command).node == kSlow);
}

// ---- catch-up ----

TEST_CASE_FIXTURE(TwoMirrors, "a member that completes the majority catches up at the full rate, in bounded batches") {
  for (int number = 0; number < 6; ++number) source.publish(broker::testing::message("large", 200'000));
  start(QueueType::quorum, {});
  reply();
  report_no_messages(kFast);
  CHECK(progress(kFast).state == State::finishing);
  CHECK(std::ranges::count(outbound, true, &OutboundReplication::is_catch_up) == 3);
}

TEST_CASE_FIXTURE(TwoMirrors, "catch-up reads a chunk only when the store has it") {
  source.publish_all({"a", "b", "c"});
  std::vector<broker::ChunkWrite> writes;
  source.queue.messages().flush_to_chunks(1, 3, 1 << 20, 1 << 20, source.now, writes);
  REQUIRE(writes.size() == 1);
  start(QueueType::classic, {});
  report_no_messages(kFast);
  CHECK(loads.empty());
  CHECK(progress(kFast).missing_sent == 3);
  source.queue.messages().on_chunk_written(writes.front().key.priority, writes.front().key.first);
  report_no_messages(kSlow);
  REQUIRE(loads.size() == 1);
  // The queue drops all its messages before the chunk arrives.
  source.queue.on_deleted(source.effects);
  CHECK(replicator.on_chunk_loaded(loads.front(), writes.front().messages, source.queue.messages()));
  end_batch();
  CHECK(progress(kSlow).missing_sent == 0);
}

// ---- verification ----

TEST_CASE_FIXTURE(VerifiedMirrors, "only mirrors that are being compared are asked for digests, once per block") {
  CHECK(count_sent<DigestRequest>(kSlow) == 0);
  send_digests(kFast, 1, {});
  run();
  CHECK_FALSE(verification.is_finished());
  CHECK(count_sent<DigestRequest>(kFast) == 1);
}

TEST_CASE_FIXTURE(VerifiedMirrors, "the first digest of the mirror's block that differs is reported") {
  verification.on(kFast, PositionsResponse{1, true, {{1, 2}}, true});
  send_digests(NodeId(9), 1, {});
  send_digests(kFast, 2, {});
  CHECK_FALSE(verification.is_finished());
  send_digests(kFast, 1, {{1, 7}, {2, 7}});
  REQUIRE(result().difference);
  CHECK(result().difference->position == 1);
}

TEST_CASE_FIXTURE(VerifiedMirrors, "a restart of replication excludes a mirror only while it has no result") {
  using enum Verification::MirrorState;
  Verification::MirrorState expected = not_in_sync;
  SUBCASE("no positions have arrived") {}
  SUBCASE("its positions are equal") {
    verification.on(kFast, PositionsResponse{1, true, {{1, 2}}, true});
    expected = same;
  }
  SUBCASE("the first part of its positions differs") {
    verification.on(kFast, PositionsResponse{1, true, {{2, 2}}, false});
    expected = differs;
  }
  restart_replication();
  report_no_messages(kFast);
  ack(kFast);
  send_digests(kFast, 1, {});
  CHECK(result().state == expected);
}

}  // namespace warren::two_mirrors_test
