// Takes the dead messages of a shard's queues to their dead-letter exchanges (decisions 39 and 57).
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/rng.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/exchange/router.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/queues/dead_backlogs.hpp"
#include "shard/queues/dead_letter_lines.hpp"
#include "shard/queues/dead_letter_publisher.hpp"
#include "shard/queues/dead_reads.hpp"
#include "shard/queues/host_effects.hpp"
#include "shard/queues/local_queue.hpp"
#include "shard/queues/queue_deletions.hpp"

namespace warren::shard {

// Passes dead messages to the DeadLetterPublisher at the pace of the DeadLetterLines. A queue keeps its dead messages
// while there is no room for them here; this class reports when the queue may continue.
class DeadLetterService {
 public:
  // A queue that has work for the next QueueHost::end_batch().
  struct Resumed {
    QueueId queue;          // may have left the shard
    bool may_read = false;  // it may also read dead messages from the store again
  };

  // Requires: all references outlive this.
  DeadLetterService(const broker::Catalog& catalog, broker::Router& router, const LocalQueues& queues,
                    const QueueDeletions& deletions, broker::RemovalRecorder& removals, const Thresholds& thresholds)
      : catalog_(catalog),
        queues_(queues),
        deletions_(deletions),
        removals_(removals),
        thresholds_(thresholds),
        publisher_(catalog, router, removals, thresholds),
        lines_(thresholds) {}

  // Renews the allowance for dead-lettering. Must be called once per step, before the queues receive commands.
  void begin_step(const DeadLetterLines::Conditions& conditions) { lines_.begin_step(conditions); }
  DeadLetterPublisher& publisher() { return publisher_; }
  const DeadLetterPublisher& publisher() const { return publisher_; }

  // ---- messages from the queues ----

  // The queues append their at-most-once dead letters here. end_batch() takes them.
  std::vector<broker::DeadLetter>& at_most_once() { return at_most_once_; }
  // Publishes an at-least-once dead letter, immediately or after waiting in a line. The source queue keeps the message
  // until the dead letter is confirmed.
  void publish(const broker::Delivery& dead, const Now& now, Rng& rng, const HostEffects& effects);
  // Publishes the dead letters of this batch and those waiting in lines, as far as the step's allowance permits.
  // Returns the queues that may continue.
  std::vector<Resumed> end_batch(const Now& now, Rng& rng, const HostEffects& effects);

  // ---- backpressure on the queues ----

  // Whether the queues of this vhost must keep their dead messages for now.
  bool is_full(VhostId vhost) const { return publisher_.is_full(vhost) || lines_.is_full(vhost); }
  // Whether the queue must keep its dead messages because its own line waits for a busy target. An exclusive queue
  // cannot postpone its deletion until they have left, but a line outlives its queue.
  bool is_held(const LocalQueue& queue) const { return !queue.is_exclusive && !lines_.has_room(queue.ref.id); }
  // Whether the queue keeps too many dead messages; see DeadBacklogs::is_full().
  bool is_backlog_full(QueueId queue) const { return backlogs_.is_full(queue, thresholds_.dead_backlog_bytes); }
  // Records what the queue has reported at the end of its batch.
  void on_batch_ended(const LocalQueue& queue, const broker::QueueEffects& reported);
  // Call when the queue leaves the shard.
  void on_source_left(QueueId queue);

  // ---- dead messages in the store ----

  // Lets the queue read dead messages in a later call of request_chunks().
  void request_read(QueueId queue) { reads_.request_turn(queue); }
  void request_chunks(std::size_t bytes_ahead, std::vector<broker::ChunkRequest>& loads);
  void on_read_ended(QueueId queue) { reads_.end_read(queue); }

  // Whether end_batch() has work now, or will have some in the next step without any input.
  bool has_work() const { return lines_.has_work() || publisher_.has_source_requests(); }
  bool has_later_work() const { return lines_.has_turns(); }
  std::size_t line_bytes() const { return lines_.waiting_bytes(); }
  std::size_t backlog_bytes() const { return backlogs_.total_bytes(); }
  void check_invariants() const { lines_.check_invariants(); }

 private:
  LocalQueue* find(QueueId id) const;
  void unblock();
  void continue_after_line(QueueId source);
  // Passes a request of the DeadLetterPublisher to its queue. Returns whether the queue has accepted it.
  bool ask_source(const DeadLetterPublisher::SourceRequest& request);
  // Publishes a message that has just died, or makes it wait.
  void admit(DeadLetterLines::Dead dead, const Now& now, Rng& rng, const HostEffects& effects);
  void take_quick_turn(DeadLetterLines::Dead dead, const Now& now, Rng& rng, const HostEffects& effects);
  void continue_slow_route(const Now& now, Rng& rng, const HostEffects& effects);
  // Attempts to route and publish a dead message, spending at most one step's work budget on routing.
  DeadLetterAttempt try_publish(const DeadLetterLines::Dead& dead, broker::ResumableRoute& route, const Now& now,
                                Rng& rng, const HostEffects& effects);

  const broker::Catalog& catalog_;
  const LocalQueues& queues_;
  const QueueDeletions& deletions_;
  broker::RemovalRecorder& removals_;
  const Thresholds& thresholds_;
  DeadLetterPublisher publisher_;
  DeadLetterLines lines_;
  DeadBacklogs backlogs_;
  DeadReads reads_;
  std::vector<broker::DeadLetter> at_most_once_;  // produced since the last end_batch()
  std::map<VhostId, std::set<QueueId>> blocked_;  // queues that wait because of is_full()
  std::vector<Resumed> resumed_;                  // empty outside end_batch()
};

}  // namespace warren::shard
