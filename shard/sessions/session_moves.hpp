// Rules for a session that moves to the shard of its queue (decision 48).
#pragma once

#include <cstddef>

#include "broker/catalog/catalog.hpp"
#include "shard/shard_io.hpp"

namespace warren::shard {

// Whether a shard with this catalog and this number of sessions takes the session. Otherwise it sends it back: the
// client must not see an older catalog than before, and the clients of one queue must not crowd on one shard.
bool accepts_session(const SessionMoved& moved, const broker::Catalog& catalog, std::size_t sessions);

}  // namespace warren::shard
