// Chooses queues to transfer, so that nodes own about equally many.
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "manage/core/shard_query.hpp"

namespace warren::manage {

struct OwnedQueue {
  QueueId queue;
  NodeId owner;
  std::vector<NodeId> candidates;  // nodes with an in-sync mirror
  std::uint64_t messages = 0;
};

struct Balance {
  std::vector<QueueTransfer> transfers;  // each queue at most once, at most limits::kTransfersMax
  std::vector<QueueId> unmovable;        // queues of overloaded nodes that no node with fewer queues can own
};

// `nodes`: possible owners. Transfers the shortest queues of each node above its share, each to the candidate with the
// fewest queues.
Balance balance(std::vector<OwnedQueue> queues, const std::vector<NodeId>& nodes);

}  // namespace warren::manage
