// Delays the deletion of a queue until it has passed on its dead letters
// (docs/internals/dead-letters.md#deleting-a-queue).
//
// While a queue *drains*, it is in the phase `deleting`, so its gate holds the client's queue.delete and all new
// publishes. An exclusive queue gets no such command, so its connection's cleanup proposal is held here instead.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/proposals.hpp"

namespace warren::shard {

class DeadLetterDrains {
 public:
  // A drain is abandoned when no dead letter was finished for this long, unless a target may still answer. It exceeds
  // the longest retry interval.
  static constexpr Instant kStall_ms = 3000;

  // `limit_ms`: the longest duration of a drain.
  explicit DeadLetterDrains(Instant limit_ms) : limit_ms_(limit_ms) {}

  // Whether the queue is draining now.
  bool contains(QueueId queue) const {
    const auto found = drains_.find(queue);
    return found != drains_.end() && !found->second.is_over;
  }
  // When step() must be called for the queue at the latest, or kNever.
  Instant deadline(QueueId queue) const;

  struct Backlog {
    std::size_t dead = 0;        // the number of dead messages
    bool is_on_disk = false;     // a deletion would lose dead letters; see Queue::would_lose_dead_letters()
    bool is_stuck = false;       // a target does not accept dead letters
    bool is_unanswered = false;  // a target is stuck because its node or disk does not respond
  };
  // Starts a drain before a deletion. Returns false if the deletion can go ahead, because it has nothing to wait for or
  // has just waited.
  bool begin(QueueId queue, Backlog backlog, Instant now);
  // Ends the drain if it is complete, stalled or at its time limit, and appends the proposals that no longer wait for
  // any queue. `finished`: the number of dead messages removed since the last call. Returns true if the drain has ended
  // with dead letters on disk. Requires: contains(queue).
  bool step(QueueId queue, Backlog backlog, std::size_t finished, Instant now,
            std::vector<broker::CatalogProposal>& released);
  // Call when the queue leaves the shard.
  void forget(QueueId queue, std::vector<broker::CatalogProposal>& released);

  // Makes the cleanup of a closed connection wait for the drain of one of its queues. Requires: contains(queue).
  void await(QueueId queue, const SessionRef& owner);
  // Takes the connection's cleanup proposal, and returns true, if it must wait for a drain.
  bool hold(const SessionRef& owner, broker::CatalogProposal& proposal);
  // Returns true once after the connection's cleanup was released. It must not wait again, because publishers may have
  // refilled its queues.
  bool take_released(const SessionRef& owner);

 private:
  struct Drain {
    Instant ends_at = 0;
    Instant stalls_at = 0;  // once the drain is over: until when its deletion may still arrive
    // How many dead messages must still be finished. Later deaths do not count, or a queue whose messages keep expiring
    // would never be done.
    std::size_t awaited = 0;
    bool is_over = false;
    SessionRef owner = {};  // the connection whose cleanup waits for this drain, if any
  };
  struct Cleanup {
    std::size_t draining = 0;  // zero: the proposals were released
    std::vector<broker::CatalogProposal> proposals;
  };

  void end(Drain& drain, std::vector<broker::CatalogProposal>& released);

  Instant limit_ms_;
  std::map<QueueId, Drain> drains_;
  std::map<SessionRef, Cleanup> cleanups_;
};

}  // namespace warren::shard
