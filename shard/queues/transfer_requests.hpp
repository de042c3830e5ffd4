// Moves queues to other nodes for operators, and reports the results.
#pragma once

#include <cstdint>
#include <vector>

#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/shard_query.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {

// Every transfer ends: a queue that has not moved after a while stays (QueueHost::transfer).
class TransferRequests {
 public:
  struct Finished {
    std::uint64_t query_id = 0;
    manage::Rows rows;  // of the transfers that were tried here
  };

  // Starts the transfers of queues that are here; other shards do the rest. end_batch of the host must follow.
  void start(std::uint64_t query_id, const std::vector<manage::QueueTransfer>& moves, QueueHost& host, const Now& now);
  // Returns the requests whose transfers have all ended.
  std::vector<Finished> take_finished(const QueueHost& host, const broker::Catalog& catalog);
  bool idle() const { return running_.empty(); }

 private:
  struct Running {
    std::uint64_t query_id = 0;
    std::vector<manage::QueueTransfer> transfers;
  };

  std::vector<Running> running_;
};

}  // namespace warren::shard
