// Reads all stored chunks of a shard's queues and mirrors from time to time, slowly, so that damage is found while
// other copies can still repair it. A mirror would otherwise never read its chunks.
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

// Since the process started.
struct ScrubCounts {
  std::uint64_t passes = 0;  // complete ones
  std::uint64_t chunks = 0;
};

class Scrubber {
 public:
  // Requires: the references outlive this.
  Scrubber(const QueueHost& host, const StorageSettings& settings) : host_(host), settings_(settings) {}

  // Requests the next chunk, if it is due. One is read at a time. Must be called once when the queues run, and then at
  // each deadline().
  void step(Instant now, std::vector<broker::ChunkRequest>& loads);
  // The reply to that request, with or without an error.
  void on_chunk_loaded(const ChunkReply& reply, Instant now);
  Instant deadline() const { return due_at_; }
  bool is_due(Instant now) const { return !has_started_ || due_at_ <= now; }
  const ScrubCounts& counts() const { return counts_; }

 private:
  const QueueHost& host_;
  const StorageSettings& settings_;
  bool has_started_ = false;
  Instant due_at_ = kNever;         // kNever: scrubbing is off, or a chunk is being read
  Instant pass_began_at_ = kNever;  // kNever: between two passes
  std::vector<QueueId> queues_;     // left in this pass; the last one is being read
  std::pair<broker::Level, Position> next_chunk_;
  ScrubCounts counts_;
};

}  // namespace warren::shard
