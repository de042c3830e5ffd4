#include "shard/queues/key_eviction.hpp"

#include <algorithm>
#include <map>

#include "base/vhost_shares.hpp"

namespace warren::shard {
namespace {

// A queue loses this fraction of its keys at once, because each plan visits all queues that have keys.
constexpr std::size_t kEvictedFraction = 16;

}  // namespace

std::vector<KeyEviction> plan_key_evictions(const broker::PagingList& replicas, std::size_t bytes_max,
                                            const broker::Catalog& catalog) {
  struct Use {
    std::size_t bytes = 0;
    std::size_t queues = 0;
  };
  const auto vhost_of = [&](const broker::PagingList::Entry& entry) {
    const broker::QueueDefinition* queue = catalog.queue(entry.owner->messages.ref().id);
    return queue == nullptr ? VhostId() : queue->vhost;
  };
  VhostShares shares;
  std::map<VhostId, Use> uses;
  replicas.for_each([&](const broker::PagingList::Entry& entry) {
    const VhostId vhost = vhost_of(entry);
    shares.add(vhost, entry.size);
    uses[vhost].bytes += entry.size;
    ++uses[vhost].queues;
  });
  // If the keys exceed the limit by much, small evictions could not keep up with the publishers.
  const std::size_t fraction = replicas.excess_over(bytes_max) > bytes_max / 4 ? 2 : kEvictedFraction;
  std::vector<KeyEviction> evictions;
  replicas.for_each([&](const broker::PagingList::Entry& entry) {
    const VhostId vhost = vhost_of(entry);
    const broker::KeyTable* keys = entry.owner->messages.keys();
    if (keys != nullptr && shares.must_give_way(vhost, bytes_max) &&
        entry.size * uses[vhost].queues >= uses[vhost].bytes)
      evictions.push_back({entry.owner, (keys->size() + fraction - 1) / fraction});
  });
  return evictions;
}

}  // namespace warren::shard
