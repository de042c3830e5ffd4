#include "broker/queue/stream/chunk_cache.hpp"

#include <utility>

namespace warren::broker {

const std::vector<StoredMessage>* ChunkCache::find(QueueId stream, Position chunk) {
  const auto found = entries_.find({stream, 0, chunk});
  if (found == entries_.end()) return nullptr;
  by_use_.splice(by_use_.end(), by_use_, by_use_.iterator_to(found->second));
  return &found->second.chunk.messages;
}

void ChunkCache::put(QueueId stream, Position chunk, std::vector<StoredMessage> messages) {
  const auto [at, is_new] = entries_.try_emplace({stream, 0, chunk});
  if (!is_new) return;
  Entry& entry = at->second;
  entry.chunk = {at->first, std::move(messages)};
  entry.bytes = sizeof(Entry) + footprint_bytes(entry.chunk) + entry.chunk.messages.size() * sizeof(StoredMessage);
  bytes_ += entry.bytes;
  by_use_.push_back(entry);
}

void ChunkCache::trim(std::size_t bytes_max) {
  while (bytes_ > bytes_max) erase(entries_.find(by_use_.front().chunk.key));
}

void ChunkCache::erase(QueueId stream) {
  for (auto at = entries_.lower_bound({stream, 0, 0}); at != entries_.end() && at->first.queue == stream;)
    at = erase(at);
}

ChunkCache::Entries::iterator ChunkCache::erase(Entries::iterator at) {
  bytes_ -= at->second.bytes;
  by_use_.erase(by_use_.iterator_to(at->second));
  return entries_.erase(at);
}

}  // namespace warren::broker
