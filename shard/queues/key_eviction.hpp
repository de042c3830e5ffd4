// Chooses the deduplication keys that a shard gives up when all keys together take too much memory.
#pragma once

#include <cstddef>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/queue/storage/paging_list.hpp"

namespace warren::shard {

struct KeyEviction {
  broker::PagedMessages* replica = nullptr;  // a queue or mirror
  std::size_t count = 0;                     // how many of its oldest keys; at most the size of its table
};

// Returns the evictions for one step. The vhosts with the most keys give way, and within each of them the queues with
// the most, so a tenant cannot shorten the windows of smaller ones. `replicas` lists the bytes of each key table.
std::vector<KeyEviction> plan_key_evictions(const broker::PagingList& replicas, std::size_t bytes_max,
                                            const broker::Catalog& catalog);

}  // namespace warren::shard
