// Chooses the deduplication keys that a shard evicts when all keys together use too much memory.
#pragma once

#include <cstddef>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/queue/storage/paging_list.hpp"

namespace warren::shard {

struct KeyEviction {
  broker::PagedMessages* replica = nullptr;  // the queue or mirror whose keys to evict
  std::size_t count = 0;                     // the number of oldest keys to evict; at most the size of the key table
};

// Returns the evictions for one step. Keys are evicted from the vhosts with the most keys, and within each vhost from
// the queues with the most, so a tenant cannot shorten the deduplication windows of smaller ones. `replicas` lists the
// size of each key table.
std::vector<KeyEviction> plan_key_evictions(const broker::PagingList& replicas, std::size_t bytes_max,
                                            const broker::Catalog& catalog);

}  // namespace warren::shard
