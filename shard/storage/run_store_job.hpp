// Runs the store requests of shards. Synchronous: the caller provides the thread.
#pragma once

#include "persist/store.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// Commits the job atomically and durably. Only the store's single writer thread may call this.
persist::IoResult run_store_job(const StoreJob& job, persist::Store& store);
// Adds the job's changes to `batch`. Jobs of different shards may share a batch, because they have no key in common.
void add_to_batch(const StoreJob& job, persist::StoreBatch& batch);

// Reads one chunk and the shared bodies that it refers to, in short reads. A missing or damaged body loses only its
// messages, not the whole chunk. Any thread may call this, even during a commit. The result includes messages that were
// removed after the chunk was written.
ChunkReply read_chunk(const broker::ChunkRequest& load, persist::Store& store);

}  // namespace warren::shard
