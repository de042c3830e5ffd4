// Deduplicates numbered publishes, so that a queue accepts each one once, however often it is resent
// (docs/internals/failover.md; compare the idempotent producers of Kafka, KIP-98).
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// Detects publishes that are resent after a failover, which the new owner may already hold. Each shard acts as a
// *producer*: it numbers its publishes to one queue consecutively under a *producer id*, and this table remembers each
// shard's last number. If that is 43, then 43 is a repeat, 44 is new, and 45 has overtaken a lost publish.
//
// The table is replicated in the same batches as the messages, so it matches the messages of a promoted mirror. It is
// never persisted, so it is lost in a restart. When the table cannot tell whether a publish was accepted, the queue
// accepts it again and flags it as redelivered. A nack would lose the message of a client without confirms, so a queue
// nacks such a publish only if a duplicate would do harm (Enqueue::may_be_duplicate).
class SenderTable {
 public:
  enum class Verdict : std::uint8_t {
    is_new,       // a new publish: enqueue it; it counts as accepted unless on_rejected() follows
    is_accepted,  // a duplicate of an accepted publish: confirm it, but do not enqueue it
    may_be_new,   // enqueue the publish as for is_new, although the queue may already hold the message
    is_doubtful,  // the publish was or may have been rejected before: nack it
    is_early,     // out of sequence: drop the publish to preserve the order; its shard will resend it
  };

  // Creates a table that covers every publish from epoch `since` on. A publish that is resent from an earlier epoch may
  // already be in the queue although the table does not contain its number.
  explicit SenderTable(Epoch since) : since_(since) {}

  // Classifies a publish by its sequence number, and records that number. `epoch`: the queue's current epoch. Requires:
  // the publish is numbered.
  Verdict admit(const Enqueue& publish, Epoch epoch);
  // Records that the queue rejected a publish, for example because it is full. If the nack is lost, the resent publish
  // must not be confirmed. Requires: admit() has just returned is_new or may_be_new for this publish.
  void on_rejected(const Enqueue& publish);
  // Stops confirming the publishes that were accepted in the epochs up to `last_split_epoch`: if they are resent, the
  // queue must take them again. After a forced recovery, the other side of the netsplit may win, and may lack those
  // messages. Has no effect once a publish was accepted in a later epoch.
  void doubt_through(Epoch last_split_epoch);
  // Returns whether the table must be replicated to the mirrors again, and resets that flag.
  bool take_changed() { return std::exchange(has_changed_, false); }

  void encode(ByteBuffer& out) const;
  // Replaces the table with the encoded one. Returns false if the bytes are invalid; the table must then not be used.
  bool decode(std::string_view bytes);

 private:
  struct Numbers {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  // The deduplication state for the latest producer ID of one publishing shard. A shard starts a new ID only when all
  // its publishes to the queue are answered, so earlier IDs need not be remembered.
  struct Sender {
    NodeId node;
    ShardIndex shard = 0;
    ProducerId producer = 0;
    std::uint64_t last = 0;  // the highest sequence number that admit() has recorded
    // Publishes up to this number may have been rejected (Verdict::is_doubtful). Later publishes up to `last` were
    // accepted, except those in `rejected`.
    std::uint64_t last_doubtful = 0;
    std::vector<Numbers> rejected = {};  // the most recent ranges of rejected publishes, ascending
    // The value of `last` when doubt_through() was called. Mirrors receive the numbers up to it as doubtful.
    std::uint64_t last_before_split = 0;
  };

  Sender* find(const SessionRef& resender);
  Sender& add(const SessionRef& resender, Epoch epoch);
  Verdict admit_again(const Enqueue& publish, Epoch epoch);
  void reject_last(Sender& sender);

  Epoch since_;       // the table covers every publish from this epoch on
  Epoch last_epoch_;  // the last epoch in which a publish was accepted
  std::vector<Sender> senders_;
  bool has_changed_ = false;
};

}  // namespace warren::broker
