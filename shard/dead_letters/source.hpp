// What the dead-letter service knows about one queue with dead messages. Private to this directory.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/dead/dead_messages.hpp"
#include "shard/dead_letters/dead_letter_settings.hpp"

namespace warren::shard::dead_letters {

// A queue with dead messages, as the dead-letter service tracks it. Routing turns, timers and unconfirmed publishes
// share a Source, so it may outlive its messages.
struct Source {
  Source(QueueId id, VhostId in) : queue(id), vhost(in) {}

  QueueId queue;
  VhostId vhost;
  // The queue's dead messages; null once they are finished or have left the shard.
  broker::DeadMessages* dead = nullptr;
  std::unique_ptr<broker::DeadMessages> orphans;  // owns `dead` if the messages do not belong to a queue
  // The queue's dead-lettering configuration; null for a delayed queue.
  std::shared_ptr<const DeadLetterSettings> settings;
  bool is_delayed = false;
  bool is_published_once = false;  // the messages are rejected publishes, which need no confirm
  bool is_at_rest = false;         // the queue is frozen, and cannot remove finished messages; see broker::is_at_rest()

  // ---- for the publisher ----

  std::size_t in_flight_bytes = 0;  // the credit that the queue has used
  std::size_t late_copies = 0;

  // ---- for Turns and Sources ----

  bool has_turn = false;                  // the source waits for a turn, for a slow route, or for congestion to end
  bool has_timer = false;                 // a retry of the source's unroutable messages is scheduled
  bool is_changed = false;                // the source is listed in ChangedSources
  bool is_slow = false;                   // routing the source's last message took more than one attempt
  std::optional<Revision> unroutable_in;  // the catalog revision when the retry timer was set
  Instant progressed_at = 0;              // when the first of `orphans` was added, or one was last finished
  std::size_t retried = 0;                // number of unroutable messages in the last retry
  Position last_orphan = 0;               // numbers the rejected publishes, which have no position in their queue
  // This source's contributions to the totals in Sources.
  std::size_t record_bytes = 0;
  std::size_t recurring_bytes = 0;
  std::size_t orphan_bytes = 0;  // the size of `orphans` while they make no progress; otherwise zero
};
using SourcePtr = std::shared_ptr<Source>;

// The sources whose messages or credit have changed, so that their queues have work.
class ChangedSources {
 public:
  bool empty() const { return sources_.empty(); }
  void add(const SourcePtr& source) {
    if (!std::exchange(source->is_changed, true)) sources_.push_back(source);
  }
  const std::vector<SourcePtr>& all() const { return sources_; }
  std::vector<SourcePtr> take() {
    for (const SourcePtr& source : sources_) source->is_changed = false;
    return std::exchange(sources_, {});
  }

 private:
  std::vector<SourcePtr> sources_;
};

}  // namespace warren::shard::dead_letters
