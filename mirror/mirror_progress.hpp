// The owner's knowledge of one mirror.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/types.hpp"
#include "mirror/messages.hpp"

namespace warren::mirror {

// A token bucket that limits catch-up. One send may take more tokens than there are; the next one then waits longer.
class RateLimiter {
 public:
  // Whether a send is allowed now. `bytes_per_s` 0: no limit. After false, try again at next().
  bool try_acquire(std::uint64_t bytes_per_s, Instant now) {
    const std::int64_t passed = std::clamp<std::int64_t>(now - refilled_at_, 0, kMsPerSecond);
    refilled_at_ = now;
    if (bytes_per_s == 0) {
      tokens_ = kBurstBytes;
    } else {
      const auto rate = static_cast<std::int64_t>(std::min<std::uint64_t>(bytes_per_s, kRateMax));
      tokens_ = std::min(kBurstBytes, tokens_ + passed * rate / kMsPerSecond);
      next_ = now + 1 - tokens_ * kMsPerSecond / rate;
    }
    if (tokens_ > 0) next_ = kNever;
    return tokens_ > 0;
  }
  void consume(std::size_t bytes) { tokens_ -= static_cast<std::int64_t>(std::min(bytes, kSentMax)); }
  // Nothing will be sent for a while: next() returns kNever.
  void pause() { next_ = kNever; }
  // When the next send is allowed; kNever unless try_acquire() has returned false.
  Instant next() const { return next_; }

 private:
  static constexpr std::int64_t kMsPerSecond = 1000;
  static constexpr std::int64_t kBurstBytes = 256 << 10;  // burst after a pause
  static constexpr std::uint64_t kRateMax = std::uint64_t{1} << 40;
  static constexpr std::size_t kSentMax = std::size_t{1} << 40;

  Instant refilled_at_ = 0;
  std::int64_t tokens_ = kBurstBytes;
  Instant next_ = kNever;
};

// A batch has two numbers: its *number* counts the batches of one stream to one mirror, from 1 and without gaps; its
// *index* counts the owner's batches of changes, and is the same for all mirrors. start() resets what belongs to a
// stream.
struct MirrorProgress {
  enum class State : std::uint8_t {
    disconnected,  // replication must be started
    probing,       // the mirror was asked for its positions
    catching_up,   // the mirror lacks `missing` and gets every new batch
    finishing,     // everything was sent; the last ack is outstanding
    caught_up,
  };

  // How long a mirror may lack a batch and still count as in sync.
  static constexpr Instant kLagMax_ms = 5000;

  explicit MirrorProgress(NodeId mirror_node) : node(mirror_node) {}

  // Starts a new replication stream and resets the state of the former one.
  void start(ReplicationId replication_id, Position next_position) {
    state = State::probing;
    current_replication_id = replication_id;
    live_from = next_position;
    last_batch = durable_index = received_index = 0;
    unacked_batches.clear();
    positions.clear();
    missing = {};
    unacked_bytes = 0;
    missing_at_start = 0;
    missing_sent = 0;
    loading.reset();
    next_chunk = {};
    collected.clear();
  }
  void on_batch_sent(std::uint64_t index, std::size_t catch_up_bytes) {
    unacked_batches.push_back({++last_batch, index, catch_up_bytes});
  }
  // The mirror has received all batches up to `up_to`. Call it before on_durable(). Returns false if that batch was
  // never sent.
  bool on_received(std::uint64_t up_to) {
    if (up_to > last_batch) return false;
    if (!unacked_batches.empty() && up_to >= unacked_batches.front().number)
      received_index = unacked_batches[up_to - unacked_batches.front().number].index;
    return true;
  }
  // All batches up to `up_to` are durable on the mirror. Returns false if that batch was never sent.
  bool on_durable(std::uint64_t up_to) {
    if (up_to > last_batch) return false;
    while (!unacked_batches.empty() && unacked_batches.front().number <= up_to) {
      durable_index = unacked_batches.front().index;
      received_index = std::max(received_index, durable_index);
      unacked_bytes -= unacked_batches.front().catch_up_bytes;
      unacked_batches.pop_front();
    }
    if (state == State::finishing && up_to >= final_batch) state = State::caught_up;
    return true;
  }
  bool has_caught_up() const { return state == State::caught_up; }
  // Index of the owner's last batch that is durable on the mirror, with all before it; 0 until the mirror has caught
  // up.
  std::uint64_t durable_batch() const { return has_caught_up() ? durable_index : 0; }
  // Index of the last batch received, under the same conditions.
  std::uint64_t received_batch() const { return has_caught_up() ? received_index : 0; }

  // Updates is_lagging. `last_index`: the index of the owner's last batch.
  void measure_lag(std::uint64_t last_index, Instant now) {
    if (has_caught_up() && durable_index >= awaited_index) {
      is_lagging = now >= lagging_at && durable_index < last_index;
      lagging_at = kNever;
    }
    is_lagging |= now >= lagging_at;
    if (lagging_at != kNever || (has_caught_up() && durable_index >= last_index)) return;
    awaited_index = last_index;
    lagging_at = now + kLagMax_ms;
  }

  // Number of the last batch in this stream.
  std::uint64_t last_sent() const { return last_batch; }
  // `last_index`: the index of the owner's last batch.
  void check_invariants(std::uint64_t last_index) const;

  NodeId node;
  // Within a stream it only advances. The replicator sets it back to disconnected when the stream breaks, or when the
  // mirror leaves the in-sync set.
  State state = State::disconnected;
  // As committed by the controller. While it is set, the confirms of a classic queue wait for this mirror in every
  // state.
  bool in_sync = false;
  // Becomes true in caught_up, when the mirror has every confirmed message, and outlasts the stream. Any new version
  // of the mirror list clears it, so it is never set together with in_sync.
  bool join_proposed = false;
  bool removal_proposed = false;  // only for a member that is in sync; cleared like join_proposed
  bool is_offline = false;        // a member that is down or unreachable; then the state is disconnected
  bool is_member = false;         // it counts for the majority: the queue has members, and this one is not joining
  bool is_leaving = false;        // a member that should go
  // Only if the queue has members: the last batch that was timed took more than kLagMax_ms to become durable there.
  bool is_lagging = false;
  std::uint64_t awaited_index = 0;  // the batch that is timed
  Instant lagging_at = kNever;      // when it is late; kNever: none is timed
  Instant restart_at = 0;           // a disconnected mirror rests until then
  bool must_catch_up = false;       // outlasts streams: catch up even if the policy leaves that to operators
  // Names the stream. Replies with another id are ignored.
  ReplicationId current_replication_id = 0;
  // Messages from this position on are replicated as they arrive; catch-up concerns only lower ones.
  Position live_from = 0;
  std::vector<broker::PositionRange> positions = {};  // reported so far; empty from catching_up on
  broker::PositionSet missing = {};                   // all below live_from; empty from finishing on
  std::uint64_t missing_at_start = 0;                 // missing.count() when catching_up began
  std::uint64_t missing_sent = 0;                     // with missing.count(), at most missing_at_start
  // The sum of catch_up_bytes in unacked_batches. No catch-up batch is begun while it fills the window.
  std::size_t unacked_bytes = 0;
  // The chunk that is being read for this mirror in catching_up. No catch-up batch is begun while it is set.
  std::optional<std::pair<broker::Level, Position>> loading = {};
  std::pair<broker::Level, Position> next_chunk = {};  // where the search for missing messages continues
  // Missing messages read from memory or a chunk in catching_up, descending: the next one to send is last.
  std::vector<broker::StoredMessage> collected = {};
  // The number of the batch that completes catch-up. Counts only in finishing, which ends when that batch is durable.
  std::uint64_t final_batch = 0;
  RateLimiter rate_limiter = {};  // outlasts streams

 private:
  struct SentBatch {
    std::uint64_t number = 0;
    std::uint64_t index = 0;
    std::size_t catch_up_bytes = 0;
  };

  void check_batches(std::uint64_t last_index) const;

  friend class Replicator;
  std::uint64_t last_batch = 0;  // the number of the last batch sent
  // durable_index <= received_index <= the index of the owner's last batch. Both count only in caught_up: before, the
  // mirror lacks older messages.
  std::uint64_t durable_index = 0;
  std::uint64_t received_index = 0;
  // The batches that are not durable on the mirror. Their numbers have no gaps and end at last_batch. Unless the
  // mirror is disconnected, the last batch that was sent has the index of the owner's last batch.
  Ring<SentBatch> unacked_batches;
};

}  // namespace warren::mirror
