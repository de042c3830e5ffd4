// Backs up one queue of a simulated node, with the steps of the server's BackupPart (decision 49).
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "shard/backup/backup_definitions.hpp"
#include "shard/backup/cut.hpp"
#include "shard/backup/survey.hpp"
#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

class QueueBackup {
 public:
  // Takes the mark, and pauses the node's store. Requires: `owner` owns the durable queue, and runs until cut().
  QueueBackup(Member& owner, QueueId queue);

  // Takes the cut, resumes the store, and exports the queue in pieces of `piece_bytes`. Returns the bodies in the
  // backup, or the reason why the backup has failed. Requires: this is the first call.
  Result<std::vector<std::string>, std::string> cut(std::size_t piece_bytes);

 private:
  shard::Survey survey() const;
  // Returns the store that the writer of the backup would build from the exported records.
  Result<persist::StoreBatch, std::string> export_queues(std::vector<shard::CutQueue> queues, std::size_t piece_bytes);

  Member& owner_;
  const shard::WantedQueue wanted_;
  const shard::Survey at_mark_;
  std::vector<shard::WalWindow> windows_;  // by shard
};

}  // namespace warren::sim::multi_node
