// Limits the memory of messages that clients have begun to send, without a deadlock (decision 57).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/vhost_shares.hpp"

namespace warren::shard {

// Sessions with large incomplete messages are not read during an alarm. Nor are they while all incomplete messages of
// the shard exceed their limit, if their vhost has more than an equal share of that. These vhosts then take *turns*,
// each with its largest session, which is read so that it completes its messages. It is closed if it takes too much, or
// is too slow while others wait.
class IncompleteMessages {
 public:
  // A session with no more is always read. A step that completes a large message leaves less.
  static constexpr std::uint64_t kSmallBytes = 512 << 10;
  // While others wait, the session with the turn must receive this much in this time.
  static constexpr std::uint64_t kProgressBytesMin = 5 << 20;
  static constexpr Instant kProgressTime_ms = 5000;

  struct Conditions {
    std::uint64_t limit_bytes = 0;        // of all sessions; one turn may take twice as much, or one message
    std::uint64_t message_bytes_max = 0;  // of a body
    bool has_alarm = false;               // an alarm blocks publishers
    bool operator==(const Conditions&) const = default;
  };
  struct Decision {
    enum class Kind : std::uint8_t { hold, resume, close_too_large, close_too_slow };
    SessionId session;
    Kind kind = Kind::hold;
  };

  // The incomplete messages of the session have this size now. 0 forgets the session, and returns whether it was held.
  // The vhost matters only when the session had no bytes.
  bool set_bytes(SessionId session, VhostId vhost, std::uint64_t bytes);
  // Call after changes, and at deadline(). Sessions that must be closed are forgotten.
  std::vector<Decision> decide(const Conditions& conditions, Instant now);
  Instant deadline() const { return turn_ ? turn_->deadline : kNever; }

 private:
  struct Holder {
    VhostId vhost;
    std::uint64_t bytes = 0;
    bool is_held = false;
  };
  struct Turn {
    SessionId session;
    std::uint64_t taken_bytes = 0;    // those at its start, and all that have arrived since
    std::uint64_t checked_bytes = 0;  // taken_bytes when the deadline was set
    Instant deadline = kNever;        // never: no session waits
  };

  bool is_over_limit() const { return shares_.total_bytes() > conditions_.limit_bytes; }
  bool is_over_share(const Holder& holder) const {
    return shares_.exceeds_equal_share(holder.vhost, conditions_.limit_bytes);
  }
  // Requires: is_over_limit().
  SessionId next_for_turn() const;
  void check_turn(Instant now, std::vector<Decision>& decisions);
  void close(SessionId session, Decision::Kind kind, std::vector<Decision>& decisions);
  void update_holds(std::vector<Decision>& decisions);

  FlatMap<SessionId, Holder> holders_;
  VhostShares shares_;  // of holders_
  VhostId last_turn_;
  std::size_t held_count_ = 0;  // of holders_
  std::optional<Turn> turn_;    // its session is in holders_
  Conditions conditions_;       // of the last decision
  bool has_changed_ = false;    // since the last decision
};

}  // namespace warren::shard
