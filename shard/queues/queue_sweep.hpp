// Visits the queues of a shard, a few per step, so that each one catches up with changes of policies and peers.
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
  changed,  // visit the queues because policies were set or cleared
  all,      // visit all queues, because their definitions may have changed too
  added,    // visit only the queues that were passed to QueueSweep::add()
  rest,     // nothing new has changed: continue the current sweep with a new work budget
};

// A change in the state of a peer, which every queue must process.
struct PeerEvent {
  enum class Kind : std::uint8_t {
    reset,        // all batches in flight to or from the node are lost
    ended,        // the process of a node that was lost has ended
    interrupted,  // replication to the node must start again
    found,        // the node is online again
  };
  Kind kind = Kind::reset;
  NodeId node;
  Now now = {};            // the time of a `reset` or `ended` event
  bool has_ended = false;  // for a `reset`: the node's process has ended and cannot return
};

// A sweep visits every queue once. It finishes before the next sweep starts, so that frequent changes starve no queue.
class QueueSweep {
 public:
  // The WorkBudget cost of visiting a queue, and of changing it. Matching policies is charged separately.
  static constexpr std::uint64_t kVisitUnits = 100;
  static constexpr std::uint64_t kChangeUnits = 300;

  WorkBudget& work() { return work_; }
  // Whether every queue has processed all policy and peer changes, so that no sweep is needed.
  bool idle() const { return unvisited_.empty() && !is_due_; }
  void add_all() { is_due_ = true; }
  void add(QueueId queue) { unvisited_.push_back(queue); }
  // Whether visiting `count` queues individually is much cheaper than a sweep of all `hosted` queues.
  bool is_worth_adding(std::size_t count, std::size_t hosted) const {
    constexpr std::size_t kSweptPerAdded = 8;
    return !is_due_ && count * kSweptPerAdded < hosted && unvisited_.size() < 2 * hosted;
  }
  void add(const PeerEvent& change) {
    changes_.push_back(change);
    add_all();
  }

  // The number of peer changes so far, modulo 2^32.
  std::uint32_t change_count() const { return first_change_ + static_cast<std::uint32_t>(changes_.size()); }
  // Returns the peer changes that a queue has missed, oldest first. `seen`: the value of change_count() when the queue
  // last caught up.
  std::span<const PeerEvent> changes_after(std::uint32_t seen) const {
    return std::span(changes_).last(std::min<std::size_t>(changes_.size(), change_count() - seen));
  }

  // Calls visit(QueueId) for the unvisited queues until the work budget is spent. `queues`: a FlatMap whose keys are
  // the ids of all queues.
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
  bool is_due_ = false;             // another full sweep must start once unvisited_ is empty
  std::vector<PeerEvent> changes_;  // peer changes that some queue may not have processed yet
  std::uint32_t first_change_ = 0;  // number of changes already dropped from the front of changes_
  std::size_t swept_changes_ = 0;   // number of changes_ that all queues have processed once unvisited_ is empty
};

}  // namespace warren::shard
