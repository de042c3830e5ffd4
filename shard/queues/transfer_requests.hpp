// Moves queues to other nodes for operators, and reports the results.
#pragma once

#include <cstdint>
#include <vector>

#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/shard_query.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {

// Tracks operators' requests to move queues to other nodes. Every request finishes, because a transfer that times out
// leaves the queue on its owner (see QueueHost::transfer).
class TransferRequests {
 public:
  struct Finished {
    std::uint64_t query_id = 0;
    manage::Rows rows;  // one row for each transfer that this shard attempted
  };

  // Starts the transfers of the queues that this shard owns; other shards handle the rest. The caller must call
  // QueueHost::end_batch() afterward.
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
