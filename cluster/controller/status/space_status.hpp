// The facts about a node by which the planner starts only copies that fit (docs/internals/placement.md).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "base/ids.hpp"

namespace warren::cluster {

// Estimates of what one copy of each queue of an owner needs on a disk. They travel with every heartbeat, so only the
// largest queues are named.
struct QueueSizes {
  static constexpr std::size_t kNamedMax = 32;

  struct Named {
    QueueId queue;
    std::uint64_t bytes = 0;
    friend bool operator==(const Named&, const Named&) = default;

    template <class Self, class Visitor>
    static void fields(Self& self, Visitor& visit) {
      visit.number(1, self.queue.value);
      visit.number(2, self.bytes);
    }
  };

  std::vector<Named> named = {};  // the largest first
  std::uint64_t other_bytes = 0;  // what to assume for each of the other queues
  friend bool operator==(const QueueSizes&, const QueueSizes&) = default;

  std::uint64_t bytes_of(QueueId queue) const {
    const auto found = std::ranges::find(named, queue, &Named::queue);
    return found == named.end() ? other_bytes : found->bytes;
  }
  // Orders `named`, and leaves out all but the largest. Those that are left out then count as the largest of them.
  void keep_largest() {
    const auto end = named.begin() + static_cast<std::ptrdiff_t>(std::min(named.size(), kNamedMax + 1));
    std::ranges::partial_sort(named, end, std::greater{},
                              [](const Named& one) { return std::pair(one.bytes, one.queue); });
    if (named.size() <= kNamedMax) return;
    other_bytes = std::max(other_bytes, named[kNamedMax].bytes);
    named.resize(kNamedMax);
  }
  // Adds the queues of another shard.
  void add(const QueueSizes& more) {
    named.insert(named.end(), more.named.begin(), more.named.end());
    other_bytes = std::max(other_bytes, more.other_bytes);
    keep_largest();
  }

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.named, kNamedMax);
    visit.number(2, self.other_bytes);
  }
};

struct SpaceStatus {
  bool is_measured = false;      // false for a node of version 0.4, which gets copies of any size
  std::uint64_t room_bytes = 0;  // that new copies may take on its disk
  QueueSizes queues = {};        // of those that it owns

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.flag(1, self.is_measured);
    visit.number(2, self.room_bytes);
    visit.record(3, self.queues);
  }
};

}  // namespace warren::cluster
