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

// How much memory the messages of one queue use. Byte counts are sums of Message::footprint_bytes().
struct MemoryUse {
  std::size_t ready_bytes = 0;    // ready messages, which page_out() can free
  std::size_t unacked_bytes = 0;  // unacked messages, most of which page_out_unacked() can free
  // The part of ready_bytes that is in large bodies, which other queues may share. It may be an underestimate.
  std::size_t ready_large_body_bytes = 0;
  // The number of ready messages in memory if this is a mirror or a mirrored queue, and otherwise 0. These messages
  // must be handed over when the queue's owner changes.
  std::size_t replicated_messages = 0;
  std::size_t key_bytes = 0;  // memory used by deduplication keys
};

// The interface through which storage and replication access the messages of a queue or mirror. Every message has a
// position that is never reused within the queue, and can be paged out to a chunk. No function is called per message.
class QueueMessages {
 public:
  virtual ~QueueMessages() = default;

  QueueRef ref() const { return ref_; }
  // The number of message priorities that the queue supports. It never changes.
  virtual std::size_t levels() const = 0;
  // Takes over contents from recovery, a mirror or an earlier epoch. Requires: there are no messages yet.
  virtual void load(QueueContents contents) = 0;

  // Positions of all messages.
  virtual PositionSet positions() const = 0;
  // The callback of for_each_in_memory(), which visits each message in memory in no particular order. `unacked`: the
  // message was delivered to a client or to the dead-letter session.
  using Visit = std::function<void(const QueuedMessage& queued, bool unacked)>;
  virtual void for_each_in_memory(const Visit& visit) const = 0;
  // The index of the queue's chunks, or null if no message was ever stored.
  virtual const ChunkIndex* chunks() const = 0;
  virtual QueueMeta meta() const = 0;
  // The nodes whose consumers keep an auto-delete or x-expires queue alive. See QueueStorage::consumer_nodes().
  virtual std::span<const NodeId> consumer_nodes() const { return {}; }
  // The table that detects duplicate publishes after a failover, or null if there is none. See QueueStorage::senders().
  virtual const SenderTable* senders() const = 0;
  // The deduplication keys, or null if there have never been any. Changes to them are recorded in the queue's next
  // batch.
  virtual KeyTable* keys() const { return nullptr; }

  // The current time on the clock that this queue's deadlines use on disk. Pass it to to_wall() and to_instant().
  virtual Now stored_time(const Now& now) const { return now; }
  // Writes a reading of the queue's DelayClock to the WAL; the first call starts that clock. Only delayed queues and
  // their mirrors implement this.
  virtual void record_clock(const Now&, WalRecordWriter&) {}

  // ---- paging ----

  virtual MemoryUse memory() const = 0;
  // Pages out about bytes_max of the ready messages that will be delivered last, in chunks of about chunk_bytes. The
  // messages leave memory once the store has written them. Returns the bytes paged out.
  virtual std::size_t page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                               std::vector<ChunkWrite>& writes) = 0;
  // Like page_out(), but pages out the first ready messages, which page_out() keeps so that they can be delivered
  // without a disk read. Only messages that the queue needs right now stay. Used when all queues together still use too
  // much memory.
  virtual std::size_t evict(std::size_t /*bytes_max*/, std::size_t /*chunk_bytes*/, const Now&,
                            std::vector<ChunkWrite>&) {
    return 0;
  }
  // Like page_out(), but for unacked messages. They are read back if they are requeued or dead-lettered.
  virtual std::size_t page_out_unacked(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                       std::vector<ChunkWrite>& writes) = 0;
  // Writes the messages at first..last that are not in a chunk yet to new chunks, until about bytes_max are written.
  // Returns false if unwritten messages remain.
  virtual bool flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes,
                               const Now& now, std::vector<ChunkWrite>& writes) = 0;
  // Called when the store has written a chunk, so that the chunk's messages can be dropped from memory.
  virtual void on_chunk_written(Priority priority, Position chunk) = 0;
  // Appends to `changed` the metadata of each chunk whose message removals are not in the store yet, and to `erased`
  // the keys of the chunks that the store must erase.
  virtual void take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) = 0;

 protected:
  explicit QueueMessages(QueueRef ref) : ref_(ref) {}

  QueueRef ref_;
};

}  // namespace warren::broker
