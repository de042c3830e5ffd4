// Plain values that queues and storage exchange.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/storage/arrival_times.hpp"
#include "broker/queue/storage/deduplication_key.hpp"
#include "broker/queue/storage/delay_clock.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/replica_version.hpp"
#include "broker/queue/stream/offset_map.hpp"

namespace warren::broker {

// The priority of a message in its queue. Messages are ordered separately within each priority.
using Priority = std::uint8_t;

// A message as the store and the WAL keep it.
struct StoredMessage {
  MessageRef message;
  Position position = 0;
  WallMs deadline = kNever;
  bool redelivered = false;
  bool shared = false;      // whether the body had other references when the queue wrote the message
  BodyId shared_body = {};  // id of the separately stored body; empty if the body is in this message's record
};

// Identifies a chunk: paged-out messages of one priority of one queue, sorted by position and stored as one record.
// Chunks of the same priority never overlap.
struct ChunkKey {
  QueueId queue;
  Priority priority = 0;
  Position first = 0;
  friend constexpr auto operator<=>(const ChunkKey&, const ChunkKey&) = default;
};

// A request to write a chunk. The queue's on_chunk_written() is called once the store has written it.
struct ChunkWrite {
  ChunkKey key;
  std::vector<StoredMessage> messages;  // the chunk's messages, sorted by position; never empty
};
inline std::size_t footprint_bytes(const ChunkWrite& write) {
  std::size_t bytes = 0;
  for (const StoredMessage& one : write.messages) bytes += one.message->footprint_bytes();
  return bytes;
}

// The store's metadata for a chunk. `removed` contains one bit for each position from `key.first` on, which is set if
// the message was removed or must not survive a restart.
struct ChunkMeta {
  ChunkKey key;
  Position last = 0;
  std::uint32_t messages = 0;         // number of messages when the chunk was written
  std::uint64_t body_bytes = 0;       // total body size when the chunk was written
  WallMs earliest_deadline = kNever;  // lower bound of the deadlines of the remaining messages
  std::vector<std::uint64_t> removed = {};
  std::vector<BodyId> bodies = {};  // ids of the separately stored bodies that the chunk uses; sorted and unique
  bool changed = false;             // whether `removed` differs from the store; used only in recovery, not persisted
  bool gone = false;  // whether the chunk is invalid and must be erased; used only in recovery, not persisted
  // The version of `removed` that the store contains, if `changed`. Used only in recovery, and not persisted.
  std::vector<std::uint64_t> removed_in_store = {};
};

struct MessageFilter;

// The purposes for which a chunk is read. The purpose decides which component receives the result.
struct ForQueue {};  // a read for delivery, expiry or dead-lettering; see Queue::on_chunk_loaded()
struct ForCatchUp {
  NodeId mirror;  // the node whose replica lacks the messages
};
struct ForDigest {};  // a chunk read to compare the queue with its mirrors
struct ForReplay {};  // a chunk read to republish divergent messages
struct ForScan {
  std::uint64_t id = 0;  // id of the MessageScan
};
struct ForScrub {};  // a chunk read by the scrub, only to detect corruption
// A second read of a corrupt chunk that no other replica could repair.
struct ForReread {
  std::uint64_t repair = 0;
};
// A chunk read that supplies messages to a repair or a merge.
struct ForSupply {
  NodeId requester;          // the node that asked for the messages, which may be this node
  std::uint64_t repair = 0;  // the id that the requester has chosen for the repair
};
using ChunkPurpose = std::variant<ForQueue, ForCatchUp, ForDigest, ForReplay, ForScan, ForScrub, ForReread, ForSupply>;

// A request to read a chunk from the store.
struct ChunkRequest {
  QueueRef queue;
  Priority priority = 0;
  Position first = 0;
  ChunkPurpose purpose = ForQueue{};
  std::shared_ptr<const MessageFilter> filter = {};  // if set, only the messages that match are returned
  // Messages whose deadline is later than this time are returned without their content.
  WallMs due_until = kNever;

  template <class Purpose>
  bool is() const {
    return std::holds_alternative<Purpose>(purpose);
  }
};

// The delivery count of the messages at first..last.
struct CountRun {
  Position first = 0;
  Position last = 0;
  std::uint32_t count = 0;

  // Merges `next` into this run if it follows directly and has the same count. Returns whether it was merged.
  bool extend(const CountRun& next) {
    if (next.first != last + 1 || next.count != count) return false;
    last = next.last;
    return true;
  }
  friend constexpr bool operator==(const CountRun&, const CountRun&) = default;
};

// The store's metadata for a queue.
struct QueueMeta {
  QueueId queue;
  Position next_position = 1;
  std::vector<Position> delivered = {};        // the highest delivered position of each priority
  std::optional<OffsetMap> offsets = {};       // a stream's offset map; unset for other queues
  std::vector<CountRun> delivery_counts = {};  // the requeue counts, from DeliveryCounts::snapshot()
  std::optional<ClockReading> clock = {};      // the last DelayClock reading; unset if deadlines use the wall clock
  ArrivalTimes arrivals = {};
};

// The deduplication keys of a queue, as recovery found them.
struct RecoveredKeys {
  std::vector<DeduplicationKey> keys = {};  // the keys, strictly ascending by position; their `time` is a WallMs
  std::vector<Position> blocks = {};        // the first position of each block of keys in the store
  // The range of positions whose keys the WAL adds or forgets. `first` is 0 if there are none.
  PositionRange in_wal = {};
};

// A queue as recovery found it in the store and the WAL.
struct RecoveredQueue {
  QueueMeta meta;
  std::vector<ChunkMeta> chunks = {};        // ascending by priority and first position
  std::vector<StoredMessage> messages = {};  // the messages that are in no chunk, sorted by position
  ReplicaState replica = {};                 // how recent this replica is; never Trust::verified
  RecoveredKeys keys = {};
};

}  // namespace warren::broker
