// The single place that records every message that a shard removes without a consumer's ack.
//
// All such removals are counted for the metrics. Removals that no user asked for are also remembered for some minutes,
// by queue and reason, so that the log and the `doctor` command can name the queue.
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
  const QueueDefinition* queue = nullptr;  // the queue's definition, or null if the queue does not exist
  std::string_view vhost = {};
};

// An incident of unrequested message loss: the recent removals from one queue for one reason.
struct RemovalIncident {
  RemovalReason reason = RemovalReason::damaged;
  bool is_kept = false;  // the queue keeps and retries the messages instead of removing them; `messages` stays 0
  QueueId queue = {};    // the affected queue; empty if the incident sums up the queues beyond kQueuesPerReasonMax
  std::string vhost = {};
  std::string subject = {};    // the queue as log text, such as "queue 'q' in vhost '/'"; outlives the queue
  std::uint64_t messages = 0;  // the number of messages removed since the incident began

  std::uint64_t logged_messages = 0;  // how many of `messages` have been reported in the log
  bool is_logged = false;             // whether the log is up to date with this incident
  Instant next_line_at = 0;           // the earliest time for the next log line
  Instant ends_at = kNever;           // when the incident is forgotten; kNever if it was updated in this step
};

// Describes what has happened to `messages` messages of the incident, as text to append to `incident.subject`.
std::string describe(const RemovalIncident& incident, std::uint64_t messages);

class RemovalRecorder {
 public:
  static constexpr std::size_t kQueuesPerReasonMax = 10;
  // The minimum time between two log lines about the same incident.
  static constexpr Instant kLineInterval_ms = 60'000;
  // An incident ends this long after its last removal.
  static constexpr Instant kRemembered_ms = 300'000;
  // How long an incident with `is_kept` is remembered after its last report. The queue retries every few seconds, so
  // this much time without a report means that the cause is fixed.
  static constexpr Instant kKeptRemembered_ms = 10'000;

  // `catalog`: the shard's Catalog, a type that this layer may not include. Requires: the catalog outlives this.
  explicit RemovalRecorder(const auto& catalog)
      : find_queue_([&catalog](QueueId id) -> QueueInVhost {
          const QueueDefinition* queue = catalog.queue(id);
          if (queue == nullptr) return {};
          return {queue, catalog.vhost(queue->vhost)->name};
        }) {}

  // Records that messages were removed from the queue. A removal that no user asked for is reported even if `messages`
  // is 0, because the number may be unknown.
  void record(RemovalReason reason, QueueId queue, std::uint64_t messages = 1) {
    counts_.add(reason, messages);
    if (!is_requested(reason)) report(reason, false, queue, messages);
  }
  // Records a removal from a queue that may no longer be in the catalog. Requires: is_requested(reason) is false.
  void record(RemovalReason reason, const QueueDefinition& queue, std::string_view vhost, std::uint64_t messages);
  // Records that the queue keeps a message and will retry, instead of removing it for this reason.
  void record_kept(RemovalReason reason, QueueId queue) { report(reason, true, queue, 0); }

  // Appends the log lines that are due, and forgets old incidents. Must be called in the same shard step as any
  // record() or record_kept(), and at deadline().
  void end_step(Instant now, LogLines& log) {
    if (now >= deadline_) update(now, log);
  }
  Instant deadline() const { return deadline_; }

  const RemovalCounts& counts() const { return counts_; }
  std::span<const RemovalIncident> incidents() const { return incidents_; }

 private:
  void report(RemovalReason reason, bool is_kept, QueueId queue, std::uint64_t messages);
  // Adds the messages to the matching incident and returns it. A newly created incident may still lack its subject.
  RemovalIncident& add_to_incident(RemovalReason reason, bool is_kept, QueueId queue, std::uint64_t messages);
  void update(Instant now, LogLines& log);

  std::function<QueueInVhost(QueueId)> find_queue_;
  RemovalCounts counts_;
  // The recent incidents. At most kQueuesPerReasonMax + 1 of them share the same `reason` and `is_kept`.
  std::vector<RemovalIncident> incidents_;
  Instant deadline_ = kNever;
};

}  // namespace warren::broker
