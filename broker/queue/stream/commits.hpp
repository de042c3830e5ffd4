// Finds out which part of a stream is committed.
//
// The stream ends each batch of changes with a StreamCommitted to itself. That event waits like the confirms of
// publishers (confirms.hpp), so readers and publishers follow one rule.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ring.hpp"
#include "broker/queue/stream/stream_log.hpp"

namespace warren::broker {

class StreamCommits {
 public:
  // No ticket of an earlier owner on this shard may be near `first_ticket`.
  explicit StreamCommits(std::uint64_t first_ticket) : next_ticket_(first_ticket) {}

  // Whether a majority of the members has caught up with this owner, so that the messages which it took over are
  // committed.
  bool is_established() const { return committed_first_.has_value(); }
  // Whether the messages below the log's first offset are removed. That happens when a majority knows it.
  bool has_removed(const StreamLog& log) const { return committed_first_ == log.offsets().first(); }

  // Asks for the commit of the log, if it has changed or the last request has failed.
  void end_batch(StreamLog& log, const Now& now, QueueEffects& effects);
  void on_reply(const StreamCommitted& reply, StreamLog& log, const Now& now);
  // When end_batch() is due.
  Instant deadline() const { return retry_at_; }
  void check_invariants(const StreamLog& log) const;

 private:
  struct Bounds {
    Offset first = 0;
    Offset end = 0;
    friend bool operator==(const Bounds&, const Bounds&) = default;
  };

  // Requests with consecutive tickets, which end before next_ticket_. They ascend, and the last one is requested_.
  Ring<Bounds> open_;
  std::uint64_t next_ticket_;
  std::optional<Bounds> requested_;        // last; none: a request is needed
  std::optional<Offset> committed_first_;  // at most the log's first offset
  Instant retry_at_ = kNever;              // never, unless the last request has failed
};

}  // namespace warren::broker
