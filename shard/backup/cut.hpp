// Reads the queues of a running node from its store and WALs, for a backup of the cluster (decision 49).
//
// This works like recovery, between two points in each WAL: the *mark* and the later *cut*. A removal counts only if it
// precedes the mark, so the result contains every message that was in its queue at any time between mark and cut.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/queue/storage/types.hpp"
#include "persist/cut_directory.hpp"
#include "persist/file.hpp"
#include "persist/store.hpp"
#include "persist/wal/writer.hpp"
#include "shard/backup/messages.hpp"

namespace warren::shard {

// The mark and the cut of a backup in one shard's WAL. Each LSN is the end of a WAL batch.
struct WalWindow {
  std::uint64_t mark_lsn = 0;
  std::uint64_t cut_lsn = 0;
};

struct CutQueue {
  broker::RecoveredQueue contents;
  std::size_t levels = 1;
};

struct CutQueues {
  std::vector<CutQueue> queues;  // the queues that were read; omits those with no record on disk
  std::vector<MissingQueue> missing;
};

// Returns the files of a WAL, and the number of bytes written to each. Requires: called on the thread of its shard.
persist::FileEnds written_files(const persist::WalWriter& wal);

// Rebuilds the wanted queues from the store and the WALs, without reading the contents of chunks. `windows` is indexed
// by shard.
// Requires: the store has committed nothing since before the marks, and the WALs in `wals` end at their cuts.
// Errors: the disk cannot be read; IoErrorKind::corrupt for any damage, because the affected queues are unknown.
Result<CutQueues, persist::IoError> read_cut(persist::Directory& wals, persist::Store& store,
                                             std::span<const WalWindow> windows, std::span<const WantedQueue> wanted);

}  // namespace warren::shard
