#include "broker/queue/storage/queue_storage.hpp"

#include <algorithm>

namespace warren::broker {
namespace {

// Capacity that is kept from batch to batch.
constexpr std::size_t kRemovedRunsKept = 64;

}  // namespace

void QueueStorage::on_delivered(Priority priority, Position position, bool in_wal) {
  if (delivered_.size() <= priority) delivered_.resize(std::size_t{priority} + 1);
  if (delivered_[priority] >= position) return;
  delivered_[priority] = position;
  const auto mark = [priority](std::vector<Priority>& levels) {
    if (std::find(levels.begin(), levels.end(), priority) == levels.end()) levels.push_back(priority);
  };
  if (in_wal) mark(newly_delivered_);
  if (mirrored_) mark(delivered_for_mirrors_);
}

void QueueStorage::on_counted(const CountRun& run, bool in_wal) {
  if (counted_ == nullptr) counted_ = std::make_unique<Counted>();
  counted_->counts.set(run);
  const auto append = [&run](std::vector<CountRun>& runs) {
    if (runs.empty() || !runs.back().extend(run)) runs.push_back(run);
  };
  if (in_wal) append(counted_->for_wal);
  if (mirrored_) append(counted_->for_mirrors);
}

QueueMeta QueueStorage::meta(QueueId queue, Position next_position) const {
  QueueMeta meta{queue, next_position, delivered_};
  if (offsets_ != nullptr) meta.offsets = *offsets_;
  if (counted_ != nullptr) meta.delivery_counts = counted_->counts.snapshot();
  if (clock_ != nullptr) meta.clock = clock_->last_reading();
  return meta;
}

void QueueStorage::drop_keys(QueueId queue, WalRecordWriter& wal) {
  if (keys_ == nullptr) return;
  keys_->forget({1, ~Position{0}});
  keys_->flush(queue, wal, nullptr);
}

void QueueStorage::flush(QueueId queue, WalRecordWriter& wal, WalRecordWriter* replication) {
  if (keys_ != nullptr) [[unlikely]]
    keys_->flush(queue, wal, replication);
  // Counts precede the removals that end them.
  if (counted_ != nullptr) [[unlikely]] {
    for (const CountRun& run : std::exchange(counted_->for_wal, {})) wal.delivery_count(queue, run);
    for (const CountRun& run : std::exchange(counted_->for_mirrors, {}))
      if (replication != nullptr) replication->delivery_count(queue, run);
  }
  for (const Priority priority : newly_delivered_) wal.delivered(queue, priority, delivered_[priority]);
  newly_delivered_.clear();
  for (const Run& run : removed_) wal.removed(queue, run.first, run.last);
  removed_.clear();
  if (removed_.capacity() > kRemovedRunsKept) removed_ = std::vector<Run>();
  if (replication != nullptr) {
    for (const Priority priority : delivered_for_mirrors_)
      replication->delivered(queue, priority, delivered_[priority]);
    for (const Run& run : removed_for_mirrors_) replication->removed(queue, run.first, run.last);
    if (senders_ != nullptr && senders_->take_changed()) replication->senders(queue, *senders_);
    if (have_consumer_nodes_changed_) replication->consumer_nodes(queue, consumer_nodes_);
  }
  have_consumer_nodes_changed_ = false;
  delivered_for_mirrors_.clear();
  removed_for_mirrors_.clear();
}

}  // namespace warren::broker
