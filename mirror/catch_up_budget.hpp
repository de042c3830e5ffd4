// Bounds the memory of all catch-ups that the queues of one shard send (decision 57).
//
// A node that rejoins needs a catch-up (a transfer of the messages that it lacks) for each of its mirrors. Each
// catch-up has a send window, but 500 full windows would exhaust the sender's memory. So a catch-up reads further
// messages only while the budget has room, and otherwise waits in line.
//
// Invariants:
// - The bytes in use exceed the limit by at most one read, plus one read per peer. A read for a peer that uses none of
//   the budget is always allowed, so a peer that has stopped acking cannot block the catch-up of another peer.
// - The queues that wait for one node get their turns in order.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"

namespace warren::mirror {

class CatchUpBudget {
 public:
  // One catch-up's part of the budget: the bytes that were read for a mirror and that the mirror has not acked yet. The
  // destructor returns them to the budget.
  class Share {
   public:
    Share() = default;
    Share(Share&& other) noexcept { swap(other); }
    Share& operator=(Share other) noexcept {
      swap(other);
      return *this;
    }
    ~Share();

    // Sets the size of this share. Requires: every call passes the same budget and node, and the budget outlives this.
    void set(CatchUpBudget& budget, NodeId node, std::size_t bytes);

   private:
    void swap(Share& other) noexcept {
      std::swap(budget_, other.budget_);
      std::swap(node_, other.node_);
      std::swap(bytes_, other.bytes_);
    }

    CatchUpBudget* budget_ = nullptr;  // the budget to which the bytes are charged; never null unless bytes_ is 0
    NodeId node_;
    std::size_t bytes_ = 0;
  };

  // `bytes_max` is the memory limit. It must outlive this object, and may change at any time.
  explicit CatchUpBudget(const std::size_t& bytes_max) : bytes_max_(bytes_max) {}
  CatchUpBudget(const CatchUpBudget&) = delete;
  CatchUpBudget& operator=(const CatchUpBudget&) = delete;

  // Returns whether the queue may read more messages for its mirror on `node`. If not, the queue joins that node's
  // waiting line (see take_turns()).
  bool may_read(QueueId queue, NodeId node);
  // The size that a read should not exceed, so that several catch-ups advance at once.
  std::size_t read_bytes_max() const { return bytes_max_ / 4; }
  std::size_t used_bytes() const { return bytes_; }
  // Whether take_turns() would return a queue.
  bool has_turns() const;
  // For each node with room in the budget, removes the first queue from the node's waiting line, and returns these
  // queues. Until the next call, may_read() lets them read ahead of the queues that still wait.
  std::vector<QueueId> take_turns();

 private:
  struct Receiver {
    std::size_t bytes = 0;
    Ring<QueueId> line;
    std::set<QueueId> waiting;  // the queues in `line`; some may have been deleted
    QueueId turn;
  };

  bool has_room(const Receiver& receiver) const { return receiver.bytes == 0 || bytes_ < bytes_max_; }

  const std::size_t& bytes_max_;
  // The nodes that use part of the budget, have waiting queues, or got a turn in the last take_turns().
  std::map<NodeId, Receiver> receivers_;
  std::size_t bytes_ = 0;  // the total bytes in use, summed over receivers_
};

}  // namespace warren::mirror
