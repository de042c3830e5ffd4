// Publishes routed dead letters, and parks them for the targets that do not accept them. Private to this directory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "base/vhost_shares.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/removal_recorder.hpp"
#include "shard/dead_letters/dead_letter_service.hpp"
#include "shard/dead_letters/source.hpp"
#include "shard/dead_letters/step_allowance.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/queues/confirmed_publisher.hpp"

namespace warren::shard::dead_letters {

// The conditions and the work allowance for dead-lettering in the current step.
struct Step {
  DeadLetterService::Conditions conditions;
  Now now;
  StepAllowance allowance;
};

// Publishes dead letters to their target queues. Tracks only the publishes that are in flight, and which targets are
// blocked. See invariants 3 and 4 in docs/internals/dead-letters.md.
class DeadLetterPublisher {
 public:
  using Commands = std::vector<broker::AddressedCommand>;

  // Requires: the references outlive this.
  DeadLetterPublisher(const broker::Catalog& catalog, broker::RemovalRecorder& removals, const Thresholds& thresholds,
                      Step& step, ChangedSources& changed)
      : catalog_(catalog), removals_(removals), thresholds_(thresholds), step_(step), changed_(changed) {}

  // Sets the address to which targets send confirms, `self`. Sequence numbers start after `last_sequence`, so that
  // those of an earlier process are not reused.
  void start(SessionRef self, std::uint64_t last_sequence);

  // Whether the vhost, or the source, has credit to route more messages before earlier ones are confirmed. New messages
  // may use only half of the vhosts' credit; the rest is reserved for retries.
  bool has_credit(VhostId vhost) const { return has_credit(vhost, thresholds_.dead_in_flight_bytes / 2); }
  static bool has_credit(const Source& source) { return source.in_flight_bytes < kSourceBytesMax; }
  std::size_t in_flight_bytes() const { return in_flight_.total_bytes(); }

  // Publishes the dead letter to one target, or parks the message if that target is blocked. Takes over one of the
  // message's claims. A dead message has one claim per target, and stays in its queue until all have ended.
  void publish(const SourcePtr& source, const broker::DeadMessage& dead, const broker::MessageRef& dead_letter,
               bool needs_confirm, const broker::QueueDefinition& queue, Commands& commands);

  // The time when run() is next due.
  Instant deadline() const;
  // Marks overdue publishes as late, and retries the parked messages of the targets that are due.
  void run(Commands& commands);
  // Call when a chunk read of the queue has finished. Targets that may have been waiting for it retry immediately.
  void on_read_ended(QueueId queue);

  // Calls take(ConfirmedPublisher&) for both internal publishers, and processes the outcomes of the EndedPublishes that
  // `take` returns.
  template <class Take>
  void end_publishes(const Take& take) {
    on_ended(take(repeating_));
    on_ended(take(once_));
  }

 private:
  static constexpr broker::ChannelRef kRepeatingChannel{1, 1};
  static constexpr std::size_t kSourceBytesMax = 4 << 20;
  static constexpr std::size_t kBurstMax = 1024;

  // One publish of a dead letter that is in flight. Its key in copies_ is the publish's tag, which increases with each
  // publish.
  struct Copy {
    SourcePtr source;
    broker::DeadMessage dead;
    std::size_t bytes = 0;   // the credit that this publish uses; zero once it is late
    bool has_claim = false;  // the publish is repeated until it is confirmed
    bool is_retry = false;   // a retry does not use its source's credit
  };
  // The state of one target queue. Exists while the target has publishes in flight or parked messages.
  struct Target {
    explicit Target(broker::RouteBasis basis) : route(basis) {}

    // Whether the target's messages were routed with current definitions; unknown if the messages differ in this.
    broker::RouteBasis route;
    std::size_t copies = 0;  // the number of publishes in flight to this target
    std::size_t claims_in_flight = 0;
    std::size_t late_copies = 0;
    // Publishes that the target did not accept. They are parked once no publish with a claim is in flight.
    std::map<std::uint64_t, Copy> returned = {};
    // The sources with messages parked for this target, including sources that have since left the shard.
    Ring<SourcePtr> sources = {};
    std::size_t burst = kBurstMax;  // the number of parked messages to send in the next burst of retries
    bool has_accepted = false;      // the target has accepted a publish since the last burst began
    Instant delay_ms = 0;
    Instant retry_at = kNever;  // the time under which the target is listed in due_

    bool is_blocked() const { return late_copies != 0 || !returned.empty() || !sources.empty() || burst < kBurstMax; }
  };

  bool has_credit(VhostId vhost, std::size_t bytes_max) const {
    return !in_flight_.must_give_way(vhost, bytes_max + step_.allowance.first_body_bytes());
  }
  bool is_busy(QueueId target, bool is_persistent) const {
    return step_.conditions.is_busy && step_.conditions.is_busy(target, is_persistent);
  }
  Target& target_for(QueueId id, broker::RouteBasis route);
  void park(const SourcePtr& source, const broker::DeadMessage& dead, QueueId id, broker::RouteBasis route);
  void send(Copy copy, const broker::MessageRef& dead_letter, const broker::QueueDefinition& queue, Target& target,
            Commands& commands);
  void return_credit(Copy& copy);
  void on_ended(const ConfirmedPublisher::EndedPublishes& ended);
  // Parks the publishes that the target did not accept, and sets the size and time of the next burst of retries. Call
  // when no publish with a claim is in flight to the target any more.
  void end_burst(QueueId id, Target& target);
  // Schedules the target's next burst of retries, unless a burst is in flight. Erases the target if it has no parked
  // messages or publishes left.
  void continue_at(QueueId id, Target& target, Instant at);
  void send_burst(QueueId id, Target& target, Commands& commands);
  // Retries the first message that the source has parked for the target. Returns false if that is not possible now.
  bool retry(const SourcePtr& source, QueueId id, Target& target, Commands& commands);
  void on_target_missing(Source& source, broker::DeadMessage dead, QueueId id, const Target& target);

  const broker::Catalog& catalog_;
  broker::RemovalRecorder& removals_;
  const Thresholds& thresholds_;
  Step& step_;
  ChangedSources& changed_;
  SessionRef self_;
  ConfirmedPublisher repeating_{kRepeatingChannel};  // for publishes that are repeated until confirmed
  // Sends the publishes that are never repeated. Their confirms only return credit and count losses.
  ConfirmedPublisher once_{broker::kAtMostOnceChannel};
  std::uint64_t last_tag_ = 0;
  FlatMap<std::uint64_t, Copy> copies_;
  VhostShares in_flight_;  // the bytes of copies_, by vhost
  std::map<QueueId, Target> targets_;
  std::set<std::pair<Instant, QueueId>> due_;
  std::map<QueueId, SourcePtr> reading_;  // the source of each target whose next message must be read from disk
};

}  // namespace warren::shard::dead_letters
