#include "shard/sessions/turns.hpp"

#include <doctest/doctest.h>

#include "base/work_budget.hpp"

namespace warren::shard {
namespace {

constexpr SessionId kBusySession(1);
constexpr SessionId kOtherSession(2);

broker::AddressedCommand ack(Position first, Position last, broker::AckOutcome outcome = broker::AckOutcome::acked) {
  return {QueueRef{QueueId(1), Epoch(1)}, broker::Ack{{}, {}, first, last, outcome}};
}

Position first_of(const broker::AddressedCommand& addressed) { return std::get<broker::Ack>(addressed.command).first; }

// Acks of one message each.
std::vector<broker::AddressedCommand> many_acks(Position count) {
  std::vector<broker::AddressedCommand> commands;
  for (Position position = 1; position <= count; ++position) commands.push_back(ack(position, position));
  return commands;
}

}  // namespace

TEST_CASE("sessions take turns in the order of their requests, each once") {
  Turns turns(WorkBudget::kStepUnits);
  turns.request(kBusySession);
  turns.request(kOtherSession);
  turns.request(kBusySession);
  CHECK(turns.size() == 2);
  CHECK(turns.next() == kBusySession);
  turns.end_turn();
  CHECK(turns.next() == kOtherSession);
  turns.end_turn();
  CHECK(turns.idle());
}

TEST_CASE("commands that one step can process are left alone") {
  Turns turns(WorkBudget::kStepUnits);
  std::vector<broker::AddressedCommand> commands = many_acks(1000);
  CHECK_FALSE(turns.take_surplus(kBusySession, commands, 0));
  CHECK(commands.size() == 1000);
  CHECK(turns.idle());
}

TEST_CASE("the surplus of a session is released in its turns, in order, and before its later commands") {
  constexpr Position kMany = 200'000;
  Turns turns(WorkBudget::kStepUnits);
  std::vector<broker::AddressedCommand> commands = many_acks(kMany);
  REQUIRE(turns.take_surplus(kBusySession, commands, 0));
  CHECK(commands.size() < kMany);
  std::vector<broker::AddressedCommand> later{ack(kMany + 1, kMany + 1)};
  CHECK(turns.take_surplus(kBusySession, later, 0));
  std::vector<broker::AddressedCommand> of_other{ack(7, 7)};
  CHECK_FALSE(turns.take_surplus(kOtherSession, of_other, 0));
  int steps = 0;
  while (!turns.idle()) {
    REQUIRE(turns.next() == kBusySession);
    CHECK(turns.release(kBusySession, commands));
    turns.end_turn();
    ++steps;
  }
  CHECK(steps > 1);
  REQUIRE(commands.size() == kMany + 1);
  for (Position position = 1; position <= kMany + 1; ++position) REQUIRE(first_of(commands[position - 1]) == position);
}

TEST_CASE("the cost of an ack grows with its messages, and dead letters cost more") {
  CHECK(cost_of(ack(1, 100).command) == 100 * cost_of(ack(1, 1).command));
  CHECK(cost_of(ack(1, 1, broker::AckOutcome::rejected).command) > 10 * cost_of(ack(1, 1).command));
}

}  // namespace warren::shard
