// The first moments of a quorum queue under a new owner, in which channels reclaim their unacked messages (decision 64,
// docs/internals/failover.md).
//
// The new owner's replica records which messages were delivered, but not to whom: channels are not replicated. If it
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

// Holds back the messages that a quorum queue's former owner delivered, until their channels reclaim them. The queue
// must deliver nothing while this object exists, or newer messages would overtake the unclaimed ones.
class Takeover {
 public:
  // The longest time that a new owner waits for all running nodes to send ReclaimsSent. Normally they send it within
  // milliseconds.
  static constexpr Instant kWait_ms = 500;
  // The timeout that replaces kWait_ms while delivered messages are still being read from the store.
  static constexpr Instant kReadWait_ms = 2000;
  // The maximum number of delivered messages that channels can reclaim. Any further messages are redelivered.
  static constexpr std::size_t kMessagesMax = 65'536;

  // Requires: both arguments outlive this.
  Takeover(FifoMessages& messages, HeldBack& held_back)
      : messages_(messages), unclaimed_(held_back.group(HoldReason::unclaimed)) {}

  // Holds back the messages at the head of the queue that a former owner has delivered. Stops at a paged-out message,
  // and continues at the next call. Requires: called before anything else removes ready messages.
  void collect();
  // Whether collect() is waiting for a chunk of delivered messages to be read from the store.
  bool is_reading() const { return is_reading_; }
  bool has_unclaimed() const { return unclaimed_.size() != 0; }
  // Makes the messages that no channel has reclaimed ready for redelivery. No other call may follow.
  void release_unclaimed() { unclaimed_.release_all(); }

  // Saves a command that refers to delivered messages for take_early_commands(), if collect() has not loaded all of
  // those messages yet. Returns whether the command was deferred.
  bool defer(const QueueCommand& command);
  // Assigns the messages listed in the Reclaim to its channel, as unacked. `consumers`: null if the queue has never had
  // a consumer.
  void on(const Reclaim& reclaim, Consumers* consumers);
  // Assigns the unclaimed messages that the ack covers to the ack's channel, so that the queue finds them when it
  // applies the ack. An ack proves that its channel holds the messages, even if it was sent before the Reclaim.
  void prepare(const Ack& ack);
  void on(const ReclaimsSent& sent);
  void on_node_down(NodeId node);

  // Returns the deferred commands once their messages have been read. The queue must run them again, and then call
  // is_over(). The takeover's timeout runs only while the queue has a majority.
  std::vector<AddressedCommand> take_early_commands(Instant now, bool has_majority);
  // Whether the takeover can end: no message is unclaimed, all running nodes have sent their Reclaims, or the timeout
  // has expired. `running_nodes`: the nodes that may have sessions; empty if unknown.
  bool is_over(Instant now, std::span<const NodeId> running_nodes) const;
  Instant deadline() const { return began_ == kNever ? kNever : began_ + (is_reading_ ? kReadWait_ms : kWait_ms); }
  void check_invariants() const;

 private:
  // Does the work of collect() for one priority. Returns false if it must wait for a chunk to be read.
  bool collect_level(Priority priority);
  // Assigns the unclaimed messages in `ranges` to the channel, as unacked, and returns their number.
  std::size_t assign(std::span<const PositionRange> ranges, const ConsumerChannel& channel, ConsumerHandle handle);

  FifoMessages& messages_;
  HeldGroup& unclaimed_;                 // held-back messages that await a Reclaim; all from former epochs
  std::vector<AddressedCommand> early_;  // commands saved by defer(); collecting stops at kMessagesMax of them
  std::vector<ReclaimsSent> done_;       // the shards that have sent all their Reclaims, each listed once
  std::size_t collected_ = 0;  // how many messages collect() has held back; from unclaimed_.size() to kMessagesMax
  Instant began_ = kNever;     // when the queue gained a majority of its members; kNever without a majority
  bool is_reading_ = false;    // collect() waits for a chunk; never true together with is_collected_
  bool is_collected_ = false;  // whether collect() has finished holding back messages
};

}  // namespace warren::broker
