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
  // `step_units`: the work budget of one step.
  explicit Turns(std::int64_t step_units) : step_units_(step_units) {}

  bool idle() const { return sessions_.empty(); }
  std::size_t size() const { return sessions_.size(); }

  // Queues the session for a turn, unless it is queued already.
  void request(SessionId session) {
    if (commands_.insert(session, {}).second) sessions_.push_back(session);
  }
  // The session whose turn it is. Requires: not idle().
  SessionId next() const { return sessions_.front(); }
  // Ends the turn of the session that next() returned. The session is queued again if it still has deferred commands.
  void end_turn();

  // Defers the session's commands from index `first` on that exceed one step's work budget, or all of them if older
  // commands are already deferred. Returns whether any were deferred. They are released in order in the session's
  // turns.
  bool take_surplus(SessionId session, std::vector<broker::AddressedCommand>& commands, std::size_t first);
  // Appends as many of the session's deferred commands to `commands` as one step can process. Returns false if the
  // session has no deferred commands.
  bool release(SessionId session, std::vector<broker::AddressedCommand>& commands);
  // Appends `command` to `commands`, but only once all currently deferred commands have been released.
  void send_last(broker::AddressedCommand command, std::vector<broker::AddressedCommand>& commands);
  bool holds_commands(SessionId session) const {
    const Commands* held = commands_.find(session);
    return held != nullptr && !held->empty();
  }

 private:
  // The commands that were deferred in one step. For a large fanout, this takes over the original buffer, because
  // copying it would take a whole step.
  struct Surplus {
    std::vector<broker::AddressedCommand> commands;
    std::size_t next = 0;  // index of the next command to release; less than commands.size()
  };
  using Commands = Ring<Surplus>;

  // Returns the end index of the commands from `first` on that fit into one step's work budget. The range contains at
  // least one command.
  std::size_t end_of_step(const std::vector<broker::AddressedCommand>& commands, std::size_t first) const;

  std::int64_t step_units_;
  Ring<SessionId> sessions_;
  FlatMap<SessionId, Commands> commands_;  // the deferred commands of the sessions in sessions_
  std::size_t sessions_with_commands_ = 0;
  std::vector<broker::AddressedCommand> last_commands_;
  std::set<SessionId> awaited_;  // sessions whose deferred commands must be released before last_commands_
};

// The work that a command causes in its queue, in units of WorkBudget.
std::uint64_t cost_of(const broker::QueueCommand& command);

}  // namespace warren::shard
