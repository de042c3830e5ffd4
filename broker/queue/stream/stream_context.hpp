// The state that the streams of one shard share.
#pragma once

#include "base/ids.hpp"
#include "base/round_robin.hpp"
#include "base/work_budget.hpp"
#include "broker/queue/stream/chunk_cache.hpp"

namespace warren::broker {

// The state shared by the streams of one shard. Requires: it outlives the streams.
struct StreamContext {
  SessionRef commit_session;  // the address at which this shard receives StreamCommitted events
  ChunkCache cache = {};
  ByteBuffer encoded_offsets = {};  // scratch buffer, reused across batches
  WorkBudget work = {};             // the work budget for the readers of all streams; QueueHost refills it in each step
  // The streams that ran out of `work`; QueueHost calls end_batch() on each again.
  RoundRobin<QueueId> interrupted = {};

  bool can_continue() const { return !interrupted.empty() && !work.spent(); }
};

}  // namespace warren::broker
