// Finds out which part of a stream is committed.
//
// The stream ends each batch of changes by sending a StreamCommitted event to itself. That event is held back like a
// publisher confirm (confirms.hpp), so readers see a message under the same condition under which it is confirmed.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ring.hpp"
#include "broker/queue/stream/stream_log.hpp"

namespace warren::broker {

class StreamCommits {
 public:
  // Commit requests are numbered with tickets from `first_ticket`. It must be far from the tickets of any earlier owner
  // on this shard, so that a stale reply matches no request.
  explicit StreamCommits(std::uint64_t first_ticket) : next_ticket_(first_ticket) {}

  // Whether a majority of the members has caught up with this owner, so that the messages which it took over are
  // committed.
  bool is_established() const { return committed_first_.has_value(); }
  // Whether the messages below the log's first offset have been removed. They are removed only once a majority of the
  // members has stored that first offset.
  bool has_removed(const StreamLog& log) const { return committed_first_ == log.offsets().first(); }

  // Requests a commit of the log, if the log has changed or the last request has failed.
  void end_batch(StreamLog& log, const Now& now, QueueEffects& effects);
  void on_reply(const StreamCommitted& reply, StreamLog& log, const Now& now);
  // When end_batch() must be called to retry a failed commit request, or kNever.
  Instant deadline() const { return retry_at_; }
  void check_invariants(const StreamLog& log) const;

 private:
  struct Bounds {
    Offset first = 0;
    Offset end = 0;
    friend bool operator==(const Bounds&, const Bounds&) = default;
  };

  // The bounds of the unanswered commit requests, in ascending order. Their tickets are consecutive and end just before
  // next_ticket_. The last entry equals requested_.
  Ring<Bounds> open_;
  std::uint64_t next_ticket_;
  std::optional<Bounds> requested_;        // the bounds of the last commit request; nullopt if a new request is needed
  std::optional<Offset> committed_first_;  // the last committed first offset; at most the log's first offset
  Instant retry_at_ = kNever;  // when to repeat a failed commit request; kNever unless the last request has failed
};

}  // namespace warren::broker
