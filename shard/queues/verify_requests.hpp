// Compares queues with their mirrors for operators, and reports the results.
#pragma once

#include <cstdint>
#include <vector>

#include "base/time.hpp"
#include "manage/core/shard_query.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {

// Tracks operators' verification requests. Concurrent requests for the same queue share one comparison and its result.
class VerifyRequests {
 public:
  struct Finished {
    std::uint64_t query_id = 0;
    manage::Rows rows;  // the comparison's result; empty if this shard does not own the queue, or the queue has moved
  };

  // The maximum number of concurrent requests. Further requests get an empty result.
  static constexpr std::size_t kRunningMax = 32;

  // Starts comparing the queried queue with its mirrors. The caller must call QueueHost::end_batch() afterward.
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
