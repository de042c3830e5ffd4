// Enlarges the flow-control windows of a shard's consumers whose deliveries wait for another node
// (docs/internals/flow-control.md).
#pragma once

#include <memory>

#include "base/ids.hpp"
#include "base/limits.hpp"

namespace warren::broker {

// Lends limits::kWindowLoanBytes of extra delivery window to each of at most limits::kWindowLoansMax consumers at a
// time. Requires: the reserve outlives its loans, and the reserve and its loans are used by one thread.
class WindowReserve {
  struct Repay {
    void operator()(WindowReserve* reserve) const { --reserve->loans_; }
  };

 public:
  // A loan of extra flow-control window, or null for no loan. Destroying or resetting it returns the bytes to the
  // reserve.
  using Loan = std::unique_ptr<WindowReserve, Repay>;

  // `self`: the node of the shard.
  explicit WindowReserve(NodeId self) : self_(self) {}
  WindowReserve(const WindowReserve&) = delete;
  WindowReserve& operator=(const WindowReserve&) = delete;

  // Returns a loan, or null if the reserve is exhausted or the consumer needs none because it is on this node and its
  // queue is not mirrored.
  Loan borrow(const SessionRef& consumer, bool queue_is_mirrored) {
    if (loans_ == limits::kWindowLoansMax || (consumer.node == self_ && !queue_is_mirrored)) return nullptr;
    ++loans_;
    return Loan(this);
  }

 private:
  NodeId self_;
  int loans_ = 0;
};

}  // namespace warren::broker
