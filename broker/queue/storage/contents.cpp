#include "broker/queue/storage/contents.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace warren::broker {
namespace {

// Returns whether a chunk of this priority that is not `gone` spans the position.
bool spanned(const std::vector<ChunkMeta>& chunks, Priority priority, Position position) {
  const auto after = std::ranges::upper_bound(chunks, std::pair(priority, position), {}, [](const ChunkMeta& meta) {
    return std::pair(meta.key.priority, meta.key.first);
  });
  return after != chunks.begin() && std::prev(after)->key.priority == priority && position <= std::prev(after)->last &&
         !std::prev(after)->gone;
}

}  // namespace

StoredMessage to_stored_message(const QueuedMessage& queued, const Now& now) {
  // Read before the result adds a reference.
  const bool shared = queued.message->is_body_shared();
  return {queued.message, queued.position, to_wall(queued.deadline, now), queued.redelivered != 0, shared};
}

QueueContents load_contents(RecoveredQueue recovered, std::size_t levels, const Now& now) {
  QueueContents contents;
  contents.next_position = recovered.meta.next_position;
  contents.replica = recovered.replica;
  contents.arrivals = std::move(recovered.meta.arrivals);
  contents.storage = std::make_unique<QueueStorage>();
  QueueStorage& storage = *contents.storage;
  if (recovered.meta.clock) storage.restore_clock(*recovered.meta.clock, now);
  storage.restore_delivered(std::move(recovered.meta.delivered));
  if (recovered.meta.offsets) storage.track_offsets() = *std::move(recovered.meta.offsets);
  for (const ChunkMeta& meta : recovered.chunks) {
    // The number of priorities of a queue never changes, so a chunk of a higher priority belongs to an earlier queue.
    if (meta.key.priority < levels) storage.chunks().put(meta);
  }
  // A mirror may have stored the count of a message that was removed before it arrived.
  const Position oldest =
      std::min(recovered.chunks.empty() ? contents.next_position : recovered.chunks.front().key.first,
               recovered.messages.empty() ? contents.next_position : recovered.messages.front().position);
  for (const CountRun& run : recovered.meta.delivery_counts)
    if (run.last >= oldest) storage.on_counted(run, false);
  // The wall clock may have been set back since a key was stored.
  for (DeduplicationKey& key : recovered.keys.keys)
    key.time = std::min(to_instant(key.time, now), key.is_deadline ? kNever : now.instant_ms);
  if (!recovered.keys.keys.empty()) storage.track_keys(true).add(recovered.keys.keys);
  contents.messages.reserve(recovered.messages.size());
  for (const StoredMessage& one : recovered.messages) {
    const Priority priority = priority_of(*one.message, levels);
    // The message was removed from this chunk, but the WAL lost the record of that with its tail.
    if (spanned(recovered.chunks, priority, one.position)) continue;
    const bool redelivered = one.redelivered || storage.was_delivered(priority, one.position);
    contents.messages.push_back(
        {one.message, one.position, redelivered, to_instant(one.deadline, storage.stored_time(now))});
  }
  return contents;
}

void mark_redelivered(QueueContents& contents, std::size_t levels, Epoch last) {
  const Position end = std::min(first_position(Epoch(last.value + 1)), contents.next_position);
  if (end <= 1) return;
  for (QueuedMessage& queued : contents.messages)
    if (queued.position < end) queued.redelivered = 1;
  for (std::size_t priority = 0; priority < levels && contents.storage != nullptr; ++priority)
    contents.storage->on_delivered(static_cast<Priority>(priority), end - 1, false);
}

// If the other side of a split brain wins, it removes the messages up to the last split epoch that it never received.
// Their publishers have had no confirm, and their retries must be accepted as new messages, which are republished.
void check_keys(QueueContents& contents, Epoch last_split_epoch) {
  KeyTable* const keys = contents.storage == nullptr ? nullptr : contents.storage->keys();
  if (keys == nullptr || keys->empty()) return;
  std::vector<PositionRange> ranges;
  append_live_positions(
      contents.storage->chunks(), [](Priority, Position) { return true; }, ranges);
  for (const QueuedMessage& queued : contents.messages) append_position(queued.position, ranges);
  const PositionSet messages = PositionSet::from_ranges(std::move(ranges));
  keys->keep_only_for(messages);
  // A replica with a later version has passed this point before, or has caught up with one that has.
  if (!last_split_epoch || contents.replica.version.epoch > last_split_epoch) return;
  const PositionSet doubtful = messages.below(first_position(Epoch(last_split_epoch.value + 1)))
                                   .without(messages.below(contents.replicated_end));
  for (const PositionRange& range : doubtful.ranges()) keys->forget(range);
}

std::size_t write_chunk(ChunkIndex& chunks, const ChunkKey& priority, std::vector<StoredMessage>& messages,
                        std::size_t at, std::size_t chunk_bytes, std::vector<ChunkWrite>& writes) {
  const Position first = messages[at].position;
  const Position border =
      std::min(chunks.next_first(priority.priority, first).value_or(kChunkSpanMax + first), kChunkSpanMax + first);
  ChunkWrite write{{priority.queue, priority.priority, first}, {}};
  std::size_t bytes = 0;
  for (std::size_t i = at; i < messages.size() && messages[i].position < border && bytes < chunk_bytes; ++i) {
    bytes += messages[i].message->footprint_bytes();
    write.messages.push_back(std::move(messages[i]));
  }
  chunks.put(write);
  writes.push_back(std::move(write));
  return writes.back().messages.size();
}

}  // namespace warren::broker
