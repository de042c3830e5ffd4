// The messages of a queue, or of its mirror on another node, as replication and storage see them.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/storage/chunk_index.hpp"
#include "broker/queue/storage/contents.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/queued_message.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// The messages in memory. Bytes are their footprints.
struct MemoryUse {
  std::size_t ready_bytes = 0;    // page_out() can take them
  std::size_t unacked_bytes = 0;  // page_out_unacked() can take most of them
  // The part of ready_bytes that is in large bodies, which other queues may share. A queue may report less.
  std::size_t ready_large_body_bytes = 0;
  // The number of ready messages if this is a mirror or has one, else 0. A change of the owner hands them over.
  std::size_t replicated_messages = 0;
};

// Every message has a position, which no other message of the queue ever gets. Any message can be paged out to a chunk.
// No function is called once per message.
class QueueMessages {
 public:
  virtual ~QueueMessages() = default;

  QueueRef ref() const { return ref_; }
  // Priority levels. Their number never changes.
  virtual std::size_t levels() const = 0;
  // Takes over contents from recovery, a mirror or an earlier epoch. Requires: there are no messages yet.
  virtual void load(QueueContents contents) = 0;

  // Positions of all messages.
  virtual PositionSet positions() const = 0;
  // Visits each message in memory, in no particular order. `unacked`: a client or the dead-letter session has it.
  using Visit = std::function<void(const QueuedMessage& queued, bool unacked)>;
  virtual void for_each_in_memory(const Visit& visit) const = 0;
  // Null: no message was ever stored.
  virtual const ChunkIndex* chunks() const = 0;
  virtual QueueMeta meta() const = 0;
  // See QueueStorage::consumer_nodes().
  virtual std::span<const NodeId> consumer_nodes() const { return {}; }
  // Null: see QueueStorage::senders().
  virtual const SenderTable* senders() const = 0;

  // The clock of the deadlines on this node's disk, for to_wall() and to_instant().
  virtual Now stored_time(const Now& now) const { return now; }
  // Only for a delayed queue and its mirrors: writes a reading of their DelayClock. The first call starts that clock.
  virtual void record_clock(const Now&, WalRecordWriter&) {}

  // ---- paging ----

  virtual MemoryUse memory() const = 0;
  // Writes about bytes_max of the ready messages that are delivered last to chunks of about chunk_bytes. They leave
  // memory when the store has them. Returns the bytes taken.
  virtual std::size_t page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                               std::vector<ChunkWrite>& writes) = 0;
  // Does the same with the first ready messages, which page_out() leaves so that they can be delivered without a read.
  // Only those stay that the queue needs at this moment. For the case that all queues together keep too many.
  virtual std::size_t evict(std::size_t /*bytes_max*/, std::size_t /*chunk_bytes*/, const Now&,
                            std::vector<ChunkWrite>&) {
    return 0;
  }
  // Does the same with unacked messages. They are read again if they are requeued or dead-lettered.
  virtual std::size_t page_out_unacked(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                       std::vector<ChunkWrite>& writes) = 0;
  // Writes messages at first..last that are in no chunk to chunks, until about bytes_max are written. Returns false if
  // more messages are left.
  virtual bool flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes,
                               const Now& now, std::vector<ChunkWrite>& writes) = 0;
  // The store has written a chunk.
  virtual void on_chunk_written(Level level, Position chunk) = 0;
  // Appends the metadata of all chunks with removed messages that the store does not know of, and the keys of erased
  // chunks.
  virtual void take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) = 0;

 protected:
  explicit QueueMessages(QueueRef ref) : ref_(ref) {}

  QueueRef ref_;
};

}  // namespace warren::broker
