// Measures how fast a queue's backlog of ready messages grows or shrinks.
#pragma once

#include <cstdint>
#include <utility>

#include "base/time.hpp"

namespace warren::broker {

// Compares the current backlog with one earlier sample. Unlike the history of the counters (history.hpp), it works if
// no history is kept, and does not mistake the messages that a queue has recovered or taken over for growth. Nothing is
// sampled while the queue is idle.
class BacklogTrend {
 public:
  // The sampling interval. The backlog is compared with a sample that is one to two intervals old, unless this object
  // is younger than that.
  static constexpr Instant kInterval_ms = 15'000;

  struct Change {
    std::int64_t messages = 0;  // negative if the backlog has shrunk
    Instant within_ms = 0;
  };

  // Starts tracking. `ready` is the number of ready messages when the queue starts on this shard.
  explicit BacklogTrend(Instant now = 0, std::uint64_t ready = 0)
      : older_{now, ready}, newer_(older_), ready_(ready), delivered_at_(now) {}

  // Records the number of ready messages, and the total number of deliveries so far. Call it after each change of the
  // queue.
  void update(Instant now, std::uint64_t ready, std::uint64_t delivered) {
    if (now - newer_.time >= kInterval_ms) [[unlikely]] {
      older_ = earlier_sample(now);
      newer_ = {now, ready_};
    }
    ready_ = ready;
    if (std::exchange(delivered_, delivered) != delivered) delivered_at_ = now;
  }

  Change change(Instant now) const {
    const Sample earlier = earlier_sample(now);
    return {static_cast<std::int64_t>(ready_) - static_cast<std::int64_t>(earlier.ready), now - earlier.time};
  }
  // Returns the time since the last delivery, or since construction if there was none.
  Instant without_delivery_ms(Instant now) const { return now - delivered_at_; }

 private:
  struct Sample {
    Instant time = 0;
    std::uint64_t ready = 0;
  };

  // Returns the sample to compare the current backlog with. If newer_ is two intervals old, the backlog has not changed
  // for an interval, because update() would have replaced that sample.
  Sample earlier_sample(Instant now) const {
    if (now - newer_.time < kInterval_ms) return older_;
    return now - newer_.time < 2 * kInterval_ms ? newer_ : Sample{now - kInterval_ms, ready_};
  }

  Sample older_;
  Sample newer_;
  std::uint64_t ready_;
  std::uint64_t delivered_ = 0;
  Instant delivered_at_;
};

}  // namespace warren::broker
