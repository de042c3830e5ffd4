// The simulated disk of one queue: its WAL records, and a store whose jobs take time.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.hpp"
#include "broker/queue/fifo/fifo_queue.hpp"

namespace warren::broker::testing {

class QueueDisk {
 public:
  // The contents of the store, and the first WAL batch that recovery still needs.
  struct Store {
    std::map<ChunkKey, std::vector<StoredMessage>> chunks;
    std::map<ChunkKey, ChunkMeta> chunk_meta;
    std::optional<QueueMeta> queue;
    std::size_t wal_start = 0;
  };

  QueueDisk(FifoQueue& queue, Rng& rng) : queue_(queue), rng_(rng) {}

  // Takes the records and erased chunks of a batch.
  void write_batch(WalRecordWriter& journal, std::vector<ChunkKey>& erased);
  // Starts a job that writes some messages to chunks, unless one is running.
  void start_job(const Now& now);
  // Completes the job: the store has its changes, and the queue gets written().
  void finish_job();
  // Adds the chunks that the queue requests to the pending loads.
  void request_chunks();
  bool has_requests() const { return !requests_.empty(); }
  std::optional<ChunkRequest> take_request();
  // Returns copies of a chunk's messages; none if the chunk was erased.
  std::vector<StoredMessage> read_chunk(const ChunkRequest& load) const;

  const Store& store() const { return store_; }
  // The records in the WAL, one string per batch.
  const std::vector<std::string>& wal() const { return wal_; }

 private:
  struct Job {
    std::vector<ChunkKey> erases;
    std::vector<ChunkWrite> writes;
    std::vector<ChunkMeta> chunk_meta;
    std::optional<QueueMeta> queue;
    std::size_t wal_start = 0;
  };

  void fill_checkpoint(const Now& now, Job& job);

  FifoQueue& queue_;
  Rng& rng_;
  Store store_;
  std::vector<std::string> wal_;
  std::vector<ChunkKey> erased_;
  std::optional<Job> job_;
  std::vector<ChunkRequest> requests_;
};

}  // namespace warren::broker::testing
