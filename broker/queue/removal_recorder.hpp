// The one place that learns of every message that a shard removes without a consumer's ack.
//
// It counts all of them for the metrics. Removals that no user has asked for are also remembered for some minutes, by
// queue and reason, so that the log and doctor can name the queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "base/time.hpp"
#include "broker/counts/removals.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

// A queue and the name of its vhost, valid until the catalog changes.
struct QueueInVhost {
  const QueueDefinition* queue = nullptr;  // null: there is no such queue
  std::string_view vhost = {};
};

// The recent removals from one queue for one reason that no user has asked for.
struct RemovalIncident {
  RemovalReason reason = RemovalReason::damaged;
  bool is_kept = false;  // the queue keeps the messages instead, and tries again; then none are counted
  QueueId queue = {};    // none: the sum of the queues beyond kQueuesPerReasonMax
  std::string vhost = {};
  std::string subject = {};    // "queue 'q' in vhost '/'"; it outlasts the queue
  std::uint64_t messages = 0;  // since the incident began

  std::uint64_t logged_messages = 0;  // the part of `messages` that the log has
  bool is_logged = false;             // nothing has happened since the last line
  Instant next_line_at = 0;           // no line is written earlier
  Instant ends_at = kNever;           // kNever: something has happened in this step
};

// Returns what has happened to `messages` messages of the incident, as a clause that follows its subject.
std::string describe(const RemovalIncident& incident, std::uint64_t messages);

class RemovalRecorder {
 public:
  static constexpr std::size_t kQueuesPerReasonMax = 10;
  // The least time between two lines of one incident.
  static constexpr Instant kLineInterval_ms = 60'000;
  // An incident ends this long after its last removal.
  static constexpr Instant kRemembered_ms = 300'000;
  // A queue that keeps messages tries again every few seconds, so after this time the cause is repaired.
  static constexpr Instant kKeptRemembered_ms = 10'000;

  // `catalog`: the shard's Catalog, which this layer cannot name. Requires: it outlives this.
  explicit RemovalRecorder(const auto& catalog)
      : find_queue_([&catalog](QueueId id) -> QueueInVhost {
          const QueueDefinition* queue = catalog.queue(id);
          if (queue == nullptr) return {};
          return {queue, catalog.vhost(queue->vhost)->name};
        }) {}

  // Messages of this queue are gone. A reason that no user has asked for is reported even with no messages, because
  // their number may be unknown.
  void record(RemovalReason reason, QueueId queue, std::uint64_t messages = 1) {
    counts_.add(reason, messages);
    if (!is_requested(reason)) report(reason, false, queue, messages);
  }
  // Likewise for a queue that the catalog may not have. Requires: no user has asked for the reason.
  void record(RemovalReason reason, const QueueDefinition& queue, std::string_view vhost, std::uint64_t messages);
  // The queue keeps a message that another one would have removed for this reason.
  void record_kept(RemovalReason reason, QueueId queue) { report(reason, true, queue, 0); }

  // Appends the lines that are due, and forgets old incidents. Must follow each record within the same step of the
  // shard, and be called at the deadline.
  void end_step(Instant now, LogLines& log) {
    if (now >= deadline_) update(now, log);
  }
  Instant deadline() const { return deadline_; }

  const RemovalCounts& counts() const { return counts_; }
  std::span<const RemovalIncident> incidents() const { return incidents_; }

 private:
  void report(RemovalReason reason, bool is_kept, QueueId queue, std::uint64_t messages);
  // Returns the incident, which has no subject if it is new.
  RemovalIncident& add_to_incident(RemovalReason reason, bool is_kept, QueueId queue, std::uint64_t messages);
  void update(Instant now, LogLines& log);

  std::function<QueueInVhost(QueueId)> find_queue_;
  RemovalCounts counts_;
  std::vector<RemovalIncident> incidents_;  // at most kQueuesPerReasonMax + 1 with the same `reason` and `is_kept`
  Instant deadline_ = kNever;
};

}  // namespace warren::broker
