#include "shard/sessions/turns.hpp"

#include <algorithm>
#include <iterator>
#include <variant>

#include "base/work_budget.hpp"

namespace warren::shard {
namespace {

constexpr std::uint64_t kCommandUnits = 5;
// A queue may visit all of its consumers when it gets or loses one.
constexpr std::uint64_t kConsumerUnits = 1000;
// If one client sends to many queues, hardly any of them is in the processor's cache.
constexpr std::uint64_t kColdUnits = 50;
// Decoding and encoding the properties of a dead letter.
constexpr std::uint64_t kDeadLetterUnits = 200;
// A shorter surplus is copied, so that the shard keeps its buffer.
constexpr std::size_t kCopiedCommandsMax = 4096;

}  // namespace

std::uint64_t cost_of(const broker::QueueCommand& command) {
  if (const auto* enqueue = std::get_if<broker::Enqueue>(&command)) {
    const broker::Message& message = *enqueue->message;
    return message.traits().dead_lettered ? kDeadLetterUnits + message.properties().size()
                                          : kCommandUnits + broker::property_units(message);
  }
  if (std::holds_alternative<broker::Consume>(command) || std::holds_alternative<broker::Cancel>(command))
    return kConsumerUnits;
  const auto* ack = std::get_if<broker::Ack>(&command);
  if (ack == nullptr) return kCommandUnits;
  const std::uint64_t messages = ack->last - ack->first + 1;
  return messages * (ack->outcome == broker::AckOutcome::rejected ? kDeadLetterUnits : kCommandUnits);
}

std::size_t Turns::end_of_step(const std::vector<broker::AddressedCommand>& commands, std::size_t first) const {
  WorkBudget work;
  work.refill(step_units_);
  std::size_t end = first;
  while (end < commands.size() && !work.spent()) work.spend(kColdUnits + cost_of(commands[end++].command));
  return end;
}

void Turns::end_turn() {
  const SessionId session = sessions_.pop_front();
  if (commands_.find(session)->empty())
    commands_.erase(session);
  else
    sessions_.push_back(session);
}

bool Turns::take_surplus(SessionId session, std::vector<broker::AddressedCommand>& commands, std::size_t first) {
  Commands* held = sessions_with_commands_ == 0 ? nullptr : commands_.find(session);
  const bool has_older = held != nullptr && !held->empty();
  const std::size_t end = has_older ? first : end_of_step(commands, first);
  if (end == commands.size()) return false;
  request(session);
  held = commands_.find(session);
  if (!has_older) ++sessions_with_commands_;
  const auto split = commands.begin() + static_cast<std::ptrdiff_t>(end);
  if (commands.size() - end > std::max(end, kCopiedCommandsMax)) {
    std::vector<broker::AddressedCommand> kept(std::make_move_iterator(commands.begin()),
                                               std::make_move_iterator(split));
    held->push_back({std::exchange(commands, std::move(kept)), end});
  } else {
    held->push_back({{std::make_move_iterator(split), std::make_move_iterator(commands.end())}, 0});
    commands.erase(split, commands.end());
  }
  return true;
}

bool Turns::release(SessionId session, std::vector<broker::AddressedCommand>& commands) {
  Commands* held = commands_.find(session);
  if (held == nullptr || held->empty()) return false;
  WorkBudget work;
  work.refill(step_units_);
  while (!held->empty() && !work.spent()) {
    Surplus& oldest = held->front();
    commands.push_back(std::move(oldest.commands[oldest.next++]));
    work.spend(kColdUnits + cost_of(commands.back().command));
    if (oldest.next == oldest.commands.size()) (void)held->pop_front();
  }
  if (!held->empty()) return true;
  --sessions_with_commands_;
  if (awaited_.erase(session) != 0 && awaited_.empty())
    std::ranges::move(std::exchange(last_commands_, {}), std::back_inserter(commands));
  return true;
}

void Turns::send_last(broker::AddressedCommand command, std::vector<broker::AddressedCommand>& commands) {
  commands_.for_each([this](SessionId session, const Commands& held) {
    if (!held.empty()) awaited_.insert(session);
  });
  (awaited_.empty() ? commands : last_commands_).push_back(std::move(command));
}

}  // namespace warren::shard
