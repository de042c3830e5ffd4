#include "shard/storage/recovered_queues.hpp"

#include <algorithm>
#include <utility>

namespace warren::shard {

using broker::ChunkMeta;
using broker::StoredMessage;

namespace {

bool test_bit(const std::vector<std::uint64_t>& bits, Position offset) {
  return offset / 64 < bits.size() && (bits[offset / 64] >> (offset % 64) & 1) != 0;
}

bool is_removed(const ChunkMeta& chunk, Position position) {
  return test_bit(chunk.removed, position - chunk.key.first);
}

bool all_removed(const ChunkMeta& chunk) {
  for (Position position = chunk.key.first; position <= chunk.last; ++position)
    if (!is_removed(chunk, position)) return false;
  return true;
}

// Calls visit(chunk) for chunks of every priority that overlap first..last.
template <class Visit>
void for_each_overlapping(std::vector<ChunkMeta>& chunks, Position first, Position last, Visit&& visit) {
  for (auto priority = chunks.begin(); priority != chunks.end();) {
    const auto end =
        std::upper_bound(priority, chunks.end(), priority->key.priority,
                         [](broker::Priority wanted, const ChunkMeta& one) { return wanted < one.key.priority; });
    auto at =
        std::lower_bound(priority, end, first, [](const ChunkMeta& one, Position from) { return one.last < from; });
    for (; at != end && at->key.first <= last; ++at) visit(*at);
    priority = end;
  }
}

}  // namespace

RecoveredQueues::Queue& RecoveredQueues::queue(QueueId id) {
  if (cached_queue_ != nullptr && cached_id_ == id) return *cached_queue_;
  cached_queue_ = &queues_[id];
  cached_id_ = id;
  return *cached_queue_;
}

void RecoveredQueues::add(ChunkMeta meta) {
  Queue& queue = this->queue(meta.key.queue);
  queue.meta.next_position = std::max(queue.meta.next_position, meta.last + 1);
  queue.chunks.push_back(std::move(meta));
}

void RecoveredQueues::add(broker::QueueMeta meta) {
  Queue& queue = this->queue(meta.queue);
  meta.next_position = std::max(meta.next_position, queue.meta.next_position);
  for (const broker::CountRun& run : meta.delivery_counts) queue.counts.set(run);
  queue.meta = std::move(meta);
}

void RecoveredQueues::sort_chunks() {
  for (auto& [id, queue] : queues_)
    if (!std::ranges::is_sorted(queue.chunks, {}, &ChunkMeta::key))
      std::ranges::sort(queue.chunks, {}, &ChunkMeta::key);
}

bool RecoveredQueues::apply(const broker::WalRecord& record, bool is_stored) {
  Queue& queue = this->queue(record.queue);
  switch (record.tag) {
    case broker::RecordTag::enqueue:
    case broker::RecordTag::enqueue_same:
    case broker::RecordTag::enqueue_earlier:
    case broker::RecordTag::enqueue_same_body: enqueue(queue, record); break;
    case broker::RecordTag::clock: queue.meta.clock = record.clock; break;
    case broker::RecordTag::removed: remove_range(queue, record.first, record.last); break;
    case broker::RecordTag::delivered: {
      std::vector<Position>& marks = queue.meta.delivered;
      if (marks.size() <= record.priority) marks.resize(std::size_t{record.priority} + 1);
      marks[record.priority] = std::max(marks[record.priority], record.last);
      break;
    }
    case broker::RecordTag::delivery_count: queue.counts.set({record.first, record.last, record.count}); break;
    case broker::RecordTag::chunk_dropped: drop_chunk(queue, record); break;
    // The message has bypassed the WAL, which only reserves its position. Even if the message is lost, the position
    // must not be used again, because later records may remove it.
    case broker::RecordTag::enqueue_direct:
      queue.meta.next_position = std::max(queue.meta.next_position, record.first + 1);
      if (!is_stored) broker::append_position(record.first, queue.holes);
      has_holes_ |= !is_stored;
      break;
    case broker::RecordTag::version:
      // A replica that is marked as damaged claims nothing.
      if (queue.holes.empty() || record.replica.trust == broker::Trust::damaged) queue.replica = record.replica;
      has_void_versions_ |= !queue.holes.empty();
      break;
    case broker::RecordTag::offsets:
      if (!queue.meta.offsets) queue.meta.offsets.emplace();
      return queue.meta.offsets->merge(record.value);
    case broker::RecordTag::arrivals: return queue.meta.arrivals.merge(record.value);
    case broker::RecordTag::keys:
    case broker::RecordTag::keys_forgotten:
    case broker::RecordTag::keys_expired: return keys_of(queue).apply(record);
    // These four concern no stored contents of a queue.
    case broker::RecordTag::senders:
    case broker::RecordTag::consumer_nodes:
    case broker::RecordTag::queue:
    case broker::RecordTag::definition: break;
  }
  return true;
}

// A mirror has replaced a stale chunk by messages in the WAL. The store may by now have a newer chunk that begins at
// the same position. That one has another end and is left alone, or has only messages that the WAL repeats from here
// on.
void RecoveredQueues::drop_chunk(Queue& queue, const broker::WalRecord& record) {
  for_each_overlapping(queue.chunks, record.first, record.last, [&](ChunkMeta& chunk) {
    if (chunk.key.priority != record.priority || chunk.key.first != record.first || chunk.last != record.last) return;
    chunk.gone = true;
    chunk.removed.assign((chunk.last - chunk.key.first) / 64 + 1, ~std::uint64_t{0});
  });
}

// Whether the chunk has the message that the WAL enqueues. Normally that is so unless it marks it as removed. But a
// mirror may get a message again after it was removed, or after the mirror was dropped, so the WAL can read: enqueue 7,
// remove 7, enqueue 7. If a chunk with 7 was written after all that, the replay of the removal has marked it by
// mistake, and the mark is taken back. If the store itself has the mark, or the whole chunk was emptied, the chunk is
// from before, and the message comes from the WAL.
bool RecoveredQueues::chunk_has(ChunkMeta& chunk, Position position) {
  if (!is_removed(chunk, position)) return true;
  const Position offset = position - chunk.key.first;
  if (!chunk.changed) return false;
  chunk.gone = all_removed(chunk);
  if (chunk.gone || test_bit(chunk.removed_in_store, offset)) return false;
  chunk.removed[offset / 64] &= ~(std::uint64_t{1} << (offset % 64));
  return true;
}

void RecoveredQueues::enqueue(Queue& queue, const broker::WalRecord& record) {
  const Position position = record.first;
  queue.meta.next_position = std::max(queue.meta.next_position, position + 1);
  bool cold = false;
  for_each_overlapping(queue.chunks, position, position,
                       [&](ChunkMeta& chunk) { cold |= !chunk.gone && chunk_has(chunk, position); });
  // Without the earlier batch that it refers to, the record has no message. If that batch precedes the checkpoint, the
  // message is in a chunk or was removed (WalTracker::on_segment_started()). Otherwise the reader has reported damage.
  if (cold || !record.has_message()) return;
  StoredMessage one{record.message.build(), position, record.deadline, false};
  if (queue.messages.empty() || queue.messages.back().position < position)
    queue.messages.push_back(std::move(one));
  else
    queue.out_of_order.try_emplace(position, std::move(one));
}

void RecoveredQueues::remove_range(Queue& queue, Position first, Position last) {
  queue.counts.erase(first, last);
  for (auto at = std::ranges::lower_bound(queue.messages, first, {}, &StoredMessage::position);
       at != queue.messages.end() && at->position <= last; ++at)
    at->message = {};
  for (auto at = queue.out_of_order.lower_bound(first); at != queue.out_of_order.end() && at->first <= last;)
    at = queue.out_of_order.erase(at);
  for_each_overlapping(queue.chunks, first, last, [&](ChunkMeta& chunk) {
    if (!std::exchange(chunk.changed, true)) chunk.removed_in_store = chunk.removed;
    chunk.removed.resize((chunk.last - chunk.key.first) / 64 + 1);
    for (Position at = std::max(first, chunk.key.first); at <= std::min(last, chunk.last); ++at)
      chunk.removed[(at - chunk.key.first) / 64] |= std::uint64_t{1} << ((at - chunk.key.first) % 64);
  });
}

KeyReplay& RecoveredQueues::keys_of(Queue& queue) {
  if (queue.keys == nullptr) queue.keys = std::make_unique<KeyReplay>();
  return *queue.keys;
}

broker::RecoveredQueue RecoveredQueues::finish(QueueId id, Queue& queue) {
  std::erase_if(queue.messages, [](const StoredMessage& one) { return !one.message; });
  if (!queue.out_of_order.empty()) {
    for (auto& [position, one] : std::exchange(queue.out_of_order, {})) queue.messages.push_back(std::move(one));
    std::ranges::stable_sort(queue.messages, {}, &StoredMessage::position);
    const auto [first, last] = std::ranges::unique(queue.messages, {}, &StoredMessage::position);
    queue.messages.erase(first, last);
  }
  queue.meta.queue = id;
  queue.meta.delivery_counts = queue.counts.snapshot();
  broker::RecoveredKeys keys;
  if (queue.keys != nullptr) {
    const broker::PositionSet lost =
        distrusts_keys_ ? broker::PositionSet::all_from(1) : broker::PositionSet::from_ranges(std::move(queue.holes));
    keys = std::exchange(queue.keys, nullptr)->finish(lost, has_dropped_keys_);
  }
  return {std::move(queue.meta), std::move(queue.chunks), std::move(queue.messages), queue.replica, std::move(keys)};
}

}  // namespace warren::shard
