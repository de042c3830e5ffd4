// Selects the chunks that the store must erase before it writes new ones.
#pragma once

#include <map>
#include <vector>

#include "broker/queue/storage/contents.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// Moves keys from `waiting` to `erases` if their chunks may overlap a chunk in `writes`. The store must apply these
// erases and writes in one transaction: recovery requires that the chunks of one priority do not overlap, and a later
// erase would delete a new chunk with the same key.
inline void take_overlapping(std::vector<ChunkKey>& waiting, const std::vector<ChunkWrite>& writes,
                             std::vector<ChunkKey>& erases) {
  if (waiting.empty() || writes.empty()) return;
  std::map<ChunkKey, Position> first_by_last;
  for (const ChunkWrite& write : writes)
    first_by_last[{write.key.queue, write.key.priority, write.messages.back().position}] = write.key.first;
  std::erase_if(waiting, [&](const ChunkKey& key) {
    const auto written = first_by_last.lower_bound(key);
    const bool overlaps = written != first_by_last.end() && written->first.queue == key.queue &&
                          written->first.priority == key.priority && written->second < key.first + kChunkSpanMax;
    if (overlaps) erases.push_back(key);
    return overlaps;
  });
}

}  // namespace warren::broker
