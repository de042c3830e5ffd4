// Makes dead messages wait for their turn when publishing them all at once would multiply too much (decision 57).
//
// A message that dies in 1,000 queues is 1,000 dead letters, and the dead-letter exchange may route each of them to
// 1,000 queues. No publisher could be stopped for that. So a step has an allowance, from which each letter pays for its
// copies. When that is spent, the dead messages wait here in one line per queue, and the lines take turns.
//
// The search for a route can take long too. A line whose first message has not found its route at once is *slow*, and
// leaves those turns. Each step continues one slow route. For that the vhosts take turns, each with its oldest slow
// line.
//
// A heavy line whose first message has a busy target is *held* until that has room. So a slow or paused node holds up
// only the lines that need it.
//
// Invariants:
// - The dead messages of a queue leave in their order.
// - A step exceeds its allowance by at most one letter and one large body.
// - While the shard is congested only light lines get turns, so a queue with few dead messages never waits for one
//   with many.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/vhost_shares.hpp"
#include "base/work_budget.hpp"
#include "broker/exchange/resumable_route.hpp"
#include "broker/queue/effects.hpp"
#include "shard/flow/busy_targets.hpp"
#include "shard/queues/dead_letter_source.hpp"

namespace warren::shard {

class DeadLetterLines {
 public:
  struct Dead {
    // A DeadLetter has left its queue, and is published at most once. A Delivery is for kDeadLetterSession: its queue
    // keeps the message until the dead letter is confirmed.
    std::variant<broker::DeadLetter, broker::Delivery> event;
    VhostId vhost;
    std::shared_ptr<const DeadLetterSource> source;  // as of its death; not null for a DeadLetter

    QueueId queue() const;
    const broker::MessageRef& message() const;
  };

  struct Conditions {
    std::size_t allowance_bytes = 4 << 20;
    bool is_congested = false;   // the disk or another shard is far behind
    bool shares_bodies = false;  // the cluster has the feature kSharedBodies
    BusyTargets is_busy = {};
  };
  // Gives the step its allowance, and releases the held lines whose targets have room.
  void begin_step(const Conditions& conditions);

  // Returns whether the message may be published now. If not, it must be added.
  bool may_pass(const Dead& dead) const;
  void add(Dead dead);
  // Returns the next one whose turn it is; none: the allowance is spent, or no line may advance.
  std::optional<Dead> take_next();
  // An attempt to publish this message has spent these units on its route, and sent it to this many queues.
  void pay(const broker::MessageRef& message, std::int64_t route_units, std::size_t queues);

  bool has_line(QueueId source) const { return lines_.contains(source); }
  // Whether a line may advance in the next step, unless the conditions change.
  bool has_turns() const { return has_quick_turns() || has_slow_turns(); }
  // Whether take_next() or begin_slow_turn() would return something.
  bool has_work() const { return (has_quick_turns() && !is_spent()) || (has_slow_turns() && !had_slow_turn_); }
  // Whether the waiting DeadLetters that have died before already take more than `bytes_max`, without their large
  // bodies, and this vhost must give way. No client has published them, so no alarm stops their growth.
  bool is_overflowing(VhostId vhost, std::size_t bytes_max) const { return repeated_.must_give_way(vhost, bytes_max); }

  // Whether too much waits, and the queues of this vhost should keep their further dead messages, and read none.
  bool is_full(VhostId vhost) const { return waiting_.must_give_way(vhost, kWaitingBytesMax); }

  // ---- held lines ----

  // The targets for which this message, which has its turn, must wait. Null: it waits for none.
  const BusyTargets* busy_targets_for(const Dead& dead) const;
  // Puts a message that has had its turn to the front of its line, which is held while the target is busy.
  void hold(Dead dead, QueueId target);
  // False while the line of this queue is held, and it or its vhost has too much.
  bool has_room(QueueId source) const;

  // ---- slow lines ----

  // Puts a message that has passed, or had its turn, to the front of its line, which becomes slow.
  void put_back(Dead dead);
  // Valid until the lines change.
  struct SlowTurn {
    const Dead& dead;
    broker::ResumableRoute& route;
  };
  // None: this step has had its slow turn, or no slow line may advance.
  std::optional<SlowTurn> begin_slow_turn();
  // The message of that turn has found its route. Takes it out, and its line takes the usual turns again.
  Dead end_slow_route();
  // After a turn that has not found the route. Publishers are faster than slow lines, which would hold the memory alarm
  // for hours. So while these have more than `bytes_max` of DeadLetters and the vhost of that turn must give way, this
  // takes the newest ones away from it.
  std::vector<Dead> take_slow_surplus(std::size_t bytes_max);

  void check_invariants() const;

 private:
  // A line with at most this many bytes is light.
  static constexpr std::size_t kLightBytesMax = 64 << 10;
  static constexpr std::size_t kHeldLineBytesMax = 8 << 20;
  static constexpr std::size_t kWaitingBytesMax = 64 << 20;
  // Decoding and encoding the properties of a letter takes about 10 microseconds, and more for many headers.
  static constexpr std::int64_t kLetterUnits = 1000;
  static constexpr std::int64_t kUnitsPerPropertyByte = 2;
  static constexpr std::int64_t kUnitsPerStep = 4 * WorkBudget::kStepUnits;

  struct Line {
    enum class State : std::uint8_t { quick, slow, held };

    Ring<Dead> dead;                 // not empty
    std::size_t bytes = 0;           // their footprints
    std::size_t released_bytes = 0;  // of the DeadLetters among them
    State state = State::quick;
  };
  using Lines = std::map<QueueId, Line>;
  struct SlowLines {
    Ring<QueueId> sources;         // not empty
    broker::ResumableRoute route;  // of the first message of the first one
  };

  bool is_spent() const { return spent_bytes_ >= conditions_.allowance_bytes || spent_units_ >= kUnitsPerStep; }
  bool has_quick_turns() const { return !light_.empty() || (!heavy_.empty() && !conditions_.is_congested); }
  bool has_slow_turns() const { return !slow_.empty() && !conditions_.is_congested; }
  void count_in(Line& line, const Dead& dead);
  Dead count_out(Line& line, Dead dead);
  Line& return_first(Dead dead, Line::State state);
  Dead take_first(Lines::iterator at);
  void list(Lines::iterator at);

  Conditions conditions_;
  std::size_t spent_bytes_ = 0;                 // in this step
  std::int64_t spent_units_ = 0;                // in this step
  bool has_paid_body_ = false;                  // a letter of this step had a large body
  std::weak_ptr<const SharedBytes> last_body_;  // the last of those
  Lines lines_;
  std::set<QueueId> light_;  // each key of lines_ is in one of the four
  std::set<QueueId> heavy_;
  std::map<VhostId, SlowLines> slow_;
  std::map<QueueId, std::vector<QueueId>> held_;  // by the target for which they wait
  QueueId last_turn_;
  VhostId last_slow_turn_;
  bool had_slow_turn_ = false;  // in this step
  VhostShares waiting_;         // the bytes of all lines
  VhostShares repeated_;        // see is_overflowing()
  VhostShares slow_released_;   // the released_bytes of slow lines
};

}  // namespace warren::shard
