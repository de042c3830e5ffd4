// The contents of a queue, as they move from recovery or a mirror to the queue and back.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/fifo/priority_level.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/queue_storage.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// The number of low bits of a position that count the messages within one epoch. Each epoch has its own range, so a
// position identifies one message regardless of which owner assigned it. The first epoch begins at position 1.
inline constexpr int kEpochBits = 42;
// The last epoch whose positions fit into the 63 bits of QueuedMessage::position. In later epochs, a queue accepts no
// messages.
inline constexpr Epoch kLastEpochWithPositions{(std::uint64_t{1} << (63 - kEpochBits)) - 1};
// Whether a queue has used more than 90% of the epochs in which it can accept messages (kLastEpochWithPositions).
constexpr bool has_few_epochs_left(Epoch epoch) {
  return epoch.value > kLastEpochWithPositions.value - kLastEpochWithPositions.value / 10;
}
// Returns the position of the first message that is published in an epoch. All epochs after kLastEpochWithPositions
// share one first position, which is never assigned to a message.
constexpr Position first_position(Epoch epoch) {
  return (std::min(epoch.value == 0 ? 0 : epoch.value - 1, kLastEpochWithPositions.value) << kEpochBits) + 1;
}
// Returns the epoch that assigned a position.
constexpr Epoch epoch_of(Position position) { return Epoch(position == 0 ? 0 : ((position - 1) >> kEpochBits) + 1); }

// The maximum number of positions that one chunk may span. The chunk's metadata contains one bit per position.
inline constexpr Position kChunkSpanMax = 1 << 16;

// Returns the priority of a message in a queue that supports `levels` priorities.
inline Priority priority_of(const Message& message, std::size_t levels) {
  return static_cast<Priority>(std::min<std::size_t>(message.traits().priority, levels - 1));
}

// Converts a queued message to the form in which chunks store it, with a wall-clock deadline.
StoredMessage to_stored_message(const QueuedMessage& queued, const Now& now);

struct QueueContents {
  std::unique_ptr<QueueStorage> storage;     // the chunks and other stored state; null if nothing was ever stored
  Position next_position = 1;                // the position for the next new message; all positions in use are lower
  std::vector<QueuedMessage> messages = {};  // all messages that are not in a stored chunk, sorted by position
  // How recent this replica is; only mirrors and the queue's host maintain it.
  ReplicaState replica = {};
  ArrivalTimes arrivals = {};  // the messages' arrival times; maintained only by FIFO queues and mirrors
  // Every message below this position is known to be on enough replicas to be confirmed.
  Position replicated_end = 0;
};

// Converts a queue that was recovered from disk into QueueContents. `levels`: its number of priorities.
QueueContents load_contents(RecoveredQueue recovered, std::size_t levels, const Now& now);

// Flags all messages that were published in the epochs up to and including `last` as redelivered.
void mark_redelivered(QueueContents& contents, std::size_t levels, Epoch last);

// Removes the deduplication keys that a new owner must not use: keys without a window whose messages are gone, and keys
// whose messages could be discarded when a split brain ends. For `last_split_epoch`, see EpochHistory.
void check_keys(QueueContents& contents, Epoch last_split_epoch);

// Appends the positions of the messages left in all chunks for which wanted(priority, first position) is true.
template <class Wanted>
void append_live_positions(const ChunkIndex& chunks, const Wanted& wanted, std::vector<PositionRange>& ranges);

// Creates one chunk that starts at messages[at], holds about chunk_bytes and spans at most kChunkSpanMax positions.
// Returns the number of messages taken. Requires: no existing chunk of this priority spans the position of
// messages[at].
std::size_t write_chunk(ChunkIndex& chunks, const ChunkKey& priority, std::vector<StoredMessage>& messages,
                        std::size_t at, std::size_t chunk_bytes, std::vector<ChunkWrite>& writes);

template <class Wanted>
void append_live_positions(const ChunkIndex& chunks, const Wanted& wanted, std::vector<PositionRange>& ranges) {
  chunks.for_each([&](Priority priority, Position first, const ChunkIndex::Chunk& chunk) {
    if (!wanted(priority, first)) return;
    const Position step = chunk.live == chunk.last - first + 1 ? chunk.live : 1;
    for (Position position = first; position <= chunk.last; position += step) {
      if (chunk.removed.test(position - first)) continue;
      if (!ranges.empty() && ranges.back().last + 1 == position)
        ranges.back().last += step;
      else
        ranges.push_back({position, position + step - 1});
    }
  });
}

}  // namespace warren::broker
