// Chooses a bucket of a consistent-hash exchange for a key.
#pragma once

#include <cstdint>

namespace warren::broker {

// Returns a number below `buckets`. When a bucket is added, a key either keeps its number or gets the new one (Lamping
// and Veach, "A fast, minimal memory, consistent hash algorithm", 2014). The result is RabbitMQ's, so that a key stays
// with its backlog in a migration. Requires: buckets > 0.
std::uint64_t jump_hash(std::uint64_t key, std::uint64_t buckets);

}  // namespace warren::broker
