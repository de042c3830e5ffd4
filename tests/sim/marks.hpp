// Counts rare branches that a run passes through, as far as they are visible from outside the broker's code.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace warren::sim {

enum class Mark : std::uint8_t {
  one_byte_chunk,
  reading_switched_off,
  write_cut_short,
  socket_stalled,
  kernel_buffer_full,
  missed_heartbeats,
  batch_waited_for_catalog,
  session_moved,
  session_returned,
  delivery_returned,
  consumer_paused_remotely,
  window_updated,
  publish_credit_returned,
  disconnected_with_unacked,
  disconnected_in_transaction,
  publish_nacked,
  publish_returned,
  confirm_multiple,
  confirm_out_of_order,
  transaction_committed,
  transaction_rolled_back,
  transaction_refused,
  redelivered,
  requeued_in_place,
  dead_letter,
  get_empty,
  channel_refused,
  connection_refused,
  consumer_cancelled_by_broker,
  publishers_blocked,
  requests_deferred,
  node_killed,
  power_lost,
  shards_changed,
  segment_recycled,
  chunk_written,
  chunk_read,
  body_shared,
  body_erased,
  wal_failed,
  store_failed,
  recovery_interrupted,
  disk_full,
  count,
};

inline constexpr std::size_t kMarks = static_cast<std::size_t>(Mark::count);

std::string_view mark_name(Mark mark);

class Marks {
 public:
  void hit(Mark mark) { ++counts_[static_cast<std::size_t>(mark)]; }
  std::uint64_t count(Mark mark) const { return counts_[static_cast<std::size_t>(mark)]; }
  void add(const Marks& other) {
    for (std::size_t i = 0; i < kMarks; ++i) counts_[i] += other.counts_[i];
  }

 private:
  std::array<std::uint64_t, kMarks> counts_{};
};

}  // namespace warren::sim
