// Makes dead messages wait for their turn when publishing them all at once would multiply too much (decision 57).
//
// A message that dies in 1,000 queues is 1,000 dead letters, and the dead-letter exchange may route each of them to
// 1,000 queues. No publisher could be stopped for that. So a step has an allowance, from which each letter pays for its
// copies. When that is spent, the dead messages wait here in one line per queue, and the lines take turns.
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

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/effects.hpp"
#include "shard/queues/dead_letter_source.hpp"

namespace warren::shard {

class DeadLetterLines {
 public:
  // A message that has left its queue, and is published at most once.
  struct Released {
    broker::DeadLetter letter;
    std::shared_ptr<const DeadLetterSource> source;  // not null
  };
  // A Delivery is for kDeadLetterSession: its queue keeps the message until the dead letter is confirmed.
  using Dead = std::variant<Released, broker::Delivery>;

  struct Conditions {
    std::size_t allowance_bytes = 4 << 20;
    bool is_congested = false;   // the disk, another shard or another node is far behind
    bool shares_bodies = false;  // the cluster has the feature kSharedBodies
  };
  // Gives the step its allowance.
  void begin_step(const Conditions& conditions);

  // Returns whether the message may be published now. If not, it must be added.
  bool may_pass(QueueId source, const broker::Message& message) const;
  void add(Dead dead);
  // Returns the next one whose turn it is; none: the allowance is spent, or no line may advance.
  std::optional<Dead> take_next();
  // Returns the first one of this queue, whatever the allowance is.
  std::optional<Dead> take_first_of(QueueId source);
  // A dead letter of this message was sent to this many queues.
  void pay(const broker::MessageRef& message, std::size_t queues);

  static QueueId source_of(const Dead& dead);
  bool has_line(QueueId source) const { return lines_.contains(source); }
  // Whether a line may advance in the next step, unless the conditions change.
  bool has_turns() const { return !light_.empty() || (!heavy_.empty() && !conditions_.is_congested); }
  // Whether take_next() would return one.
  bool has_work() const { return has_turns() && !is_spent(); }
  // Whether the waiting Released messages that are dead letters already take more than `bytes_max`, without their large
  // bodies, and this vhost has at least an average share of them. No client has published them, so no alarm stops their
  // growth.
  bool is_overflowing(VhostId vhost, std::size_t bytes_max) const;

  void check_invariants() const;

 private:
  // A line with at most this many bytes is light.
  static constexpr std::size_t kLightBytesMax = 64 << 10;
  // Decoding and encoding the properties of a letter takes about 10 microseconds.
  static constexpr std::size_t kLettersPerStep = 1000;

  struct Line {
    Ring<Dead> dead;        // not empty
    std::size_t bytes = 0;  // their footprints
  };
  using Lines = std::map<QueueId, Line>;

  bool is_spent() const { return spent_bytes_ >= conditions_.allowance_bytes || letters_ >= kLettersPerStep; }
  Dead take_first(Lines::iterator at);
  void list(Lines::iterator at);

  Conditions conditions_;
  std::size_t spent_bytes_ = 0;                 // in this step
  std::size_t letters_ = 0;                     // in this step
  bool has_paid_body_ = false;                  // a letter of this step had a large body
  std::weak_ptr<const SharedBytes> last_body_;  // the last of those
  Lines lines_;
  std::set<QueueId> light_;  // each key of lines_ is in one of the two
  std::set<QueueId> heavy_;
  QueueId last_turn_;
  std::map<VhostId, std::size_t> repeated_by_vhost_;  // see is_overflowing(); no value is 0
  std::size_t repeated_bytes_ = 0;                    // their sum
};

}  // namespace warren::shard
