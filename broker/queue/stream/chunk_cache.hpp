// An LRU cache of the chunks that a shard's stream consumers read. It has its own memory limit, so reading an old part
// of a stream does not page out messages of other queues.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "base/intrusive_list.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

class ChunkCache {
 public:
  // Returns the chunk's messages and marks it as recently used, or returns null if it is not cached. The result is
  // valid until trim() or erase().
  const std::vector<StoredMessage>* find(QueueId stream, Position chunk);
  // Adds a chunk. The cache may exceed its limit until trim(), so that a chunk of any size can be read.
  void put(QueueId stream, Position chunk, std::vector<StoredMessage> messages);
  // Drops the least recently used chunks until the messages take at most this much memory.
  void trim(std::size_t bytes_max);
  // Drops all chunks of the stream.
  void erase(QueueId stream);

 private:
  struct Entry {
    ChunkWrite chunk;
    std::size_t bytes = 0;
    ListLinks links = {};
  };
  using Entries = std::map<ChunkKey, Entry>;

  Entries::iterator erase(Entries::iterator at);

  Entries entries_;
  IntrusiveList<Entry, &Entry::links> by_use_;  // all entries, the least recently used one first
  std::size_t bytes_ = 0;                       // the total size of all entries
};

}  // namespace warren::broker
