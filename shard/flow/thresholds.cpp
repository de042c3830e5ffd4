#include "shard/flow/thresholds.hpp"

#include <algorithm>

namespace warren::shard {
namespace {

constexpr std::size_t kMiB = 1 << 20;

// Lowers the threshold to `part`, but not below `floor`.
template <class Bytes>
void fit(Bytes& threshold, std::size_t part, std::size_t floor) {
  threshold = std::min(threshold, static_cast<Bytes>(std::max(part, floor)));
}

}  // namespace

std::size_t Thresholds::message_bytes() const {
  const auto in_transit = static_cast<std::size_t>(resender_bytes() + gate_bytes() + barrier_bytes());
  const std::size_t dead = dead_in_flight_bytes + dead_record_bytes + dead_orphan_bytes;
  return ready_bytes + unacked_bytes + incomplete_bytes + unsynced_bytes + catch_up_bytes + deferred_bytes +
         in_transit + dead;
}

Thresholds divide_memory(const Thresholds& ceilings, const NodeMemory& memory) {
  Thresholds result = ceilings;
  const std::size_t watermark = memory.watermark_bytes;
  const std::size_t share = (watermark - std::min(watermark, memory.other_bytes)) / memory.shards;
  fit(result.ready_bytes, share / 8, kMiB);
  fit(result.unacked_bytes, share / 4, kMiB);
  fit(result.unsynced_bytes, share / 8, kMiB);
  fit(result.catch_up_bytes, share / 16, kMiB);
  fit(result.deferred_bytes, share / 32, kMiB);
  fit(result.merge_bytes, share / 8, 4 * kMiB);
  if (watermark == 0) return result;

  // Publishers gather on the shard of their queue, so one shard may borrow the node's whole part while memory is free.
  fit(result.incomplete_bytes, std::min(share / 4 + memory.free_bytes / 2, watermark / 4), 4 * kMiB);

  // The remaining thresholds ignore other uses of memory. Messages may be refused or dropped at these thresholds, and
  // a backlog must not take memory from the consumers that are needed to remove it.
  const std::size_t fixed_share = watermark / memory.shards;
  fit(result.window_bytes, fixed_share / 80, 4 * kMiB);
  fit(result.provisional_bytes, fixed_share / 16, 4 * kMiB);
  fit(result.ending_bytes, fixed_share / 16, 4 * kMiB);
  fit(result.dead_in_flight_bytes, fixed_share / 32, 4 * kMiB);
  fit(result.dead_record_bytes, fixed_share / 32, 4 * kMiB);
  fit(result.dead_orphan_bytes, fixed_share / 32, 4 * kMiB);
  fit(result.vhost_channel_bytes, fixed_share / 4, 16 * kMiB);
  fit(result.key_bytes, fixed_share / 4, kMiB);
  fit(result.history_bytes, watermark / 16, 0);
  return result;
}

}  // namespace warren::shard
