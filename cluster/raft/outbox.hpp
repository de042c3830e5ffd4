// Delays messages until the state that they depend on is durable.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "cluster/raft/effects.hpp"

namespace warren::raft {

// Assigns sequence numbers to writes, holds each message until the preceding writes are durable, and tracks the last
// durable log index.
class Outbox {
 public:
  explicit Outbox(Index durable) : durable_index_(durable) {}

  // Keeps the message until all writes up to the end of this step are durable.
  void add(OutboundMessage message) { step_messages_.push_back(std::move(message)); }

  // Ends a Raft step and returns the sequence number of the latest write. `persists`: the step issues a new write,
  // which will make the log durable up to index `last`.
  std::uint64_t end_step(bool persists, Index last);
  // Records that all writes up to this sequence number are durable.
  void on_persisted(std::uint64_t sequence);
  // Takes the next message whose writes are durable; false if there is none.
  bool take(OutboundMessage& message);

  // Whether all writes issued so far are durable.
  bool is_durable() const { return pending_writes_.empty(); }
  Index durable_index() const { return durable_index_; }
  // Records that the entries after `index` were deleted, so that they no longer count as durable.
  void on_truncated(Index index);
  // A snapshot has replaced the log, so no entry counts as durable until the next write completes.
  void on_log_replaced() { on_truncated(0); }

 private:
  struct HeldMessage {
    std::uint64_t sequence;
    OutboundMessage message;
  };
  struct PendingWrite {
    std::uint64_t sequence;
    Index last;
  };
  std::vector<OutboundMessage> step_messages_;  // the messages added during the current step
  std::deque<HeldMessage> held_messages_;
  std::deque<PendingWrite> pending_writes_;
  std::uint64_t last_write_ = 0;
  std::uint64_t last_durable_write_ = 0;
  Index durable_index_ = 0;
};

}  // namespace warren::raft
