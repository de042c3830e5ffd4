// Decides which messages a stream discards, by size and by age. Discards only whole chunks and only committed messages.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/queue/settings.hpp"
#include "broker/queue/stream/stream_log.hpp"

namespace warren::broker {

// Added to each message's body size for retention, so that empty messages reach a size limit too.
inline constexpr std::uint64_t kRetainedOverheadBytes = 32;

class StreamRetention {
 public:
  StreamRetention(const QueueSettings& settings, const Now& now) : appended_at_(now.instant_ms) {
    apply_settings(settings);
  }

  void apply_settings(const QueueSettings& settings);
  void on_appended(const Now& now) { appended_at_ = now.instant_ms; }
  void on_committed(const Now& now);
  // The time at which apply() must be called next, or kNever.
  Instant deadline() const { return max_bytes_ || max_age_ms_ ? due_at_ : kNever; }
  // Advances the log's first offset according to the retention limits, by a bounded number of messages. Requires: all
  // messages below the current first offset are already removed.
  void apply(StreamLog& log, const Now& now);

 private:
  // cut_by_size() and cut_by_age() return the position of the first message to keep. The result is at most `end`, or
  // the end of the chunk that contains `end`.
  Position cut_by_size(const StreamLog& log, Position end) const;
  Position cut_by_age(const StreamLog& log, Position end, const Now& now);

  std::optional<std::int64_t> max_bytes_;
  std::optional<std::int64_t> max_age_ms_;
  Instant appended_at_;  // an upper bound on the arrival time of the newest message
  Instant due_at_ = 0;
};

}  // namespace warren::broker
