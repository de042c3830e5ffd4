#include "broker/exchange/route_cache.hpp"

#include <utility>

#include "base/limits.hpp"

namespace warren::broker {
namespace {

constexpr std::size_t kFirstSlots = 64;
// Limit for the queues in all cached routes together: 4 MiB.
constexpr std::size_t kQueuesMax = std::size_t{1} << 18;

}  // namespace

void RouteCache::put(std::uint64_t hash, ExchangeId exchange, std::string_view key, bool any_key, Queues queues) {
  // Keys from headers and from stored arguments can be longer than those of basic.publish.
  if (key.size() > limits::kShortStringBytesMax || queues.size() > kQueuesMax) return;
  if (size_ == limits::kRouteCacheEntriesMax || queues_.size() + queues.size() > kQueuesMax) drop_all();
  if ((size_ + 1) * 2 > slots_.size()) grow();
  insert_slot({.hash = hash,
               .generation = generation_,
               .exchange = exchange,
               .key_offset = static_cast<std::uint32_t>(keys_.size()),
               .queues_offset = static_cast<std::uint32_t>(queues_.size()),
               .queue_count = static_cast<std::uint32_t>(queues.size()),
               .key_bytes = static_cast<std::uint8_t>(key.size()),
               .any_key = any_key});
  keys_.append(key);
  queues_.insert(queues_.end(), queues.begin(), queues.end());
  ++size_;
}

void RouteCache::insert_slot(const Slot& slot) {
  std::size_t at = home_slot(slot.hash);
  while (slots_[at].generation == generation_) at = next(at);
  slots_[at] = slot;
}

void RouteCache::drop_all() {
  ++generation_;
  size_ = 0;
  keys_.clear();
  queues_.clear();
}

void RouteCache::grow() {
  const std::vector<Slot> old =
      std::exchange(slots_, std::vector<Slot>(slots_.empty() ? kFirstSlots : slots_.size() * 2));
  for (const Slot& slot : old)
    if (slot.generation == generation_) insert_slot(slot);
}

}  // namespace warren::broker
