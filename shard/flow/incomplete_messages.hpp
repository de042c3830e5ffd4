// Limits the memory of partly received messages without causing a deadlock (decision 57).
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

// The shard stops reading a session with large incomplete messages during an alarm. It also stops while its incomplete
// messages exceed their total limit and the session's vhost uses more than an equal share of that limit. Such vhosts
// then take *turns*: one vhost's largest session is read, so that it can complete its messages. That session is closed
// if it uses too much memory, or sends too slowly while others wait.
class IncompleteMessages {
 public:
  // A session with at most this many incomplete bytes is always read. After a step that completes a large message, the
  // session is below this size.
  static constexpr std::uint64_t kSmallBytes = 512 << 10;
  // While other sessions wait, the session whose turn it is must receive kProgressBytesMin in every kProgressTime_ms,
  // or it is closed.
  static constexpr std::uint64_t kProgressBytesMin = 5 << 20;
  static constexpr Instant kProgressTime_ms = 5000;

  struct Conditions {
    // The limit for the incomplete messages of all sessions together. The session whose turn it is may use twice this
    // limit, or one whole message.
    std::uint64_t limit_bytes = 0;
    std::uint64_t message_bytes_max = 0;  // maximum size of a message body
    bool has_alarm = false;               // an alarm blocks publishers
    bool operator==(const Conditions&) const = default;
  };
  struct Decision {
    enum class Kind : std::uint8_t { hold, resume, close_too_large, close_too_slow };
    SessionId session;
    Kind kind = Kind::hold;
  };

  // Sets the current size of the session's incomplete messages; zero forgets the session. Returns true if it forgets a
  // session that was held, which the caller must then resume. `vhost` is used only if the previous size was zero.
  bool set_bytes(SessionId session, VhostId vhost, std::uint64_t bytes);
  // Returns the sessions to hold, resume or close, and forgets those to close. Call after changes, and at deadline().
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
    std::uint64_t taken_bytes = 0;    // incomplete bytes at the start of the turn, plus all received since
    std::uint64_t checked_bytes = 0;  // taken_bytes when the deadline was set
    Instant deadline = kNever;        // next progress check; kNever if no other session waits
  };

  bool is_over_limit() const { return shares_.total_bytes() > conditions_.limit_bytes; }
  bool is_over_share(const Holder& holder) const {
    return shares_.exceeds_equal_share(holder.vhost, conditions_.limit_bytes);
  }
  // Picks the session for the next turn: the largest one of the next vhost that exceeds its share. Requires:
  // is_over_limit().
  SessionId next_for_turn() const;
  void check_turn(Instant now, std::vector<Decision>& decisions);
  void close(SessionId session, Decision::Kind kind, std::vector<Decision>& decisions);
  void update_holds(std::vector<Decision>& decisions);

  FlatMap<SessionId, Holder> holders_;
  VhostShares shares_;  // bytes of holders_, by vhost
  VhostId last_turn_;
  std::size_t held_count_ = 0;  // number of holders_ with is_held
  std::optional<Turn> turn_;    // the current turn; its session is in holders_
  Conditions conditions_;       // as passed to the last decide()
  bool has_changed_ = false;    // set_bytes() was called since the last decide()
};

}  // namespace warren::shard
