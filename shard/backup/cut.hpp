// Reads the queues of a running node from its store and WALs, for a backup of the cluster (decision 49).
//
// This is recovery with one difference: a removal counts only if it precedes the *mark* of its WAL. So a queue has each
// message that was in it at any time between the mark and the *cut*.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/queue/storage/types.hpp"
#include "persist/file.hpp"
#include "persist/store.hpp"
#include "shard/backup/messages.hpp"

namespace warren::shard {

// Two ends of batches in the WAL of a shard.
struct WalWindow {
  std::uint64_t mark_lsn = 0;
  std::uint64_t cut_lsn = 0;
};

struct CutQueue {
  broker::RecoveredQueue contents;
  std::size_t levels = 1;
};

struct CutQueues {
  std::vector<CutQueue> queues;  // without those that never had a record
  std::vector<MissingQueue> missing;
};

// Reads no chunk. `windows`: by shard.
// Requires: the store has committed nothing since before the marks, and the WALs in the folder end at their cuts.
// Errors: the disk cannot be read; IoErrorKind::corrupt after any damage, because it is unknown whose records it took.
Result<CutQueues, persist::IoError> read_cut(persist::Folder& wals, persist::Store& store,
                                             std::span<const WalWindow> windows, std::span<const WantedQueue> wanted);

}  // namespace warren::shard
