// Rules for a session that moves to the shard of its queue (decision 48).
#pragma once

#include <cstddef>

#include "broker/catalog/catalog.hpp"
#include "shard/shard_io.hpp"

namespace warren::shard {

// Whether a shard with this catalog and this number of sessions accepts the moved session, instead of sending it back.
// The client must not see an older catalog than before, and the clients of one queue must not all pile up on one shard.
bool accepts_session(const SessionMoved& moved, const broker::Catalog& catalog, std::size_t sessions);

}  // namespace warren::shard
