// The state that the streams of one shard share.
#pragma once

#include "base/ids.hpp"
#include "base/round_robin.hpp"
#include "base/work_budget.hpp"
#include "broker/queue/stream/chunk_cache.hpp"

namespace warren::broker {

// Requires: it outlives the streams.
struct StreamContext {
  SessionRef commit_session;  // Service::stream_commits on this shard
  ChunkCache cache = {};
  ByteBuffer encoded_offsets = {};       // keeps its memory from batch to batch
  WorkBudget work = {};                  // for the readers of all streams; the host refills it in each step
  RoundRobin<QueueId> interrupted = {};  // have found it spent; the host ends another batch for each

  bool can_continue() const { return !interrupted.empty() && !work.spent(); }
};

}  // namespace warren::broker
