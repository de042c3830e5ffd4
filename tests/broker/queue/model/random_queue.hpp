// Runs random commands on a queue and compares it with the model. With a disk, messages are paged out and loaded at
// random.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "tests/broker/queue/model/queue_disk.hpp"
#include "tests/broker/queue/model/queue_model.hpp"

namespace warren::broker::testing {

enum class QueueStorageMode {
  in_memory,  // without a disk
  paged,      // messages are paged out
  durable,    // messages are paged out, and persistent ones are in the WAL
};

class RandomQueueRun {
 public:
  RandomQueueRun(std::uint64_t seed, QueueStorageMode kind);

  // Both return the first error, or an empty string.
  std::string run(int steps);
  std::string step();

  const QueueSettings& settings() const { return settings_; }
  const FifoQueue& queue() const { return queue_; }
  const QueueModel& model() const { return model_; }
  QueueDisk& disk() { return disk_; }
  const Now& now() const { return now_; }
  Rng& rng() { return rng_; }
  // Whether the last step ended a batch, so that the disk has all its records.
  bool batch_ended() const { return batch_ended_; }

 private:
  std::string run_command();
  std::string move_dead_message();
  // Compares a scan with the model, and removes some of its results.
  std::string scan_and_remove();
  std::string end_batch();
  std::string step_disk();
  std::string load_chunk();
  // Writes and loads everything, so that the model expects no delays.
  std::string finish_disk_work();

  QueueCommand random_command();
  Enqueue random_enqueue();
  Consume random_consume();
  Cancel random_cancel();
  Ack random_ack();
  ConsumerHandle random_handle();

  Rng rng_;
  QueueStorageMode storage_mode_;
  QueueSettings settings_;
  std::vector<AddressedEvent> events_;
  std::vector<RejectedPublish> rejected_publishes_;
  std::vector<DeletionRequest> deletions_;
  WalRecordWriter wal_;
  std::vector<AddressedEvent> events_when_durable_;
  std::vector<ChunkKey> erased_chunks_;
  QueueEffects effects_{events_, rejected_publishes_, deletions_, wal_, events_when_durable_, erased_chunks_};
  Now now_{0, 1000, 0};
  FifoQueue queue_;
  QueueModel model_;
  QueueDisk disk_;
  std::array<std::uint64_t, 3> sequences_{};
  std::uint32_t last_consumer_ = 0;
  std::uint64_t last_message_ = 0;
  bool batch_ended_ = false;
};

}  // namespace warren::broker::testing
