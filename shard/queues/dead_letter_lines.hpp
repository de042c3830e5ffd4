// Paces dead-lettering, so that its fan-out cannot overload the shard (decision 57).
//
// A message that dies in 1,000 queues becomes 1,000 dead letters, and the dead-letter exchange may route each of them
// to 1,000 queues. There is no publisher to apply backpressure to. So each step has a byte allowance, which is charged
// for every routed copy. Once the allowance is spent, dead messages wait here in one FIFO *line* per source queue, and
// the lines are served round-robin. A line is *light* up to Thresholds::dead_light_line_bytes, and *heavy* above that.
//
// Routing can take long too. If the first message of a line cannot be routed in one attempt, the line becomes *slow*
// and leaves the round-robin. Each step continues routing for one slow line; the vhosts alternate, each with its oldest
// slow line.
//
// A heavy line whose first message goes to a busy queue (see BusyTargets) is *held* until that queue is no longer busy.
// So a slow or paused node delays only the lines that need it. An at-least-once dead letter for a durable queue holds
// no line, because it can wait in the DeadLetterPublisher.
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
#include "shard/flow/thresholds.hpp"
#include "shard/queues/dead_letter_source.hpp"

namespace warren::shard {

class DeadLetterLines {
 public:
  struct Dead {
    // A DeadLetter has left its queue, and is published at most once. A Delivery is for kDeadLetterSession: its queue
    // keeps the message until the dead letter is confirmed.
    std::variant<broker::DeadLetter, broker::Delivery> event;
    VhostId vhost;
    std::shared_ptr<const DeadLetterSource> source;  // the queue when the message died; never null for a DeadLetter

    QueueId queue() const;
    const broker::MessageRef& message() const;
  };

  // Requires: `thresholds` outlives this.
  explicit DeadLetterLines(const Thresholds& thresholds = kDefaultThresholds) : thresholds_(thresholds) {}

  struct Conditions {
    std::size_t allowance_bytes = 4 << 20;
    bool is_congested = false;  // the disk or another shard is far behind
    BusyTargets is_busy = {};
  };
  // Renews the allowance for a new step, and releases the held lines whose target queues are no longer busy.
  void begin_step(const Conditions& conditions);

  // Returns whether the dead message may be published immediately. If not, the caller must queue it with add().
  bool may_pass(const Dead& dead) const;
  void add(Dead dead);
  // Removes and returns the next dead message to publish. Returns nothing if the step's allowance is spent, or no line
  // may advance.
  std::optional<Dead> take_next();
  // Charges a publish attempt to the step's allowance. Routing the message took `route_units` of work, and it was sent
  // to `queues` queues.
  void pay(const broker::MessageRef& message, std::int64_t route_units, std::size_t queues);

  bool has_line(QueueId source) const { return lines_.contains(source); }
  // Whether some waiting dead message can be processed in the next step, unless the conditions change.
  bool has_turns() const { return has_quick_turns() || has_slow_turns(); }
  // Whether take_next() or begin_slow_turn() would return something.
  bool has_work() const { return (has_quick_turns() && !is_spent()) || (has_slow_turns() && !had_slow_turn_); }
  // Whether the waiting DeadLetters that were already dead-lettered before exceed `bytes_max` (not counting large
  // bodies), and this vhost holds at least an average share of them. No client publishes such messages, so no alarm
  // stops their growth.
  bool is_overflowing(VhostId vhost, std::size_t bytes_max) const { return repeated_.must_give_way(vhost, bytes_max); }

  // Whether too many bytes of dead messages are waiting. If so, the queues of this vhost should keep any further dead
  // messages, and not read any from the store.
  bool is_full(VhostId vhost) const { return waiting_.must_give_way(vhost, thresholds_.dead_lines_bytes); }
  std::size_t waiting_bytes() const { return waiting_.total_bytes(); }

  // ---- held lines ----

  // Returns the predicate for the busy queues that this message must wait for. Null: the message need not wait, because
  // no queue is busy or its line is light.
  const BusyTargets* busy_targets_for(const Dead& dead) const;
  // Returns a message to the front of its line after a publish attempt, and holds the line while `target` is busy.
  void hold(Dead dead, QueueId target);
  // Whether the queue may add more dead messages. False while its line is held and either the line or its vhost exceeds
  // its byte limit.
  bool has_room(QueueId source) const;

  // ---- slow lines ----

  // Returns a message whose routing did not finish in one attempt to the front of its line, and marks the line as slow.
  void put_back(Dead dead);
  // The first message of a slow line, with its unfinished routing. The references are valid until the lines change.
  struct SlowTurn {
    const Dead& dead;
    broker::ResumableRoute& route;
  };
  // Picks the slow line whose routing continues in this step. Returns nothing if this step has already picked one, or
  // no slow line may advance.
  std::optional<SlowTurn> begin_slow_turn();
  // Call when routing has finished for the message from begin_slow_turn(). Removes and returns that message; its line
  // rejoins the round-robin.
  Dead end_slow_route();
  // Call when routing has not finished for the message from begin_slow_turn(). Removes and returns the newest
  // DeadLetters of that message's vhost, for the caller to drop, while slow lines hold more than `bytes_max` of
  // DeadLetters and the vhost holds at least an average share. Publishers outpace slow lines, which could otherwise
  // keep the memory alarm raised for hours.
  std::vector<Dead> take_slow_surplus(std::size_t bytes_max);

  void check_invariants() const;

 private:
  // Decoding and encoding the properties of a letter takes about 10 microseconds, and more for many headers.
  static constexpr std::int64_t kLetterUnits = 1000;
  static constexpr std::int64_t kUnitsPerPropertyByte = 2;
  static constexpr std::int64_t kUnitsPerStep = 4 * WorkBudget::kStepUnits;

  struct Line {
    enum class State : std::uint8_t { quick, slow, held };

    Ring<Dead> dead;                 // not empty
    std::size_t bytes = 0;           // memory footprint of the messages in `dead`
    std::size_t released_bytes = 0;  // memory used by the DeadLetters in `dead`, which have left their queue
    State state = State::quick;
  };
  using Lines = std::map<QueueId, Line>;
  struct SlowLines {
    Ring<QueueId> sources;         // not empty
    broker::ResumableRoute route;  // routing progress of the first message in the first line
  };

  bool is_spent() const { return spent_bytes_ >= conditions_.allowance_bytes || spent_units_ >= kUnitsPerStep; }
  bool has_quick_turns() const { return !light_.empty() || (!heavy_.empty() && !conditions_.is_congested); }
  bool has_slow_turns() const { return !slow_.empty() && !conditions_.is_congested; }
  void count_in(Line& line, const Dead& dead);
  Dead count_out(Line& line, Dead dead);
  Line& return_first(Dead dead, Line::State state);
  Dead take_first(Lines::iterator at);
  void list(Lines::iterator at);

  const Thresholds& thresholds_;
  Conditions conditions_;
  std::size_t spent_bytes_ = 0;                 // in this step
  std::int64_t spent_units_ = 0;                // in this step
  bool has_paid_body_ = false;                  // a dead letter with a large body was charged in this step
  std::weak_ptr<const SharedBytes> last_body_;  // the large body that was charged last in this step
  Lines lines_;
  std::set<QueueId> light_;  // each key of lines_ is in exactly one of light_, heavy_, slow_ and held_
  std::set<QueueId> heavy_;
  std::map<VhostId, SlowLines> slow_;
  std::map<QueueId, std::vector<QueueId>> held_;  // source queues of held lines, by the busy queue that they wait for
  QueueId last_turn_;
  VhostId last_slow_turn_;
  bool had_slow_turn_ = false;  // in this step
  VhostShares waiting_;         // the bytes of all lines
  VhostShares repeated_;        // see is_overflowing()
  VhostShares slow_released_;   // the released_bytes of slow lines
};

}  // namespace warren::shard
