// Shortens the turns of high-traffic clients while a low-traffic client uses the same shard.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/limits.hpp"
#include "base/time.hpp"

namespace warren::server {

// Decides how much input a shard reads from one client at a time (a turn). Long turns need the fewest system calls, but
// make other clients wait (decision 1). Each shard has one instance.
class ClientPacing {
 public:
  // A read or write of this size is bulk traffic.
  static constexpr std::size_t kBulkBytes = 4 << 10;

  // The state for one connection.
  struct Client {
    Instant bulk_until = 0;
    std::uint32_t turn_bytes = 4 * kBulkBytes;  // the input size that takes about kShortTurn to process
    std::uint32_t written_bytes = 0;            // bytes written since the last read, up to kBulkBytes
  };
  // The time that processing one input took.
  struct Work {
    std::chrono::nanoseconds step{0};
    std::chrono::nanoseconds effects{0};
  };

  bool has_short_turns(Instant now) const { return now < short_turns_until_; }
  // Returns the maximum size of the client's next read.
  std::size_t read_bytes(const Client& client, Instant now) const {
    return has_short_turns(now) ? client.turn_bytes : limits::kReadBytesMax;
  }

  void on_read(Client& client, std::size_t bytes, const Work& work, Instant now) {
    constexpr std::size_t kHeartbeatBytes = 8;
    // Acks are not urgent. They are much shorter than the deliveries before them.
    const bool is_ack = std::exchange(client.written_bytes, 0) > 2 * bytes;
    if (bytes >= kBulkBytes) {
      client.bulk_until = now + kMemory_ms;
      // Writing to many consumers takes as long for a few messages as for many.
      const auto wanted = std::max<std::chrono::nanoseconds>(kShortTurn, work.effects / 2);
      const auto fitting = static_cast<std::size_t>(wanted * bytes / std::max(work.step, std::chrono::nanoseconds(1)));
      client.turn_bytes =
          static_cast<std::uint32_t>(std::clamp((client.turn_bytes + fitting) / 2, kBulkBytes, limits::kReadBytesMax));
    } else if (now >= client.bulk_until && bytes > kHeartbeatBytes && !is_ack) {
      short_turns_until_ = now + kMemory_ms;
    }
  }
  static void on_write(Client& client, std::size_t bytes, Instant now) {
    client.written_bytes = static_cast<std::uint32_t>(std::min(client.written_bytes + bytes, kBulkBytes));
    if (client.written_bytes == kBulkBytes) client.bulk_until = now + kMemory_ms;
  }

 private:
  static constexpr std::chrono::microseconds kShortTurn{100};
  static constexpr Instant kMemory_ms = 50;

  Instant short_turns_until_ = 0;
};

}  // namespace warren::server
