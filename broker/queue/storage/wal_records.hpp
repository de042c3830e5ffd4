// The records in a shard's WAL: changes of queues and of the catalog, in order.
//
// A WAL batch is a sequence of records. Numbers are varints (varint.hpp). Records about a queue refer to the queue in
// the last `queue` record of the same batch.
//
//   1 queue          queue id, position of the next enqueue
//   2 enqueue        deadline (milliseconds since 1970, plus one; 0: none), the message (message_codec.hpp)
//   3 enqueue_same   deadline as above, distance in bytes from this record's tag back to an earlier enqueue's message
//   4 removed        first position, number of further positions
//   5 delivered      priority (1 octet), position: its messages up to this position were delivered
//   6 definition     erased (1 octet: 1 or 0), key and value (each: size, bytes)
//   7 chunk_dropped  priority (1 octet), first position, distance to the last; its remaining messages follow as enqueue
//   8 senders        size (2 octets), a SenderTable (only for other nodes)
//   9 enqueue_direct nothing: the message goes to a chunk at once, and is lost if the store does not have it
//  10 delivery_count count, first position, number of further positions
//  12 offsets        size, the OffsetMap of a stream or its last run
//  14 clock          a ClockReading: the time of the queue's deadlines, and that of the wall clock (only on disk)
//  15 consumer_nodes their number, and the id of each (only for other nodes)
//  16 version        a ReplicaState, which covers the queue's records before it (only on disk)
//  17 enqueue_same_body  as enqueue_same, and then the head of a message that has only its body in common with the
//                    earlier one (only on disk)
//  18 enqueue_earlier  deadline as above, distance in log offsets from this record's tag back to an enqueue's message
//                    in an earlier batch (earlier_messages.hpp; only on disk)
//  19 arrivals       size, marks of ArrivalTimes
//  20 keys           size, deduplication keys (deduplication_key.hpp)
//  21 keys_forgotten first position, number of further positions: the keys of these messages must not be used
//  22 keys_expired   position: the keys up to this one have expired
//
// Replication records for other nodes use the same format, but a deadline is the remaining time (time_left_at), because
// clocks differ between nodes. In memory, these records reference large messages instead of copying them (PeerRecords).
//
// Each enqueue takes the next position. A reader stops at an unknown tag; data of a newer schema is rejected earlier.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/spliced_bytes.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/storage/deduplication_key.hpp"
#include "broker/queue/storage/earlier_messages.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/sender_table.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

enum class RecordTag : std::uint8_t {
  queue = 1,
  enqueue = 2,
  enqueue_same = 3,
  removed = 4,
  delivered = 5,
  definition = 6,
  chunk_dropped = 7,
  senders = 8,
  enqueue_direct = 9,
  delivery_count = 10,
  offsets = 12,
  clock = 14,
  consumer_nodes = 15,
  version = 16,
  enqueue_same_body = 17,
  enqueue_earlier = 18,
  arrivals = 19,
  keys = 20,
  keys_forgotten = 21,
  keys_expired = 22,
};

// The clock to pass to to_wall() and to_instant() for records sent between nodes, in which a deadline is the remaining
// time in milliseconds.
constexpr Now time_left_at(const Now& now) { return {now.instant_ms}; }

// A large message that an enqueue record references, instead of containing a copy of its bytes.
struct ReferredMessage {
  std::size_t offset = 0;  // where the encoded message belongs in the record bytes
  MessageRef message;
};

// Replication records for other nodes. They reference large messages, so a fanout to many replicated queues copies no
// large message.
struct PeerRecords {
  ByteBuffer bytes;
  // The referenced messages, strictly ascending by offset. No offset exceeds the size of `bytes`.
  std::vector<ReferredMessage> messages;

  // The size of the records once all referenced messages are inserted.
  std::size_t whole_bytes() const;
};
using PeerRecordsRef = std::shared_ptr<const PeerRecords>;

// The condition under which a new message may bypass the WAL and be written only to the store (decision 59).
// `in_backlog`: its queue has a paged-out backlog. `in_backlog_or_if_long`: the same, or its body is long.
enum class WalBypass : std::uint8_t { never, in_backlog, in_backlog_or_if_long };

// Encodes one batch of WAL or replication records: those that one step of a shard produces.
class WalRecordWriter {
 public:
  enum class LargeMessages : std::uint8_t {
    copied,    // a large message is copied into the batch once, for all its queues
    shared,    // like `copied`, but a record may also refer to an earlier batch, or to another message's body
    referred,  // large messages are referenced and not copied; for take_for_peers()
  };
  // A queue that has records in this batch, and the range of positions that they enqueue (first is 0 if there are
  // none).
  struct TouchedQueue {
    QueueId queue;
    Position first = 0;
    Position last = 0;
    // Covers the positions of the deduplication keys that the records add or forget. `first` is 0 if there are none.
    PositionRange keys = {};
  };

  // A run of messages of one queue that bypass the WAL and are written directly to the store.
  struct DirectRun {
    QueueId queue;
    Position first = 0;
    Position last = 0;
    std::size_t bytes = 0;  // memory footprint, excluding large bodies that occur earlier in the batch

    // Merges a later run of the same queue into this one, unless the gap is too large. Returns whether it was merged.
    bool extend(const DirectRun& later);
  };
  static constexpr std::size_t kNeverDirect = std::numeric_limits<std::size_t>::max();

  explicit WalRecordWriter(LargeMessages large_messages = LargeMessages::copied) : large_messages_(large_messages) {}
  // From now on, the records reference (splice) large bodies of at least this size instead of copying them.
  void splice_bodies_from(std::size_t bytes) { spliced_bytes_min_ = bytes; }

  // Forgets the large messages written so far, so that later records do not refer back to earlier batches.
  void forget_written() { written_.clear(); }

  // Starts a batch, whose records are appended to the contents of `buffer`. `lsn`: the batch's LSN, which only
  // LargeMessages::shared needs.
  void begin(ByteBuffer buffer, std::uint64_t lsn = 0) {
    out_ = std::move(buffer);
    lsn_ = lsn;
    begin_ = out_.size();
    touched_.clear();
    direct_runs_.clear();
    versions_.clear();
    enqueue_count_ = 0;
    must_precede_store_ = false;
  }
  bool begun() const { return out_.buffer().capacity() != 0; }
  bool empty() const { return out_.buffer().size() == begin_; }
  std::size_t bytes() const { return out_.size() - begin_; }
  // Returns the records since the last begin(). Requires: no body is spliced.
  std::string_view view() const { return out_.buffer().view().substr(begin_); }
  // The large messages that the records reference, whose bytes are therefore missing from view().
  std::span<const ReferredMessage> referred() const { return referred_; }
  // Ends the batch and returns its buffer, including spliced bodies. Requires: referred() is empty, and begin() is
  // called before the next record.
  SplicedBytes take_spliced();
  // Like take_spliced(), but returns a contiguous buffer. Additionally requires: no body is spliced.
  ByteBuffer take();
  // Ends the batch and returns its records with the large messages that they reference. Requires: the buffer was empty
  // at begin(), and begin() is called again before the next record.
  PeerRecordsRef take_for_peers();
  // Returns the queues of the records since the last begin(). A queue may occur more than once.
  const std::vector<TouchedQueue>& touched() const { return touched_; }
  // The runs of messages that have bypassed the WAL since the last begin(). The batch is durable only once the store
  // has written those of these messages that are still in their queues.
  const std::vector<DirectRun>& direct_runs() const { return direct_runs_; }
  // The number of messages that were enqueued since the last begin(), including those that bypassed the WAL.
  std::uint64_t enqueue_count() const { return enqueue_count_; }
  // The `version` records since the last begin(), in order.
  const std::vector<std::pair<QueueId, ReplicaState>>& versions() const { return versions_; }
  // Whether the current batch must be fsynced before the store erases more messages. This is the case if the batch
  // replaces a chunk, or forgets deduplication keys.
  bool must_precede_store() const { return must_precede_store_; }
  // Makes enqueue_backlog() bypass the WAL once it has been given this many consecutive bytes for the same queue.
  void set_direct_after(std::size_t bytes) { direct_after_bytes_ = bytes; }
  // Lets enqueue_new() and enqueue_backlog() bypass the WAL for messages with a large body of at least this size.
  void set_direct_body_bytes(std::size_t bytes) { direct_body_bytes_ = bytes; }

  void enqueue(QueueId queue, Position position, const MessageRef& message, WallMs deadline);
  // Like enqueue(), but a message with a long body may bypass the WAL and go only to the store (decision 59), or be
  // written as a reference to an earlier batch. Recovery may then need the store for that message. Requires: no record
  // on this disk removes the position, because recovery would apply that record to the store's copy.
  void enqueue_new(QueueId queue, Position position, const MessageRef& message, WallMs deadline, WalBypass bypass) {
    if (message->has_large_body()) [[unlikely]]
      return enqueue_new_large(queue, position, message, deadline, bypass);
    enqueue(queue, position, message, deadline);
  }
  // Like enqueue_new(), for a message that will be paged out anyway. It may bypass the WAL regardless of its size.
  void enqueue_backlog(QueueId queue, Position position, const MessageRef& message, WallMs deadline, WalBypass bypass);
  void removed(QueueId queue, Position first, Position last);
  // Writes `removed` records for all positions below `end` that are not in `kept`.
  void removed_below(QueueId queue, Position end, const PositionSet& kept);
  void delivered(QueueId queue, Priority priority, Position up_to);
  void delivery_count(QueueId queue, const CountRun& run);
  // Writes a record that invalidates the chunk with these bounds. Requires: the same batch enqueues again each message
  // of this priority at first..last that stays in the queue.
  void chunk_dropped(QueueId queue, Priority priority, Position first, Position last);
  void clock(QueueId queue, ClockReading reading);
  void version(QueueId queue, const ReplicaState& state);
  void definition(std::string_view key, std::string_view value, bool erased);
  void senders(QueueId queue, const SenderTable& table);
  void consumer_nodes(QueueId queue, std::span<const NodeId> nodes);
  // Writes the offset map of a stream. `encoded` is the output of OffsetMap::encode().
  void offsets(QueueId queue, std::string_view encoded);
  // Writes all arrival time marks of a queue, relative to `origin_s` (see ArrivalTimes::encode()).
  void arrivals(QueueId queue, const ArrivalTimes& times, WallSeconds origin_s = 0);
  void arrival(QueueId queue, ArrivalTimes::Mark mark);
  // Writes deduplication keys; see encode_keys(). Requires: `keys` is not empty, and this batch or an earlier batch
  // contains the records of their messages.
  void keys(QueueId queue, std::span<const DeduplicationKey> keys, const Now& clock);
  void keys_forgotten(QueueId queue, PositionRange range);
  void keys_expired(QueueId queue, Position last);
  // Ensures that the batch contains a record for this queue, so that a publisher confirm has a write to wait for.
  void touch(QueueId queue) { select_queue(queue, 0); }

 private:
  // The last message in this batch that uses a given large body. Later records can refer to it instead of copying the
  // body.
  struct LargeMessage {
    MessageRef message;      // the message; this reference prevents its body's address from being reused
    std::size_t offset = 0;  // offset of the encoded message in out_; 0: the message bypassed the WAL
  };

  void enqueue_new_large(QueueId queue, Position position, const MessageRef& message, WallMs deadline,
                         WalBypass bypass);
  void enqueue_direct(QueueId queue, Position position, const MessageRef& message);
  void write_large(const MessageRef& message, WallMs deadline);
  void begin_enqueue(QueueId queue, Position position);
  std::uint64_t log_offset() const { return lsn_ + bytes(); }
  void select_queue(QueueId queue, Position next_position);
  void tag(RecordTag tag) { *out().extend(1) = static_cast<char>(tag); }
  ByteBuffer& out() { return out_.buffer(); }

  LargeMessages large_messages_;
  SplicedBytes out_;
  std::size_t spliced_bytes_min_ = std::numeric_limits<std::size_t>::max();
  std::size_t begin_ = 0;
  std::uint64_t lsn_ = 0;
  WrittenMessages written_;  // large messages that later batches may refer to; only for LargeMessages::shared
  QueueId queue_;
  Position next_position_ = 0;
  std::vector<TouchedQueue> touched_;
  MessageRef last_message_;  // the last message written, if it is small and other queues may need it too
  std::size_t last_message_offset_ = 0;
  // Large bodies in this batch that other queues may enqueue too, keyed by Message::body_address().
  FlatMap<std::uintptr_t, LargeMessage> shared_large_;
  std::vector<ReferredMessage> referred_;
  ByteBuffer encoded_keys_;  // scratch buffer for keys()
  std::vector<DirectRun> direct_runs_;
  std::vector<std::pair<QueueId, ReplicaState>> versions_;
  std::uint64_t enqueue_count_ = 0;
  bool must_precede_store_ = false;
  std::size_t direct_after_bytes_ = kNeverDirect;
  std::size_t direct_body_bytes_ = kNeverDirect;
  QueueId backlog_queue_;          // the queue of the last enqueue_backlog() call
  std::size_t backlog_bytes_ = 0;  // bytes of the consecutive enqueue_backlog() calls for backlog_queue_
};

// The message of an enqueue record. Views point into the batch.
class RecordedMessage {
 public:
  const MessageParts& parts() const { return parts_; }
  // Builds the message. Consecutive records of a batch that repeat a message return the same object, and those that
  // repeat only a large body share that body.
  MessageRef build() const;

 private:
  friend class WalRecordReader;

  void set(MessageRef message);

  MessageParts parts_;
  // The last message that build() returned, and the addresses of its properties and body, which identify a repetition.
  mutable MessageRef built_;
  mutable const char* built_properties_ = nullptr;
  mutable const char* built_body_ = nullptr;
};

// A decoded record. Views point into the batch.
struct WalRecord {
  RecordTag tag = RecordTag::queue;
  QueueId queue;
  // The position that the record concerns: the message's position for an enqueue; the start of the range for removed,
  // chunk_dropped and keys_forgotten; and the last affected position for delivered and keys_expired.
  Position first = 0;
  Position last = 0;
  std::uint32_t count = 0;  // the delivery count, in a delivery_count record
  Priority priority = 0;
  WallMs deadline = kNever;
  ClockReading clock;
  ReplicaState replica;           // the replica's state, in a version record
  RecordedMessage message;        // the enqueued message; valid if has_message()
  bool is_earlier_found = false;  // for enqueue_earlier: whether EarlierMessages::find() found the message
  bool erased = false;
  std::string_view key;
  std::string_view value;  // the payload of definition, senders, offsets, arrivals and keys records
  std::vector<NodeId> consumer_nodes;

  bool has_message() const {
    if (tag == RecordTag::enqueue_earlier) return is_earlier_found;
    return tag == RecordTag::enqueue || tag == RecordTag::enqueue_same || tag == RecordTag::enqueue_same_body;
  }
};

// Reads the records of one batch.
class WalRecordReader {
 public:
  // Reads a self-contained batch. Requires: the arguments outlive this object.
  explicit WalRecordReader(std::string_view batch, std::span<const ReferredMessage> referred = {})
      : batch_(batch), reader_(batch), referred_(referred) {}
  // Reads a batch that may refer to messages in earlier batches. The batches of one WAL must be read in order and with
  // the same `earlier`. `lsn`: the LSN of this batch.
  WalRecordReader(std::string_view batch, std::uint64_t lsn, EarlierMessages& earlier)
      : batch_(batch), reader_(batch), lsn_(lsn), earlier_(&earlier) {}
  explicit WalRecordReader(const PeerRecords& records) : WalRecordReader(records.bytes.view(), records.messages) {}

  // Returns the next record, skipping `queue` records. Returns null at the end of the batch, or if the bytes are
  // invalid, in which case ok() is false.
  const WalRecord* next();
  bool ok() const { return ok_; }

 private:
  bool read_one(RecordTag tag, std::size_t at);
  bool read_range();
  bool read_enqueue();
  bool read_enqueue_same(std::size_t at);
  bool read_enqueue_same_body(std::size_t at);
  bool read_enqueue_earlier(std::size_t at);
  bool take_position();

  std::string_view batch_;
  VarintReader reader_;
  std::span<const ReferredMessage> referred_;  // the messages referenced by records that are not read yet
  std::uint64_t lsn_ = 0;
  EarlierMessages* earlier_ = nullptr;  // resolves references to earlier batches; if null, they stay unresolved
  WalRecord record_;
  Position next_position_ = 0;
  bool ok_ = true;
};

}  // namespace warren::broker
