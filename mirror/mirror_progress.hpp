// The owner's knowledge of one mirror: how far replication has progressed, and which messages it still lacks. The role
// of the mirrors in a failover is explained in docs/internals/failover.md.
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
#include "broker/queue/move_timeouts.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/types.hpp"
#include "mirror/catch_up_budget.hpp"
#include "mirror/messages.hpp"

namespace warren::mirror {

// A token bucket that limits the bytes per second of a catch-up. The size of a batch is known only after it was built,
// so a send is allowed while any token is left, and may overdraw the bucket. The next send then waits until the debt is
// paid: 1 MiB too much at 4 MiB/s delays it by 250 ms.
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
      // The first millisecond at which the bucket has a token again.
      next_ = now + 1 - tokens_ * kMsPerSecond / rate;
    }
    if (tokens_ > 0) next_ = kNever;
    return tokens_ > 0;
  }
  void consume(std::size_t bytes) { tokens_ -= static_cast<std::int64_t>(std::min(bytes, kSentMax)); }
  // Cancels the pending retry, so that next() returns kNever. Call it when nothing will be sent for a while.
  void pause() { next_ = kNever; }
  // When the next send is allowed; kNever unless try_acquire() has returned false.
  Instant next() const { return next_; }

 private:
  static constexpr std::int64_t kMsPerSecond = 1000;
  static constexpr std::int64_t kBurstBytes = 256 << 10;  // the most tokens that accumulate during a pause
  static constexpr std::uint64_t kRateMax = std::uint64_t{1} << 40;
  static constexpr std::size_t kSentMax = std::size_t{1} << 40;

  Instant refilled_at_ = 0;
  std::int64_t tokens_ = kBurstBytes;
  Instant next_ = kNever;
};

// The replicator keeps one of these for each mirror, to decide what to send next, and which confirms and
// deliveries may leave.
//
// A batch has two numbers. Its *index* counts the owner's batches of changes in this epoch, and is the same for all
// mirrors; confirms and versions refer to it. Its *number* counts all batches that one mirror is sent under one
// replication id, from 1 and without gaps; acks refer to it. A batch of catch-up gets a number, but repeats the last
// index. If replication starts at index 40:
//
//   contents   change   catch-up   catch-up   change
//   number     1        2          3          4
//   index      41       41         41         42
//
// `unacked_batches` translates the numbers in acks back to indexes.
struct MirrorProgress {
  // A mirror passes through the states in this order. From `probing` on it is sent every new change, so the set of
  // messages that it lacks can only shrink, and catch-up ends however busy the queue is.
  enum class State : std::uint8_t {
    // The mirror is sent nothing, and its replies are ignored. The replicator starts again as soon as it may.
    disconnected,
    // StartReplication was sent, and the owner waits for the mirror's positions.
    probing,
    // The owner knows which older messages the mirror lacks (`missing`), and sends them between the new changes.
    catching_up,
    // The batch that completes the catch-up was sent. The mirror does not count yet: that batch, and the older messages
    // before it, may still be lost.
    finishing,
    // The mirror has all older messages on its disk. Only now does the ack of a batch mean that it has everything up to
    // that batch.
    caught_up,
  };

  explicit MirrorProgress(NodeId mirror_node) : node(mirror_node) {}

  // Restarts replication under a new replication id, and forgets all earlier progress. `next_position`: the position
  // that the queue's next message will get.
  void start(ReplicationId replication_id, Position next_position) {
    state = State::probing;
    current_replication_id = replication_id;
    live_from = next_position;
    last_batch = durable_index = received_index = 0;
    unacked_batches.clear();
    postponed.clear();
    positions.clear();
    missing = {};
    key_positions.clear();
    missing_keys = {};
    unacked_bytes = 0;
    missing_at_start = 0;
    missing_sent = 0;
    loading.reset();
    next_chunk = {};
    collected.clear();
    read_bytes = 0;
  }
  // Updates this mirror's share of the catch-up memory budget, and frees the messages read for a disconnected mirror.
  // Must be called within the same batch after each change of state, unacked_bytes or read_bytes.
  void charge(CatchUpBudget& budget) {
    const bool is_connected = state != State::disconnected;
    if (!is_connected) collected.clear();
    if (!is_connected) postponed.clear();
    if (collected.empty() && !loading) read_bytes = 0;
    budget_share.set(budget, node, is_connected ? unacked_bytes + read_bytes : 0);
  }
  // Records a sent batch as unacked. `catch_up_bytes`: the size of a catch-up batch, or 0 for any other batch.
  void on_batch_sent(std::uint64_t index, std::size_t catch_up_bytes) {
    unacked_batches.push_back({++last_batch, index, catch_up_bytes});
  }
  // Records that the mirror has received all batches up to `up_to`. Call it before on_durable(). Returns false if that
  // batch was never sent.
  bool on_received(std::uint64_t up_to) {
    if (up_to > last_batch) return false;
    if (!unacked_batches.empty() && up_to >= unacked_batches.front().number)
      received_index = unacked_batches[up_to - unacked_batches.front().number].index;
    return true;
  }
  // Records that all batches up to `up_to` are durable on the mirror. Returns false if that batch was never sent.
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
  // The index of the last batch that is durable on the mirror, along with all earlier batches; 0 until the mirror has
  // caught up.
  std::uint64_t durable_batch() const { return has_caught_up() ? durable_index : 0; }
  // The index of the last batch that the mirror has received; 0 until the mirror has caught up.
  std::uint64_t received_batch() const { return has_caught_up() ? received_index : 0; }

  // Updates is_lagging. To keep the cost per batch low, only one batch is timed at once: when it is durable on the
  // mirror, the owner's latest batch takes its place. A mirror that is only ever a few batches behind a busy queue
  // therefore does not lag. `last_index`: the index of the owner's last batch.
  void measure_lag(std::uint64_t last_index, Instant now) {
    if (has_caught_up() && durable_index >= awaited_index) {
      // A mirror that was late no longer counts as lagging once it has stored every batch.
      is_lagging = now >= lagging_at && durable_index < last_index;
      lagging_at = kNever;
    }
    is_lagging |= now >= lagging_at;
    if (lagging_at != kNever || (has_caught_up() && durable_index >= last_index)) return;
    awaited_index = last_index;
    lagging_at = now + broker::timeouts::kMirrorLag_ms;
  }

  // The number of the last batch that was sent under the current replication id.
  std::uint64_t last_sent() const { return last_batch; }
  // Checks the invariants against `last_index`, the index of the owner's last batch.
  void check_invariants(std::uint64_t last_index) const;

  NodeId node;
  // How far replication to this mirror has progressed. The state only advances while the replication id stays the same.
  // The replicator resets it to disconnected when messages may have been lost, or when the mirror of a classic queue
  // leaves the in-sync set.
  State state = State::disconnected;
  // Whether the catalog lists the mirror as in sync. The controller may make such a mirror of a classic queue the owner
  // at any time, so confirms wait for it in every state, even while it is disconnected.
  bool in_sync = false;
  // The owner has proposed the mirror for the in-sync set, and does not know the result. The proposal may be committed
  // already, so the flag outlasts a restart of replication, and the confirms of a classic queue keep waiting. The next
  // version of the mirror list settles the question and clears it, so it is never set together with in_sync.
  bool join_proposed = false;
  bool removal_proposed = false;  // this member's removal from the in-sync set is proposed; cleared like join_proposed
  bool is_offline = false;        // this member is down or unreachable; implies State::disconnected
  // The replica missed an election and may hold messages that the owner lacks (broker::UnmergedReplica). Implies
  // State::disconnected.
  bool is_unmerged = false;
  // Whether the mirror counts toward the majority: the queue has members, and this mirror is not joining.
  bool is_member = false;
  bool is_leaving = false;  // this member is to be removed from the queue's members
  // True if the last timed batch took longer than broker::timeouts::kMirrorLag_ms to become durable on the mirror. Only
  // used for a queue with members.
  bool is_lagging = false;
  std::uint64_t awaited_index = 0;  // the index of the batch that measure_lag() is timing
  Instant lagging_at = kNever;      // when the timed batch counts as late; kNever: no batch is timed
  Instant restart_at = 0;           // replication does not start again before this time; 0: no pause
  // Whether the mirror catches up even if the policy leaves that to an operator (`ha-sync-mode: manual`). The flag
  // outlasts a restart of replication.
  bool must_catch_up = false;
  // The id of the current replication attempt. Replies with another id belong to an earlier attempt, and are ignored.
  ReplicationId current_replication_id = 0;
  // The queue's next position when replication started. Messages from there on reach the mirror as new changes, so
  // catch-up concerns only lower positions.
  Position live_from = 0;
  // The message positions that the mirror has reported so far. Only used in State::probing.
  std::vector<broker::PositionRange> positions = {};
  broker::PositionSet missing = {};  // positions still to send, all below live_from; only in catching_up
  // The deduplication key positions that the mirror has reported so far. Only used in State::probing.
  std::vector<broker::PositionRange> key_positions = {};
  broker::PositionSet missing_keys = {};  // the deduplication keys still to send, once `missing` is empty
  std::uint64_t missing_at_start = 0;     // how many messages the mirror lacked when catch-up began
  std::uint64_t missing_sent = 0;         // catch-up messages sent; at most missing_at_start - missing.count()
  Instant first_sent_at = 0;              // when the first catch-up message was sent; valid only if missing_sent != 0
  // The sum of catch_up_bytes in unacked_batches. No batch of catch-up is begun while it fills the window, so a mirror
  // with a slow disk slows its catch-up down instead of filling its memory.
  std::size_t unacked_bytes = 0;
  // The chunk that is being read for this mirror in catching_up. No catch-up batch is begun while it is set.
  std::optional<std::pair<broker::Priority, Position>> loading = {};
  std::pair<broker::Priority, Position> next_chunk = {};  // where the search for missing messages continues
  // Missing messages read from memory or a chunk in catching_up, descending: the next one to send is last.
  std::vector<broker::StoredMessage> collected = {};
  // The size of the last read: the chunk in `loading`, or the messages put into `collected`. It counts against the
  // catch-up budget until all of these messages are sent.
  std::size_t read_bytes = 0;
  // The number of the batch that completes catch-up. Valid only in State::finishing, which ends when that batch is
  // durable.
  std::uint64_t final_batch = 0;
  RateLimiter rate_limiter = {};  // throttles catch-up; survives a restart of replication

  // A long batch that waits until a majority has received it, or a later batch that must not overtake one. It already
  // counts as sent.
  struct PostponedBatch {
    ReplicationBatch batch;
    // The latest time to send the batch; 0 if it only waits for earlier batches.
    Instant until = 0;
  };
  // The batches whose sending is postponed, oldest first. Only used in State::caught_up.
  Ring<PostponedBatch> postponed;

 private:
  struct SentBatch {
    std::uint64_t number = 0;
    std::uint64_t index = 0;
    std::size_t catch_up_bytes = 0;
  };

  void check_batches(std::uint64_t last_index) const;

  friend class Replicator;
  std::uint64_t last_batch = 0;  // the number of the last batch sent
  // The indexes of the last batches that the mirror has on disk and in memory: durable_index <= received_index <= the
  // index of the owner's last batch. Both are meaningful only in caught_up. Before that, the mirror may have batch 41
  // and still lack a message of batch 7.
  std::uint64_t durable_index = 0;
  std::uint64_t received_index = 0;
  // The batches that are not durable on the mirror. Their numbers have no gaps and end at last_batch. Unless the
  // mirror is disconnected, the last batch that was sent has the index of the owner's last batch.
  Ring<SentBatch> unacked_batches;
  CatchUpBudget::Share budget_share;
};

}  // namespace warren::mirror
