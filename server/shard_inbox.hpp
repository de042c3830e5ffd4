// Passes batches between shard threads.
#pragma once

#include <mutex>
#include <utility>
#include <vector>

#include "shard/shard_batch.hpp"

namespace warren::server {

// A queue of batches with many sending threads and one receiving shard. A sender pushes once per step, so a lock per
// batch is cheap enough. The senders' credit (limits::kPublishWindowBytes) and the consumers' windows bound the length.
class ShardInbox {
 public:
  // Appends a batch. Returns true if the inbox was empty, in which case the receiver must be woken.
  bool push(shard::ShardBatch batch) {
    const std::lock_guard lock(mutex_);
    batches_.push_back(std::move(batch));
    return batches_.size() == 1;
  }

  // Takes all batches. `batches` should be empty; its memory is reused.
  void take(std::vector<shard::ShardBatch>& batches) {
    const std::lock_guard lock(mutex_);
    batches_.swap(batches);
  }

 private:
  std::mutex mutex_;
  std::vector<shard::ShardBatch> batches_;
};

}  // namespace warren::server
