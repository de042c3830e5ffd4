#include "server/disk/store_writer.hpp"

#include <cstdint>
#include <utility>

#include "shard/storage/run_store_job.hpp"

namespace warren::server {

void StoreWriter::post(shard::StoreJob job, OnDone on_done) {
  const std::lock_guard lock(mutex_);
  waiting_.push_back({std::move(job), std::move(on_done)});
  if (waiting_.size() == 1) thread_.post([this] { commit_waiting(); });
}

void StoreWriter::commit_waiting() {
  std::vector<Waiting> jobs;
  {
    const std::lock_guard lock(mutex_);
    jobs.swap(waiting_);
  }
  const persist::IoResult shared = commit(jobs);
  const bool is_too_large = !shared && shared.error().kind == persist::IoErrorKind::no_space && jobs.size() > 1;
  for (Waiting& one : jobs) {
    // A job that does not fit must not take the others with it, since they may be the ones that free space.
    const persist::IoResult outcome = is_too_large ? commit({&one, 1}) : shared;
    one.on_done({std::move(one.job), outcome ? std::nullopt : std::optional(outcome.error())});
  }
}

persist::IoResult StoreWriter::commit(std::span<const Waiting> jobs) {
  persist::StoreBatch batch;
  for (const Waiting& one : jobs) shard::add_to_batch(one.job, batch);
  std::uint64_t bytes = 0;
  for (const auto& put : batch.puts) bytes += put.value.size();
  return monitor_.commit(bytes, [&] { return store_.commit(batch); });
}

}  // namespace warren::server
