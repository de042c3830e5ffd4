// The first moments of a quorum queue in a new epoch, in which channels reclaim their unacked messages (decision 64).
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "broker/queue/quorum/held_back.hpp"
#include "broker/queue/state/consumers.hpp"

namespace warren::broker {

// Holds back the messages that a former owner has delivered. The queue must deliver nothing while this exists, so that
// those which no channel reclaims keep their order.
class Takeover {
 public:
  // The limit for a node that does not say that its sessions have reclaimed, which takes milliseconds.
  static constexpr Instant kWait_ms = 500;
  // The limit while messages are still being read from the store.
  static constexpr Instant kReadWait_ms = 2000;
  // Later messages are redelivered.
  static constexpr std::size_t kMessagesMax = 65'536;

  // Requires: the messages outlive this.
  explicit Takeover(ClassicMessages& messages)
      : messages_(messages), unclaimed_(messages, HeldBack::Reason::unclaimed) {}

  // Takes delivered messages from the head. Must be called before anything else removes ready messages.
  void collect();
  // Whether collect() waits for a chunk.
  bool is_reading() const { return is_reading_; }
  HeldBack& unclaimed() { return unclaimed_; }

  // Keeps a command that depends on the delivered messages while these are being read. Returns whether it has.
  bool defer(const QueueCommand& command);
  // `consumers`: null if the queue has never had one.
  void on(const Reclaim& reclaim, Consumers* consumers);
  // Gives the channel the unclaimed messages of an ack, which the queue applies next.
  void prepare(const Ack& ack);
  void on(const ReclaimsSent& sent);
  void on_node_down(NodeId node);

  // Returns the commands that came before their messages were read, once. The queue must run them again, and then ask
  // is_over(). The time runs only while the queue has a majority.
  std::vector<AddressedCommand> take_early_commands(Instant now, bool has_majority);
  // `running_nodes`: those that may have sessions; empty: they are not known.
  bool is_over(Instant now, std::span<const NodeId> running_nodes) const;
  Instant deadline() const { return began_ == kNever ? kNever : began_ + (is_reading_ ? kReadWait_ms : kWait_ms); }
  void check_invariants() const;

 private:
  // Returns the number of messages.
  std::size_t assign(std::span<const PositionRange> ranges, const ConsumerChannel& channel, ConsumerSlot slot);

  ClassicMessages& messages_;
  HeldBack unclaimed_;                   // only messages of former epochs
  std::vector<AddressedCommand> early_;  // see defer(); reading ends when there are kMessagesMax
  std::vector<ReclaimsSent> done_;       // at most one for each shard
  std::size_t collected_ = 0;            // at least unclaimed_.size(), at most kMessagesMax
  Instant began_ = kNever;
  bool is_reading_ = false;    // never with is_collected_
  bool is_collected_ = false;  // collect() has ended for good
};

}  // namespace warren::broker
