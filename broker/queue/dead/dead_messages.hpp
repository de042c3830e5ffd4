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

// Tracks a queue's messages while they are being dead-lettered. The queue adds messages and removes the finished ones.
// In between, the shard's dead-letter service moves them between three states: waiting, in flight and parked.
//
// A *claim* is one outstanding attempt to pass a message on. A message starts with one claim, and gets one per target
// queue when it is routed. A claim is either listed here, or in flight: the service has taken it, and must park or end
// it. A message is finished when its last claim ends.
class DeadMessages {
 public:
  // The pseudo-target under which unroutable messages are parked.
  static constexpr QueueId kNoRoute{};

  // The result of dead-lettering a message to one target, for the queue's counters.
  enum class Outcome : std::uint8_t { confirmed, unroutable, other };

  explicit DeadMessages(DeadBodies bodies = {}) : bodies_(std::move(bodies)) {}

  DeadBodies& bodies() { return bodies_; }
  const DeadBodies& bodies() const { return bodies_; }
  bool empty() const { return size_ == 0; }
  // The number of messages that the queue has added and not removed.
  std::size_t size() const { return size_; }
  // The number of dead messages that were not purged. Purged messages still count in size() until the dead-letter
  // service reaches them.
  std::size_t unpurged() const { return size_ - std::min(size_, purged_); }
  // The total body size of the dead messages. Removing a paged-out message subtracts the mean body size.
  std::uint64_t body_bytes() const { return body_bytes_; }
  std::size_t waiting() const { return waiting_.size(); }
  std::size_t parked_for(QueueId target) const;
  // Whether a message is not in memory. A purged or corrupt one counts until the service has reached it.
  bool has_paged_out() const { return bodies_.count() < size_; }
  // The number of messages that take_finished() would remove.
  std::size_t finished() const { return finished_.size(); }
  bool has_parked() const { return !parked_.empty(); }
  const std::map<QueueId, DeadList>& parked() const { return parked_; }
  // The bookkeeping memory, which paging cannot free. routed_record_bytes() covers only the messages that have been
  // routed to targets, and record_bytes() covers all messages.
  std::size_t routed_record_bytes() const;
  std::size_t record_bytes() const { return waiting_.record_bytes() + routed_record_bytes(); }
  // An estimate of the size of the waiting messages that were dead-lettered before.
  std::size_t recurring_bytes() const { return recurring_bytes_; }

  // The dead-letter service's view of the queue.
  struct Status {
    bool is_full = false;      // the bookkeeping memory exceeds its limit, so the queue should avoid more dead messages
    QueueId late_target = {};  // a target queue that has not answered a dead letter in time, if any
    Instant stuck_since = kNever;  // since when a message has been parked, or overdue for its target's answer
  };
  Status status;

  // ---- for the queue ----

  // Adds a message that waits to be dead-lettered. If `queued.message` is null, the message is in a stored chunk.
  void add(const DeadMessage& dead, Priority priority, QueuedMessage queued, std::size_t body_bytes);
  // Makes this batch's dead messages available to the dead-letter service: immediately, or once the mirrors have
  // acknowledged the batch. Must be called at the end of each batch.
  void end_batch(QueueRef queue, QueueEffects& effects);
  // Drops the contents of a dead message that the queue removes before its dead-lettering has finished.
  void purge(Position position);
  struct Finished {
    Position position = 0;
    Outcome outcome = Outcome::other;
    bool may_be_persistent = true;
    std::optional<Priority> priority = {};  // the message's priority; nullopt if it was lost or purged
  };
  // Calls remove(const Finished&) for each message whose dead-lettering has finished, and forgets the message.
  template <class Remove>
  void take_finished(Remove&& remove) {
    for (const auto& [position, outcome] : finished_) remove(forget(position, outcome));
    finished_.clear();
  }
  // Whether the dead-letter service has enough waiting messages, so the queue need not page in more just to dead-letter
  // them.
  bool is_behind() const;
  // Whether the dead messages count toward the larger paging threshold for unacked messages, instead of the threshold
  // for ready messages. They do while messages that were rejected out of order are being dead-lettered, because reading
  // those back is slow.
  bool counts_as_unacked() const;
  // Selects about `bytes_max` of messages to page out, as DeadBodies::page_out() does. The first `kept_bytes` of the
  // waiting messages stay in memory.
  DeadBodies::Surplus page_out(std::size_t bytes_max, std::size_t kept_bytes);
  // Whether the dead-letter service has needed a paged-out message since the last request_chunks().
  bool needs_chunks() const { return needs_waiting_ || !needed_targets_.empty(); }
  void request_chunks(std::size_t bytes_ahead, QueueRef queue, std::vector<ChunkRequest>& loads);

  // ---- for the service ----

  // Called when the batch that end_batch() announced with `ticket` is replicated, and makes its dead messages
  // available. `is_uncertain`: a mirror may have taken over without knowing that these messages died.
  void on_replicated(std::uint64_t ticket, bool is_uncertain);
  // Makes all waiting messages available to the dead-letter service. Used when their queue no longer exists.
  void release_all() { unreplicated_ = 0; }
  bool can_take_waiting() const { return waiting_.size() > unreplicated_; }

  struct Next {
    DeathReason reason = DeathReason::rejected;
    MessageRef message = {};  // the message's contents; null if they are paged out, lost or purged
    bool is_paged_out = false;
  };
  // Returns the first waiting message or, if `target` is given, the first message parked for it. If that message is
  // paged out, the next request_chunks() requests it; with a target, it requests the first `count` parked messages.
  // Requires: such a message exists and can be taken.
  Next next(std::optional<QueueId> target = {}, std::size_t count = 1);
  // Whether next() found a paged-out message for this target whose chunk has not been requested yet.
  bool needs_chunks(QueueId target) const { return needed_targets_.contains(target); }
  // Removes the message that next() returns from its list, and returns it. The caller must later call end_claim() or
  // park it.
  DeadMessage take(std::optional<QueueId> target = {});
  // Records that an in-flight dead letter goes to `count` more targets, each of which needs its own end_claim().
  void add_claims(Position position, std::size_t count);
  // end_claim() finishes an in-flight dead letter for one target. park() instead queues it for a retry behind the
  // others for that target, and park_first() ahead of them.
  void end_claim(Position position, Outcome outcome);
  void park(const DeadMessage& dead, QueueId target);
  void park_first(const DeadMessage& dead, QueueId target);
  // Moves the messages that were parked as unroutable back to the front of the waiting list.
  void retry_unroutable();

 private:
  Finished forget(Position position, Outcome outcome);
  // Calls change(DeadList&) on the target's list of parked messages. The list exists only while it is not empty.
  template <class Change>
  void change_parked(QueueId target, const Change& change);

  DeadBodies bodies_;
  DeadList waiting_;
  std::map<QueueId, DeadList> parked_;
  FlatMap<Position, std::size_t> further_claims_;  // extra claim counts of messages with several targets
  std::vector<std::pair<Position, Outcome>> finished_;
  std::size_t size_ = 0;
  std::size_t purged_ = 0;
  std::uint64_t body_bytes_ = 0;
  std::size_t parked_bytes_ = 0;  // the sum of DeadList::record_bytes() over parked_
  std::size_t recurring_bytes_ = 0;
  // The number of add() calls. The event from end_batch() carries it as the ticket for on_replicated().
  std::uint64_t added_ = 0;
  std::uint64_t announced_ = 0;   // the value of added_ at the last end_batch()
  std::size_t unreplicated_ = 0;  // how many of the last messages in waiting_ the mirrors may not know to be dead
  std::size_t uncertain_ = 0;     // how many of the first messages in waiting_ may have been dead-lettered before
  bool needs_waiting_ = false;
  std::map<QueueId, std::size_t> needed_targets_;  // number of messages to read for each target
};

}  // namespace warren::broker
