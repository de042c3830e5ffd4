// Gives turns to sessions with more work than one step allows, so that one client's expensive input delays itself and
// not the other clients of the shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::shard {

class Turns {
 public:
  // `step_units`: the work of one step.
  explicit Turns(std::int64_t step_units) : step_units_(step_units) {}

  bool idle() const { return sessions_.empty(); }
  std::size_t size() const { return sessions_.size(); }

  // Queues the session for a turn, unless it is queued already.
  void request(SessionId session) {
    if (commands_.insert(session, {}).second) sessions_.push_back(session);
  }
  // The session whose turn it is. Requires: not idle().
  SessionId next() const { return sessions_.front(); }
  // Ends the turn. The session is queued again while it has commands here.
  void end_turn();

  // Takes the session's commands from `first` on that are too much for one step, or all of them if older ones wait here
  // already. Returns whether it took any. They leave in the session's turns, in order.
  bool take_surplus(SessionId session, std::vector<broker::AddressedCommand>& commands, std::size_t first);
  // Moves as many of the session's commands as one step can process. False: it has none here.
  bool release(SessionId session, std::vector<broker::AddressedCommand>& commands);
  // Moves the command to `commands` after all that wait here now.
  void send_last(broker::AddressedCommand command, std::vector<broker::AddressedCommand>& commands);

 private:
  // The surplus of one step. That of a large fanout keeps its buffer, because a copy would take a step of its own.
  struct Surplus {
    std::vector<broker::AddressedCommand> commands;
    std::size_t next = 0;  // below the size; earlier commands have left
  };
  using Commands = Ring<Surplus>;

  // Returns the end of the commands from `first` on that one step can process, at least one.
  std::size_t end_of_step(const std::vector<broker::AddressedCommand>& commands, std::size_t first) const;

  std::int64_t step_units_;
  Ring<SessionId> sessions_;
  FlatMap<SessionId, Commands> commands_;  // commands of the sessions in sessions_
  std::size_t sessions_with_commands_ = 0;
  std::vector<broker::AddressedCommand> last_commands_;
  std::set<SessionId> awaited_;  // have commands that precede last_commands_
};

// The work that a command causes in its queue, in units of WorkBudget.
std::uint64_t cost_of(const broker::QueueCommand& command);

}  // namespace warren::shard
