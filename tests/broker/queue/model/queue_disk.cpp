#include "tests/broker/queue/model/queue_disk.hpp"

#include "broker/queue/storage/erases.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "tests/broker/queue/storage/recorded.hpp"

namespace warren::broker::testing {
namespace {

// Returns the message as it would be read from disk.
MessageRef read_back(const Message& message) {
  ByteBuffer bytes;
  append_message(bytes, message);
  VarintReader reader(bytes.view());
  return broker::testing::read_message(reader);
}

}  // namespace

void QueueDisk::write_batch(WalRecordWriter& journal, std::vector<ChunkKey>& erased) {
  if (!journal.empty()) wal_.emplace_back(journal.take().view());
  journal.begin({});
  erased_.insert(erased_.end(), erased.begin(), erased.end());
  erased.clear();
}

void QueueDisk::start_job(const Now& now) {
  if (job_) return;
  Job job;
  job.wal_start = store_.wal_start;
  const std::size_t chunk_bytes = 1 + rng_.below(rng_.one_in(3) ? 200'000 : 1000);
  const std::uint64_t die = rng_.below(5);
  if (die == 0) {
    fill_checkpoint(now, job);
  } else if (die == 1) {
    const Position first = rng_.below(100);
    queue_.messages().flush_to_chunks(first, first + rng_.below(100), 1 + rng_.below(2000), chunk_bytes, now,
                                      job.writes);
  } else if (die == 2) {
    queue_.messages().page_out_unacked(1 + rng_.below(200'000), chunk_bytes, now, job.writes);
  } else if (rng_.one_in(3)) {
    queue_.messages().evict(1 + rng_.below(200'000), chunk_bytes, now, job.writes);
  } else {
    queue_.messages().page_out(1 + rng_.below(200'000), chunk_bytes, now, job.writes);
  }
  for (const ChunkWrite& write : job.writes) job.chunk_meta.push_back(queue_.messages().chunks()->meta(write.key));
  take_overlapping(erased_, job.writes, job.erases);
  const std::size_t erases = die == 0 ? erased_.size() : rng_.below(erased_.size() + 1);
  job.erases.insert(job.erases.end(), erased_.begin(), erased_.begin() + static_cast<std::ptrdiff_t>(erases));
  erased_.erase(erased_.begin(), erased_.begin() + static_cast<std::ptrdiff_t>(erases));
  job_ = std::move(job);
}

// Stores all messages, so that recovery can skip the beginning of the WAL.
void QueueDisk::fill_checkpoint(const Now& now, Job& job) {
  while (!queue_.messages().flush_to_chunks(1, ~Position{0}, 1 + rng_.below(2000), 1 + rng_.below(1000), now,
                                            job.writes)) {}
  queue_.messages().take_changed_chunks(job.chunk_meta, erased_);
  job.queue = queue_.messages().meta();
  job.wal_start += rng_.below(wal_.size() - job.wal_start + 1);
}

void QueueDisk::finish_job() {
  if (!job_) return;
  const Job job = *std::exchange(job_, std::nullopt);
  for (const ChunkKey& key : job.erases) {
    store_.chunks.erase(key);
    store_.chunk_meta.erase(key);
  }
  for (const ChunkWrite& write : job.writes) {
    std::vector<StoredMessage>& messages = store_.chunks[write.key];
    messages = write.messages;
    for (StoredMessage& one : messages) one.message = read_back(*one.message);
  }
  for (const ChunkMeta& note : job.chunk_meta) store_.chunk_meta[note.key] = note;
  if (job.queue) store_.queue = job.queue;
  store_.wal_start = job.wal_start;
  for (const ChunkWrite& write : job.writes) queue_.messages().on_chunk_written(write.key.priority, write.key.first);
}

void QueueDisk::request_chunks() { queue_.take_chunk_requests(1 + rng_.below(3000), requests_, true); }

std::optional<ChunkRequest> QueueDisk::take_request() {
  if (requests_.empty()) return std::nullopt;
  std::swap(requests_[rng_.below(requests_.size())], requests_.back());
  const ChunkRequest load = requests_.back();
  requests_.pop_back();
  return load;
}

std::vector<StoredMessage> QueueDisk::read_chunk(const ChunkRequest& load) const {
  const auto found = store_.chunks.find({load.queue.id, load.priority, load.first});
  if (found == store_.chunks.end()) return {};
  std::vector<StoredMessage> messages = found->second;
  for (StoredMessage& one : messages) one.message = read_back(*one.message);
  return messages;
}

}  // namespace warren::broker::testing
