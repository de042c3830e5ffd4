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
  // Whether the backlogs exceed `bytes_max`, this vhost has at least an average share of them, and this queue has more
  // than an equal part of the limit. So a queue with a huge backlog does not make one with a modest backlog drop
  // messages.
  bool is_full(QueueId queue, std::size_t bytes_max) const {
    const auto found = queues_.find(queue);
    return found != queues_.end() && shares_.must_give_way(found->second.vhost, bytes_max) &&
           found->second.bytes * queues_.size() > bytes_max;
  }
  std::size_t total_bytes() const { return shares_.total_bytes(); }

 private:
  struct Counted {
    VhostId vhost;
    std::size_t bytes = 0;  // not 0
  };

  std::map<QueueId, Counted> queues_;
  VhostShares shares_;  // the sum over queues_
};

}  // namespace warren::shard
