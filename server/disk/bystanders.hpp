// Tells whether an fsync on the shard's thread would delay a client that does not need it. No I/O.
#pragma once

#include <array>

#include "base/ids.hpp"
#include "base/time.hpp"

namespace warren::server {

// A client that has just been answered will probably send its next request at once, as when a worker acknowledges a
// delivery. Such a client is a *bystander* of an fsync that another client waits for. A zero SessionId stands for all
// clients of other shards.
class Bystanders {
 public:
  // How long a client counts as active after its last answer.
  static constexpr Instant kActive_ms = 2;

  // Call when input from a client was answered without the disk.
  void on_answered(SessionId client, Instant now_ms) {
    if (answers_[0].client != client) answers_[1] = answers_[0];
    answers_[0] = {client, now_ms + kActive_ms};
  }
  // Call when input from a client has caused a write that awaits its fsync.
  void on_waiting(SessionId client) { waiting_ = client; }

  bool any(Instant now_ms) const {
    for (const Answer& answer : answers_)
      if (now_ms < answer.active_until_ms && (answer.client != waiting_ || !waiting_)) return true;
    return false;
  }

 private:
  struct Answer {
    SessionId client;
    Instant active_until_ms = 0;
  };

  // The last two clients answered, latest first; at least one is not the waiting client.
  std::array<Answer, 2> answers_;
  SessionId waiting_;
};

}  // namespace warren::server
