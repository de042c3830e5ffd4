// Larger windows for the consumers of one shard whose deliveries wait for the network (decision 9).
#pragma once

#include <memory>

#include "base/ids.hpp"
#include "base/limits.hpp"

namespace warren::broker {

// Lends limits::kWindowLoanBytes to at most limits::kWindowLoansMax consumers at a time. Requires: it outlives its
// loans, and one thread uses both.
class WindowReserve {
  struct Repay {
    void operator()(WindowReserve* reserve) const { --reserve->loans_; }
  };

 public:
  // Returns its bytes to the reserve when it is destroyed or reset. Null: no loan.
  using Loan = std::unique_ptr<WindowReserve, Repay>;

  // `self`: the node of the shard.
  explicit WindowReserve(NodeId self) : self_(self) {}
  WindowReserve(const WindowReserve&) = delete;
  WindowReserve& operator=(const WindowReserve&) = delete;

  // Null: the reserve is used up, or deliveries to this consumer wait for no other node.
  Loan borrow(const SessionRef& consumer, bool queue_is_mirrored) {
    if (loans_ == limits::kWindowLoansMax || (consumer.node == self_ && !queue_is_mirrored)) return nullptr;
    ++loans_;
    return Loan(this);
  }

  // Whether the cluster has the feature kPropertyWindows.
  void allow_property_windows(bool on) { allows_property_windows_ = on; }
  // Whether the session of this consumer opens the window for long properties (has_long_properties()).
  bool has_property_window(const SessionRef& consumer) const {
    return allows_property_windows_ || consumer.node == self_;
  }

 private:
  NodeId self_;
  int loans_ = 0;
  bool allows_property_windows_ = false;
};

}  // namespace warren::broker
