// Round-robin scheduling of waiting objects.
#pragma once

#include <set>

namespace warren {

// A set of waiting ids that are taken in cyclic order, so an id that is added again comes after all other waiting ids.
template <class Id>
class RoundRobin {
 public:
  bool empty() const { return waiting_.empty(); }
  // Adds an object. Has no effect if it is already waiting.
  void add(Id id) { waiting_.insert(id); }
  // Removes and returns the id whose turn it is. Requires: !empty().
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
