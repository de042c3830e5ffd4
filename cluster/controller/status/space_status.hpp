// A node's free disk space and queue sizes, which let the planner create only replicas that fit
// (docs/internals/placement.md).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "base/ids.hpp"

namespace warren::cluster {

// The estimated disk space for one replica of each queue that a node owns. The estimates are sent with every heartbeat,
// so only the largest queues are listed individually.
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

  std::vector<Named> named = {};  // the sizes of the largest queues, in descending order
  std::uint64_t other_bytes = 0;  // the size to assume for each queue that is not in `named`
  friend bool operator==(const QueueSizes&, const QueueSizes&) = default;

  std::uint64_t bytes_of(QueueId queue) const {
    const auto found = std::ranges::find(named, queue, &Named::queue);
    return found == named.end() ? other_bytes : found->bytes;
  }
  // Sorts `named` by size and keeps the kNamedMax largest queues. Raises `other_bytes` to the size of the largest queue
  // that was dropped.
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
  bool is_measured = false;      // false until the node has measured its disk for the first time
  std::uint64_t room_bytes = 0;  // disk space available for new replicas
  QueueSizes queues = {};        // sizes of the queues that the node owns

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.flag(1, self.is_measured);
    visit.number(2, self.room_bytes);
    visit.record(3, self.queues);
  }
};

}  // namespace warren::cluster
