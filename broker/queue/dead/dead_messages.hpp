// The dead messages of one queue, and their states (docs/internals/dead-letters.md).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/dead/dead_bodies.hpp"
#include "broker/queue/dead/dead_list.hpp"
#include "broker/queue/effects.hpp"

namespace warren::broker {

// The queue adds messages, and removes the finished ones. In between, the shard's dead-letter service moves them
// between three states: waiting, in flight and parked.
//
// A message has one *claim* at first, and one per target once it is routed. Each claim is an entry in a list here, or
// is in flight: the service has taken it, and must park or end it. The message is finished with its last claim.
class DeadMessages {
 public:
  // The pseudo-target under which unroutable messages are parked.
  static constexpr QueueId kNoRoute{};

  // How a claim has ended, for the queue's counters.
  enum class Outcome : std::uint8_t { confirmed, unroutable, other };

  explicit DeadMessages(DeadBodies bodies = {}) : bodies_(std::move(bodies)) {}

  DeadBodies& bodies() { return bodies_; }
  const DeadBodies& bodies() const { return bodies_; }
  bool empty() const { return size_ == 0; }
  // The number of messages that the queue has added and not removed.
  std::size_t size() const { return size_; }
  // The number of messages, excluding those that purge() has removed, which stay in their lists until the service
  // reaches them.
  std::size_t unpurged() const { return size_ - std::min(size_, purged_); }
  // The total body size of the messages. A message that is removed while it is paged out counts with the mean size.
  std::uint64_t body_bytes() const { return body_bytes_; }
  std::size_t waiting() const { return waiting_.size(); }
  std::size_t parked_for(QueueId target) const;
  bool has_parked() const { return !parked_.empty(); }
  const std::map<QueueId, DeadList>& parked() const { return parked_; }
  // The memory that the records use even if all bodies are paged out: for the routed messages only, and for all.
  std::size_t routed_record_bytes() const;
  std::size_t record_bytes() const { return waiting_.record_bytes() + routed_record_bytes(); }
  // An estimate of the size of the waiting messages that were dead-lettered before.
  std::size_t recurring_bytes() const { return recurring_bytes_; }

  // The dead-letter service's view of the queue.
  struct Status {
    bool is_full = false;          // the records exceed their limit, so the queue should avoid adding messages
    bool may_end_soon = false;     // the queue may be deleted, which loses the messages that are paged out
    QueueId late_target = {};      // a target that has not answered a publish in time, or none
    Instant stuck_since = kNever;  // since when a message has been parked or late
  };
  Status status;

  // ---- for the queue ----

  // Adds a waiting message. If `queued.message` is null, the message is in a stored chunk.
  void add(const DeadMessage& dead, Priority priority, QueuedMessage queued, std::size_t body_bytes);
  // Makes this batch's dead messages available to the service: immediately, or once the mirrors have acknowledged
  // the batch. Must be called at the end of each batch.
  void end_batch(QueueRef queue, QueueEffects& effects);
  // Drops the body of a message that the queue removes although it is not finished.
  void purge(Position position);
  struct Finished {
    Position position = 0;
    Outcome outcome = Outcome::other;
    bool may_be_persistent = true;
    std::optional<Priority> priority = {};  // none: the message is gone
  };
  // Calls remove(const Finished&) for each finished message, and forgets it.
  template <class Remove>
  void take_finished(Remove&& remove) {
    for (const auto& [position, outcome] : finished_) remove(forget(position, outcome));
    finished_.clear();
  }
  // Whether the service has enough to do, so that the queue need not read more messages only to add them.
  bool is_behind() const;
  // Whether the bodies count toward the larger threshold for unacked messages, instead of that for ready ones. That is
  // the case while paging them out would lose them, and while messages that were rejected out of order are leaving,
  // because reading those again is slow.
  bool counts_as_unacked() const;
  // See DeadBodies::page_out(). The first `kept_bytes` of the waiting messages stay.
  DeadBodies::Surplus page_out(std::size_t bytes_max, std::size_t kept_bytes);
  // Whether the service has found a message paged out since the last request_chunks().
  bool needs_chunks() const { return needs_waiting_ || !needed_targets_.empty(); }
  void request_chunks(std::size_t bytes_ahead, QueueRef queue, std::vector<ChunkRequest>& loads);

  // ---- for the service ----

  // Handles the event of end_batch(). `is_uncertain`: a mirror may have taken over without knowing of these deaths.
  void on_replicated(std::uint64_t ticket, bool is_uncertain);
  // Makes all waiting messages available to the service. Used when no queue is left to announce them.
  void release_all() { unreplicated_ = 0; }
  bool can_take_waiting() const { return waiting_.size() > unreplicated_; }

  struct Next {
    DeathReason reason = DeathReason::rejected;
    MessageRef message = {};  // null if the message is paged out or gone
    bool is_paged_out = false;
  };
  // Returns the first waiting message, or the first one that is parked for `target`. If it is paged out, the next
  // request_chunks() reads it; for a target, it reads `count` messages in total. Requires: such a message exists and
  // can be taken.
  Next next(std::optional<QueueId> target = {}, std::size_t count = 1);
  // Whether the chunk that next() has missed for the target is still to be requested.
  bool needs_chunks(QueueId target) const { return needed_targets_.contains(target); }
  // Puts the claim of the message that next() refers to in flight, and returns the message.
  DeadMessage take(std::optional<QueueId> target = {});
  // Adds `count` claims in flight to a message that already has one.
  void add_claims(Position position, std::size_t count);
  // These functions end a claim in flight, or park it after or before the other claims for that target.
  void end_claim(Position position, Outcome outcome);
  void park(const DeadMessage& dead, QueueId target);
  void park_first(const DeadMessage& dead, QueueId target);
  // Returns the messages without a route to the front of the waiting ones.
  void retry_unroutable();

 private:
  Finished forget(Position position, Outcome outcome);
  // Calls change(DeadList&) on the list for the target, which exists only while it has messages.
  template <class Change>
  void change_parked(QueueId target, const Change& change);

  DeadBodies bodies_;
  DeadList waiting_;
  std::map<QueueId, DeadList> parked_;
  FlatMap<Position, std::size_t> further_claims_;  // for messages with more than one claim
  std::vector<std::pair<Position, Outcome>> finished_;
  std::size_t size_ = 0;
  std::size_t purged_ = 0;
  std::uint64_t body_bytes_ = 0;
  std::size_t parked_bytes_ = 0;  // the record_bytes() of parked_
  std::size_t recurring_bytes_ = 0;
  std::uint64_t added_ = 0;       // number of add() calls; events carry it as their ticket
  std::uint64_t announced_ = 0;   // added_ at the last end_batch()
  std::size_t unreplicated_ = 0;  // trailing messages of waiting_ whose death the mirrors may not know of
  std::size_t uncertain_ = 0;     // the first messages of waiting_, which count as repeated
  bool needs_waiting_ = false;
  std::map<QueueId, std::size_t> needed_targets_;  // number of messages to read for each target
};

}  // namespace warren::broker
