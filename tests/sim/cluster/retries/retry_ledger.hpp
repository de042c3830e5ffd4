// The messages of one queue in the mix `retries`, and the checks of deduplication.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

// A publisher sends a *message* in one or more *attempts*, which have the same key. The body names the attempt, so a
// consumer can tell a second enqueue from a redelivery.
class RetryLedger {
 public:
  struct Promises {
    // An attempt that follows the confirm of a persistent one is never enqueued.
    bool remembers_confirmed = false;
    // Only one attempt of a persistent message is enqueued, even if none was confirmed.
    bool is_exactly_once = false;
    // A key may be used for a new message once this time has passed since its confirm; none: never.
    std::optional<Micros> reuse_after = {};
    // Otherwise a message that arrives with the redelivered flag may have been acked, which ends its key.
    bool has_window = true;
    // Without a window, a quorum queue drops no duplicate while it awaits its consumers after a failover.
    bool may_await_claims = false;
  };
  struct Attempt {
    std::size_t message = 0;
    std::size_t key = 0;
    bool is_persistent = true;
    bool follows_confirm = false;  // a persistent attempt had been confirmed when this one was sent
    bool follows_faults = false;   // it was sent after end_faults()
  };

  RetryLedger(SimContext& sim, std::string queue) : sim_(sim), queue_(std::move(queue)) {}

  const std::string& queue() const { return queue_; }
  Promises& promises() { return promises_; }
  std::size_t messages() const { return messages_.size(); }
  bool is_confirmed_persistent(std::size_t message) const { return messages_[message].is_confirmed; }

  void end_faults() { have_faults_ended_ = true; }
  // Both return a number, from 0 on.
  std::size_t add_message();
  std::size_t add_attempt(std::size_t message, bool is_persistent);
  const Attempt& attempt(std::size_t number) const { return attempts_[number]; }
  void on_confirmed(std::size_t attempt);
  void on_received(std::size_t attempt, bool is_redelivered);
  // Returns a message that no consumer has received yet.
  std::optional<std::size_t> find_missing() const;

 private:
  struct Message {
    std::size_t key = 0;
    std::size_t attempts = 0;
    bool is_confirmed = false;  // in a persistent attempt
    Micros confirmed_at = 0;
    bool is_key_reused = false;  // by a later message
    bool is_received = false;
    bool may_have_lost_key = false;
    std::optional<std::size_t> persistent_receipt = {};  // the first persistent attempt that a consumer has received
  };

  SimContext& sim_;
  const std::string queue_;
  Promises promises_;
  bool have_faults_ended_ = false;
  std::vector<Message> messages_;
  std::vector<Attempt> attempts_;
};

}  // namespace warren::sim::multi_node
