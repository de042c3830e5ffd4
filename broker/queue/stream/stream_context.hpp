// The state that the streams of one shard share.
#pragma once

#include "base/ids.hpp"
#include "broker/queue/stream/chunk_cache.hpp"

namespace warren::broker {

// Requires: it outlives the streams.
struct StreamContext {
  SessionRef commit_session;  // Service::stream_commits on this shard
  ChunkCache cache = {};
  ByteBuffer encoded_offsets = {};  // keeps its memory from batch to batch
};

}  // namespace warren::broker
