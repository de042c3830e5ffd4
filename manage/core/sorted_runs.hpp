// Sorts many items in steps, so that no step is long.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace warren::manage {

// A merge sort in steps: add() sorts each batch of items, and take() merges the batches.
template <class Item, class Less>
class SortedRuns {
 public:
  explicit SortedRuns(Less less) : less_(std::move(less)) {}

  // Adds a batch. `needed`: the maximum number of take() calls; items beyond that are dropped.
  void add(std::vector<Item> items, std::size_t needed) {
    if (items.size() > needed) {
      std::partial_sort(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(needed), items.end(), less_);
      items.erase(items.begin() + static_cast<std::ptrdiff_t>(needed), items.end());
    } else {
      std::sort(items.begin(), items.end(), less_);
    }
    if (items.empty()) return;
    runs_.push_back({std::move(items)});
    std::push_heap(runs_.begin(), runs_.end(), comes_later());
  }

  bool empty() const { return runs_.empty(); }
  void clear() { runs_.clear(); }

  // Removes and returns the smallest item. Requires: !empty().
  Item take() {
    std::pop_heap(runs_.begin(), runs_.end(), comes_later());
    Run& run = runs_.back();
    Item first = std::move(run.items[run.next]);
    if (++run.next == run.items.size())
      runs_.pop_back();
    else
      std::push_heap(runs_.begin(), runs_.end(), comes_later());
    return first;
  }

 private:
  struct Run {
    std::vector<Item> items;
    std::size_t next = 0;
  };
  auto comes_later() const {
    return [this](const Run& a, const Run& b) { return less_(b.items[b.next], a.items[a.next]); };
  }

  Less less_;
  std::vector<Run> runs_;  // the sorted batches, as a heap whose front holds the smallest remaining item
};

}  // namespace warren::manage
