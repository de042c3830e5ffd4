// Markers in message bodies, and the check that every published message arrives once, intact and in order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace warren::perf {

// Identifies a message, and is stored at the start of its body. The messages of one publisher with one routing key form
// a *stream*, and are numbered from 0.
struct Marker {
  std::uint64_t intended_ns = 0;  // when the message was scheduled to be sent, on the monotonic clock
  std::uint32_t stream = 0;
  std::uint64_t sequence = 0;
};

// The size of an encoded Marker. Shorter bodies contain no marker and are not checked.
inline constexpr std::size_t kMarkerBytes = 16;
inline constexpr int kStreamBits = 20;
inline constexpr std::size_t kStreamsMax = std::size_t{1} << kStreamBits;

// Encodes the marker at `to`. Requires: `to` has room for kMarkerBytes, and the stream number is below kStreamsMax.
void write_marker(char* to, const Marker& marker);
Marker read_marker(const char* from);

// Returns the standard message body of this size. In a published message, the marker replaces its first bytes.
std::string body_pattern(std::size_t bytes);

struct IntegrityCounts {
  std::uint64_t distinct = 0;          // first deliveries of a message in its queue
  std::uint64_t repeated = 0;          // repeated deliveries without the redelivered flag
  std::uint64_t repeated_flagged = 0;  // repeated deliveries with the redelivered flag
  std::uint64_t reordered =
      0;  // deliveries after a later message of the stream, at one consumer, without the redelivered flag
  std::uint64_t corrupted = 0;  // deliveries whose size or content differs from the published message
};

// Detects lost, repeated and reordered deliveries, using one bit per message.
class IntegrityChecker {
 public:
  IntegrityChecker(std::size_t queues, std::size_t consumers) : seen_(queues), highest_(consumers) {}

  void delivered(std::size_t consumer, std::size_t queue, const Marker& marker, bool redelivered);
  void corrupted() { ++counts_.corrupted; }

  const IntegrityCounts& counts() const { return counts_; }

  // Returns how many of a stream's `due` messages are missing from these queues. If `queues` is nullopt (unknown),
  // every queue that received one message should receive all, and at least one queue should receive them.
  std::uint64_t lost(std::uint32_t stream, std::uint64_t due, std::optional<std::span<const std::size_t>> queues) const;

 private:
  struct Seen {
    std::vector<std::uint64_t> bits;
    std::uint64_t distinct = 0;
  };

  std::uint64_t distinct(std::size_t queue, std::uint32_t stream) const;

  std::vector<std::vector<Seen>> seen_;  // the delivered messages, by queue and then by stream
  // The next expected sequence number, by consumer and then by stream.
  std::vector<std::vector<std::uint64_t>> highest_;
  IntegrityCounts counts_;
};

}  // namespace warren::perf
