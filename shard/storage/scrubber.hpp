// Periodically reads all stored chunks of a shard's queues and mirrors at a low rate, so that damage is found while
// other replicas can still repair it. A mirror would otherwise never read its chunks.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// The scrubber's work since the process started.
struct ScrubCounts {
  std::uint64_t passes = 0;  // completed passes over all chunks
  std::uint64_t chunks = 0;
};

class Scrubber {
 public:
  // Requires: the references outlive this.
  Scrubber(const QueueHost& host, const StorageSettings& settings) : host_(host), settings_(settings) {}

  // Requests the next chunk read, if it is due; only one chunk is read at a time. Must be called once when the queues
  // start running, and then at each deadline().
  void step(Instant now, std::vector<broker::ChunkRequest>& loads);
  // Handles the result, successful or not, of the chunk read that step() requested.
  void on_chunk_loaded(const ChunkReply& reply, Instant now);
  Instant deadline() const { return due_at_; }
  bool is_due(Instant now) const { return !has_started_ || due_at_ <= now; }
  const ScrubCounts& counts() const { return counts_; }

 private:
  const QueueHost& host_;
  const StorageSettings& settings_;
  bool has_started_ = false;
  Instant due_at_ = kNever;  // when the next chunk read is due; kNever if scrubbing is off or a read is in progress
  Instant pass_began_at_ = kNever;  // when the current pass began; kNever between passes
  std::vector<QueueId> queues_;     // the queues left in this pass; queues_.back() is being read
  std::pair<broker::Priority, Position> next_chunk_;
  ScrubCounts counts_;
};

}  // namespace warren::shard
