// Gives waiting objects one turn after the other.
#pragma once

#include <set>

namespace warren {

// The turns go round in the order of the ids, so an object that asks again comes after all that are waiting.
template <class Id>
class RoundRobin {
 public:
  bool empty() const { return waiting_.empty(); }
  // Has no effect if it is waiting already.
  void add(Id id) { waiting_.insert(id); }
  // Removes the one whose turn it is. Requires: !empty().
  Id take() {
    const auto later = waiting_.upper_bound(last_);
    last_ = waiting_.extract(later == waiting_.end() ? waiting_.begin() : later).value();
    return last_;
  }

 private:
  std::set<Id> waiting_;
  Id last_ = {};
};

}  // namespace warren
