// Counts the memory that dead messages use while they wait in their queues.
#pragma once

#include <cstddef>
#include <map>

#include "base/ids.hpp"
#include "base/vhost_shares.hpp"

namespace warren::shard {

// A queue can page out the body of a waiting dead message, but not its record. One publish to a fanout can add a record
// to each of many queues, so the limit applies to all queues of the shard together.
class DeadBacklogs {
 public:
  // Replaces the queue's count with its QueueEffects::dead_backlog_bytes.
  void set(QueueId queue, VhostId vhost, std::size_t bytes) {
    if (const auto former = queues_.extract(queue)) shares_.remove(former.mapped().vhost, former.mapped().bytes);
    if (bytes == 0) return;
    queues_.emplace(queue, Counted{vhost, bytes});
    shares_.add(vhost, bytes);
  }
  // Whether the backlogs exceed `bytes_max`, and this vhost has at least an average share of them.
  bool is_full(VhostId vhost, std::size_t bytes_max) const { return shares_.must_give_way(vhost, bytes_max); }

 private:
  struct Counted {
    VhostId vhost;
    std::size_t bytes = 0;  // not 0
  };

  std::map<QueueId, Counted> queues_;
  VhostShares shares_;  // the sum over queues_
};

}  // namespace warren::shard
