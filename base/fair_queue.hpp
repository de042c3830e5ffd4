// A bounded queue of work in which the sources take turns.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace warren {

// A queue that serves its sources round-robin. Each item has a weight, such as its size in bytes. When the total weight
// exceeds the limit, the newest item of the heaviest source is dropped, so a source that floods the queue harms only
// itself.
template <class Item>
class FairQueue {
 public:
  explicit FairQueue(std::size_t weight_max) : weight_max_(weight_max) {}

  // Adds an item. Returns the items that were dropped to stay within the limit, which may include the new one.
  [[nodiscard]] std::vector<Item> push(const std::string& source, Item item, std::size_t weight) {
    Line& line = lines_[source];
    line.items.push_back({std::move(item), weight});
    line.weight += weight;
    weight_ += weight;
    ++size_;
    std::vector<Item> dropped;
    while (weight_ > weight_max_) {
      const auto heaviest = std::ranges::max_element(lines_, {}, [](const auto& one) { return one.second.weight; });
      Weighted newest = std::move(heaviest->second.items.back());
      heaviest->second.items.pop_back();
      on_removed(heaviest, newest.weight);
      dropped.push_back(std::move(newest.item));
    }
    return dropped;
  }

  // Removes and returns the oldest item of the source whose turn is next. Requires: size() > 0.
  Item pop() {
    return *pop_if([](const std::string&) { return true; });
  }

  // Removes and returns the oldest item of the next source for which may_go(source) is true, or nullopt if there is no
  // such source.
  template <class MayGo>
  std::optional<Item> pop_if(const MayGo& may_go) {
    auto next = lines_.upper_bound(last_source_);
    for (std::size_t left = lines_.size(); left != 0; --left, ++next) {
      if (next == lines_.end()) next = lines_.begin();
      if (!may_go(next->first)) continue;
      last_source_ = next->first;
      Weighted oldest = std::move(next->second.items.front());
      next->second.items.pop_front();
      on_removed(next, oldest.weight);
      return std::move(oldest.item);
    }
    return std::nullopt;
  }

  std::size_t size() const { return size_; }

 private:
  struct Weighted {
    Item item;
    std::size_t weight;
  };
  struct Line {
    std::deque<Weighted> items;
    std::size_t weight = 0;
  };
  using Lines = std::map<std::string, Line>;

  void on_removed(typename Lines::iterator line, std::size_t weight) {
    line->second.weight -= weight;
    weight_ -= weight;
    --size_;
    if (line->second.items.empty()) lines_.erase(line);
  }

  const std::size_t weight_max_;
  Lines lines_;  // the waiting items of each source; no entry is empty
  std::string last_source_;
  std::size_t weight_ = 0;  // the total weight of all waiting items
  std::size_t size_ = 0;
};

}  // namespace warren
