// Compares queues with their mirrors for operators, and reports the results.
#pragma once

#include <cstdint>
#include <vector>

#include "base/time.hpp"
#include "manage/core/shard_query.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {

// A request for a queue that is being compared already gets the result of that comparison.
class VerifyRequests {
 public:
  struct Finished {
    std::uint64_t query_id = 0;
    manage::Rows rows;  // none: the queue is not here, or has moved
  };

  // Requests beyond this limit get an empty result.
  static constexpr std::size_t kRunningMax = 32;

  // end_batch of the host must follow.
  void start(std::uint64_t query_id, const manage::ShardQuery& query, QueueHost& host, const Now& now);
  std::vector<Finished> take_finished(QueueHost& host);
  bool idle() const { return running_.empty(); }

 private:
  struct Running {
    std::uint64_t query_id = 0;
    QueueId queue;
  };

  std::vector<Running> running_;
};

}  // namespace warren::shard
