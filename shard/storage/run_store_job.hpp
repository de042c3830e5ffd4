// Runs the store requests of shards. Synchronous: the caller provides the thread.
#pragma once

#include "persist/store.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// Commits all of the job durably, or nothing. Only for the one thread that commits.
persist::IoResult run_store_job(const StoreJob& job, persist::Store& store);
// Adds the changes of the job to a commit. The jobs of different shards may share one: they have no key in common.
void add_to_batch(const StoreJob& job, persist::StoreBatch& batch);

// Reads one chunk and the bodies that it refers to, in short reads. Missing or damaged bodies cost only their messages,
// not the chunk. Any thread may call it, even during a commit. Messages that were removed meanwhile are included.
ChunkReply read_chunk(const broker::ChunkRequest& load, persist::Store& store);

}  // namespace warren::shard
