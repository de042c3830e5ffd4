// Bounds the memory of all catch-ups that the queues of one shard send (decision 57).
//
// A node that returns needs a catch-up for each of its queues. Each catch-up has a window, but 500 windows are more
// than a node has memory. So a catch-up reads further messages only while the budget has room, and otherwise waits in
// line.
//
// Invariants:
// - The bytes in use exceed the limit by at most one read, and one more for each other node. A node whose mirrors use
//   nothing may always read, so that one that has stopped acking cannot hold up the catch-up of another one.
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
  // The bytes that one catch-up has read and its mirror has not acked. They return to the budget when this ends.
  class Share {
   public:
    Share() = default;
    Share(Share&& other) noexcept { swap(other); }
    Share& operator=(Share other) noexcept {
      swap(other);
      return *this;
    }
    ~Share();

    // Requires: each call names the same budget and node, and the budget outlives this.
    void set(CatchUpBudget& budget, NodeId node, std::size_t bytes);

   private:
    void swap(Share& other) noexcept {
      std::swap(budget_, other.budget_);
      std::swap(node_, other.node_);
      std::swap(bytes_, other.bytes_);
    }

    CatchUpBudget* budget_ = nullptr;  // not null if bytes_ is not 0
    NodeId node_;
    std::size_t bytes_ = 0;
  };

  // `bytes_max` outlives this, and may change.
  explicit CatchUpBudget(const std::size_t& bytes_max) : bytes_max_(bytes_max) {}
  CatchUpBudget(const CatchUpBudget&) = delete;
  CatchUpBudget& operator=(const CatchUpBudget&) = delete;

  // Returns whether the queue may read more messages for its mirror on that node. If not, it waits in line.
  bool may_read(QueueId queue, NodeId node);
  // The size that a read should not exceed, so that several catch-ups advance at once.
  std::size_t read_bytes_max() const { return bytes_max_ / 4; }
  // Whether take_turns() would return a queue.
  bool has_turns() const;
  // Takes the first queue out of each line that has room. Until the next call, it may read although other ones wait.
  std::vector<QueueId> take_turns();

 private:
  struct Receiver {
    std::size_t bytes = 0;
    Ring<QueueId> line;
    std::set<QueueId> waiting;  // the queues of `line`; some may be gone
    QueueId turn;
  };

  bool has_room(const Receiver& receiver) const { return receiver.bytes == 0 || bytes_ < bytes_max_; }

  const std::size_t& bytes_max_;
  std::map<NodeId, Receiver> receivers_;  // that have bytes, a line or a turn, as of the last take_turns()
  std::size_t bytes_ = 0;                 // of all receivers
};

}  // namespace warren::mirror
