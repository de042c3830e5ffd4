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

// What dead-lettering may do in the current step.
struct Step {
  DeadLetterService::Conditions conditions;
  Now now;
  StepAllowance allowance;
};

// Remembers only the publishes that are in flight, and which targets are blocked. See invariants 3 and 4 in
// docs/internals/dead-letters.md.
class DeadLetterPublisher {
 public:
  using Commands = std::vector<broker::AddressedCommand>;

  // Requires: the references outlive this.
  DeadLetterPublisher(const broker::Catalog& catalog, broker::RemovalRecorder& removals, const Thresholds& thresholds,
                      Step& step, ChangedSources& changed)
      : catalog_(catalog), removals_(removals), thresholds_(thresholds), step_(step), changed_(changed) {}

  // See DeadLetterService::start().
  void start(SessionRef self, std::uint64_t last_sequence);

  // Whether more messages of the vhost, or of the source, may be routed before some are confirmed. The other half of
  // the vhosts' credit is left to retries.
  bool has_credit(VhostId vhost) const { return has_credit(vhost, thresholds_.dead_in_flight_bytes / 2); }
  static bool has_credit(const Source& source) { return source.in_flight_bytes < kSourceBytesMax; }
  std::size_t in_flight_bytes() const { return in_flight_.total_bytes(); }

  // Publishes the dead letter to one target, or parks the message for it. Takes over one claim in flight.
  void publish(const SourcePtr& source, const broker::DeadMessage& dead, const broker::MessageRef& dead_letter,
               bool needs_confirm, const broker::QueueDefinition& queue, Commands& commands);

  // When run() has work.
  Instant deadline() const;
  // Finds the publishes that are late, and retries the parked messages of the targets whose turn has come.
  void run(Commands& commands);
  // A read of the queue has ended, so the targets that may have waited for it retry at once.
  void on_read_ended(QueueId queue);

  // Calls take(ConfirmedPublisher&) for each publisher, and handles the publishes that it returns.
  template <class Take>
  void end_publishes(const Take& take) {
    on_ended(take(repeating_));
    on_ended(take(once_));
  }

 private:
  static constexpr broker::ChannelRef kRepeatingChannel{1, 1};
  static constexpr std::size_t kSourceBytesMax = 4 << 20;
  static constexpr std::size_t kBurstMax = 1024;

  // One publish in flight. The tag of the publish is its key in copies_, and grows with each publish.
  struct Copy {
    SourcePtr source;
    broker::DeadMessage dead;
    std::size_t bytes = 0;   // the credit that it uses; zero once it is late
    bool has_claim = false;  // it is repeated until it is confirmed
    bool is_retry = false;   // it does not use its source's credit
  };
  // Exists while the target has publishes in flight or parked messages.
  struct Target {
    explicit Target(broker::RouteBasis basis) : route(basis) {}

    broker::RouteBasis route;  // of all its messages; unknown if they differ
    std::size_t copies = 0;    // in flight
    std::size_t claims_in_flight = 0;
    std::size_t late_copies = 0;
    std::map<std::uint64_t, Copy> returned = {};  // not accepted; they are parked when no claim is in flight any more
    Ring<SourcePtr> sources = {};                 // that have parked messages for it, or had them when they left
    std::size_t burst = kBurstMax;                // claims in the next burst of retries
    bool has_accepted = false;                    // since the last burst began
    Instant delay_ms = 0;
    Instant retry_at = kNever;  // its key in due_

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
  // Call when no claim of the target is in flight any more.
  void end_burst(QueueId id, Target& target);
  // Schedules the next burst, unless one is in flight. Erases a target that has nothing left.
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
  ConfirmedPublisher repeating_{kRepeatingChannel};  // for copies with a claim
  ConfirmedPublisher once_{
      broker::kAtMostOnceChannel};  // for the others, whose confirms only return credit and count losses
  std::uint64_t last_tag_ = 0;
  FlatMap<std::uint64_t, Copy> copies_;
  VhostShares in_flight_;  // the bytes of copies_
  std::map<QueueId, Target> targets_;
  std::set<std::pair<Instant, QueueId>> due_;
  std::map<QueueId, SourcePtr> reading_;  // the targets whose next message was paged out, and its source
};

}  // namespace warren::shard::dead_letters
