#include "shard/queues/queue_gate.hpp"

#include <doctest/doctest.h>

#include <variant>

#include "tests/shard/queues/host_fixture.hpp"

namespace warren::queue_gate_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kPublisherSession;
using enum broker::QueuePhase;

namespace {

constexpr Instant kLimit_ms = 5000;
constexpr SessionRef kRemoteResender{broker::session_id(broker::Service::resender), NodeId(2), 0};

struct GateFixture : shard::testing::QueueHostFixture {
  // Returns whether the queue gets the command.
  bool send(broker::QueuePhase phase, broker::QueueCommand command) {
    broker::AddressedCommand addressed{queue, std::move(command)};
    return !gate.admit(queue.id, phase, {&addressed, 1}, 0, effects.of_gate()).empty();
  }
  void update(broker::QueuePhase phase, Instant time = 0) {
    gate.update(queue.id, phase, false, time, effects.of_gate());
    gate.check_invariants();
  }
  static broker::Enqueue publish(std::uint64_t sequence, SessionRef publisher = kPublisherSession) {
    return {broker::testing::message("k"), publisher, kChannel, sequence};
  }
  std::vector<std::uint64_t> released() const {
    std::vector<std::uint64_t> sequences;
    for (const broker::AddressedCommand& one : requeued_commands)
      sequences.push_back(std::get<broker::Enqueue>(one.command).sequence);
    return sequences;
  }

  QueueRef queue = create_queue("q");
  QueueGate gate{kLimit_ms, host.removals()};
};

}  // namespace

TEST_CASE_FIXTURE(GateFixture, "a publish that comes when the queue serves again does not overtake those that wait") {
  CHECK_FALSE(send(no_majority, publish(1)));
  CHECK_FALSE(send(serving, publish(2)));
  requeued_commands.push_back({queue, publish(3)});
  update(serving);
  CHECK(released() == std::vector<std::uint64_t>{1, 2, 3});
  CHECK(gate.is_open(queue.id, serving));
  CHECK(session_events.empty());
}

TEST_CASE_FIXTURE(GateFixture, "at the wait limit publishes are refused, and those without confirms are counted") {
  send(candidate, publish(1));
  CHECK(gate.deadline(queue.id) == kLimit_ms);
  update(candidate, kLimit_ms - 1);
  CHECK(released().empty());
  CHECK(gate.admit_job(queue.id, candidate) == QueueGate::Verdict::hold);
  update(candidate, kLimit_ms);
  CHECK_FALSE(send(candidate, requeued_commands.at(0).command));
  CHECK_FALSE(send(candidate, publish(0)));
  REQUIRE(session_events.size() == 1);
  CHECK(std::holds_alternative<broker::PublishRejected>(session_events[0].event));
  CHECK(host.removals().counts()[broker::RemovalReason::queue_unavailable] == 1);
  CHECK(gate.admit_job(queue.id, candidate) == QueueGate::Verdict::refuse);
  CHECK(send(candidate, broker::Consume{}));
}

TEST_CASE_FIXTURE(GateFixture, "a queue without a majority refuses a purge, but takes acks and can be deleted") {
  CHECK_FALSE(send(no_majority, broker::Purge{kPublisherSession, kChannel}));
  CHECK(std::get<broker::PurgeReply>(session_events.at(0).event).status == broker::RequestStatus::undeliverable);
  CHECK(send(no_majority, broker::Ack{}));
  CHECK(send(no_majority, broker::Delete{}));
}

TEST_CASE_FIXTURE(GateFixture, "a reset drops the commands that their node sends again") {
  send(candidate, publish(1, kRemoteResender));
  send(candidate, broker::Get{{SessionId(5), NodeId(2), 0}, kChannel});
  send(candidate, publish(2));
  gate.on_peer_reset(queue.id, NodeId(2), false);
  update(serving);
  CHECK(released() == std::vector<std::uint64_t>{2});
}

TEST_CASE_FIXTURE(GateFixture, "messages from the store wait while the queue is at rest") {
  ChunkReply chunk;
  chunk.load.queue = queue;
  CHECK(gate.admit(no_majority, chunk, 0));
  CHECK_FALSE(gate.admit(candidate, chunk, 0));
  update(candidate);
  CHECK(gate.take_released_chunks().empty());
  update(serving);
  CHECK(gate.take_released_chunks().size() == 1);
}

}  // namespace warren::queue_gate_test
