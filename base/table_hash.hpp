// The keyed hash for in-memory tables whose keys are chosen by clients, such as names, routing keys and headers.
//
// With a public hash function, a client can compute thousands of keys that share one slot, and every lookup then scans
// all of them (Crosby and Wallach 2003). With a secret key it cannot predict any slot.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/random_key.hpp"

namespace warren {

// Sets the key for all tables of this process. The driver supplies it: a node uses a random key, and a simulator
// derives one from its seed, so that a run can be repeated. It is process-wide so that no table can be left unkeyed.
// Requires: no table contains a hash made with the previous key, and no other thread is running.
void set_table_hash_key(const RandomKey& key);

// Returns SipHash-1-3 (Aumasson and Bernstein 2012) of `context`, as eight little-endian bytes, followed by `text`.
// Pass an id or a previous hash as `context` to hash a key that has several parts. Long texts count against the
// thread's work budgets.
//
// The result differs between processes. Never store it, send it, or let it decide where a message goes; base/hash.hpp
// is for that. For the same reason, the iteration order of a table must not affect replicated state.
std::uint64_t table_hash(std::string_view text, std::uint64_t context = 0);

}  // namespace warren
