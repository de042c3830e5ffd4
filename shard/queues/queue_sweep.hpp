// Finds the queues of a shard that may have missed a change of policies or of a peer, some in each step.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/work_budget.hpp"

namespace warren::shard {

enum class SweepScope : std::uint8_t {
  changed,  // policies were set or cleared
  all,      // definitions may have changed too
  rest,     // nothing has changed: continues the sweep, with a new budget
};

// An event of another node that concerns every queue.
struct PeerEvent {
  enum class Kind : std::uint8_t {
    reset,        // everything on its way to or from the node is lost
    ended,        // the process of a node that was lost has ended
    interrupted,  // replication to the node must start again
    found,        // the node is online again
  };
  Kind kind = Kind::reset;
  NodeId node;
  Now now = {};            // of a reset
  bool has_ended = false;  // likewise: the process cannot return
};

// A sweep that has begun is completed before the next one, so that frequent changes starve no queue.
class QueueSweep {
 public:
  // Visiting a queue, and changing it, in units of WorkBudget. Searches in policies count by themselves.
  static constexpr std::uint64_t kVisitUnits = 100;
  static constexpr std::uint64_t kChangeUnits = 300;

  WorkBudget& work() { return work_; }
  // Whether all queues are current.
  bool idle() const { return unvisited_.empty() && !is_due_; }
  void add_all() { is_due_ = true; }
  void add(QueueId queue) { unvisited_.push_back(queue); }
  void add(const PeerEvent& change) {
    changes_.push_back(change);
    add_all();
  }

  // The number of peer changes so far, modulo 2^32.
  std::uint32_t change_count() const { return first_change_ + static_cast<std::uint32_t>(changes_.size()); }
  // Returns the changes that a queue has missed, oldest first. `seen`: change_count() when it was last current.
  std::span<const PeerEvent> changes_after(std::uint32_t seen) const {
    return std::span(changes_).last(std::min<std::size_t>(changes_.size(), change_count() - seen));
  }

  // Calls visit(QueueId) until the work is spent. `queues`: a FlatMap with the ids of all queues as keys.
  template <class Queues, class Visit>
  void run(const Queues& queues, const Visit& visit) {
    while (!idle() && !work_.spent()) {
      if (unvisited_.empty()) {
        is_due_ = false;
        swept_changes_ = changes_.size();
        queues.for_each([this](QueueId id, const auto&) { add(id); });
        work_.spend(unvisited_.size());
        continue;
      }
      const QueueId id = unvisited_.back();
      unvisited_.pop_back();
      work_.spend(kVisitUnits);
      visit(id);
      if (unvisited_.empty()) drop_swept_changes();
    }
    if (!idle()) return;
    drop_swept_changes();
    unvisited_.shrink_to_fit();
  }

 private:
  void drop_swept_changes() {
    changes_.erase(changes_.begin(), changes_.begin() + static_cast<std::ptrdiff_t>(swept_changes_));
    first_change_ += static_cast<std::uint32_t>(std::exchange(swept_changes_, 0));
  }

  WorkBudget work_;
  std::vector<QueueId> unvisited_;
  bool is_due_ = false;             // all queues must be visited after unvisited_
  std::vector<PeerEvent> changes_;  // that some queue may have missed
  std::uint32_t first_change_ = 0;  // the number of changes before them
  std::size_t swept_changes_ = 0;   // all queues have this many of them when unvisited_ is empty
};

}  // namespace warren::shard
