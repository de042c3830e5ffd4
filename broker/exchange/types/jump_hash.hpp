// Chooses a bucket of a consistent-hash exchange for a key.
#pragma once

#include <cstdint>

namespace warren::broker {

// Maps a key to a bucket number below `buckets`. When a bucket is added, a key either stays in its bucket or moves to
// the new one (Lamping and Veach, "A fast, minimal memory, consistent hash algorithm", 2014). The result matches
// RabbitMQ's, so after a migration a key still goes to the queue that holds its backlog. Requires: buckets > 0.
std::uint64_t jump_hash(std::uint64_t key, std::uint64_t buckets);

}  // namespace warren::broker
