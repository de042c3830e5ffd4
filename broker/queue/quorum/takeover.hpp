// The first moments of a quorum queue under a new owner, in which channels reclaim their unacked messages (decision 64,
// docs/internals/failover.md).
//
// The copy of the new owner says which messages were delivered, but not to whom: channels are not replicated. If it
// simply requeued them, every failover would redeliver the messages that consumers are working on. So it holds them
// back, and each channel reports the ones that it has in a Reclaim.
//
// Example: the former owner has delivered positions 5 to 9. The channel with 5 to 7 reclaims them, and can ack them as
// if nothing had happened. The channel with 8 and 9 was on the failed node. When all running nodes have reported, these
// two return to the head of the queue.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "broker/queue/consumers/consumers.hpp"
#include "broker/queue/fifo/held_back.hpp"

namespace warren::broker {

// The queue must deliver nothing while this exists. Otherwise position 10 of the example would overtake 8 and 9.
class Takeover {
 public:
  // The takeover ends after this time even if a running node has not sent ReclaimsSent. Normally that takes
  // milliseconds.
  static constexpr Instant kWait_ms = 500;
  // This limit applies instead while delivered messages are still being read from the store.
  static constexpr Instant kReadWait_ms = 2000;
  // At most this many messages are held back. Further ones cannot be reclaimed, and are redelivered.
  static constexpr std::size_t kMessagesMax = 65'536;

  // Requires: both arguments outlive this.
  Takeover(FifoMessages& messages, HeldBack& held_back)
      : messages_(messages), unclaimed_(held_back.group(HoldReason::unclaimed)) {}

  // Holds back the messages at the head of the queue that a former owner has delivered. If some are paged out, it
  // stops there, and continues at the next call. Requires: called before anything else removes ready messages.
  void collect();
  // Whether collect() waits for a chunk.
  bool is_reading() const { return is_reading_; }
  bool has_unclaimed() const { return unclaimed_.size() != 0; }
  // Makes the messages ready that no channel has reclaimed. No call may follow.
  void release_unclaimed() { unclaimed_.release_all(); }

  // Keeps a copy of a command that refers to delivered messages, while collect() has not reached them all. Returns
  // whether it has.
  bool defer(const QueueCommand& command);
  // Gives the channel the messages that it names. `consumers`: null if the queue has never had one.
  void on(const Reclaim& reclaim, Consumers* consumers);
  // An ack proves that its channel has the messages, even if it was sent before the Reclaim. So the channel gets those
  // that are unclaimed, and the queue then finds them when it applies the ack.
  void prepare(const Ack& ack);
  void on(const ReclaimsSent& sent);
  void on_node_down(NodeId node);

  // Returns the deferred commands when their messages have been read. The queue must run them again, and then ask
  // is_over(). The time limit runs only while the queue has a majority.
  std::vector<AddressedCommand> take_early_commands(Instant now, bool has_majority);
  // `running_nodes`: those that may have sessions; empty: they are not known.
  bool is_over(Instant now, std::span<const NodeId> running_nodes) const;
  Instant deadline() const { return began_ == kNever ? kNever : began_ + (is_reading_ ? kReadWait_ms : kWait_ms); }
  void check_invariants() const;

 private:
  // Returns false if it must wait for a chunk.
  bool collect_level(Level level);
  // Returns the number of messages.
  std::size_t assign(std::span<const PositionRange> ranges, const ConsumerChannel& channel, ConsumerHandle handle);

  FifoMessages& messages_;
  HeldGroup& unclaimed_;                 // only messages of former epochs
  std::vector<AddressedCommand> early_;  // see defer(); reading ends when there are kMessagesMax
  std::vector<ReclaimsSent> done_;       // at most one for each shard
  std::size_t collected_ = 0;            // at least unclaimed_.size(), at most kMessagesMax
  Instant began_ = kNever;               // since when the queue has a majority; kNever: it has none
  bool is_reading_ = false;              // never with is_collected_
  bool is_collected_ = false;            // collect() has ended for good
};

}  // namespace warren::broker
