// Lets a queue accept each numbered publish once, however often it is sent (docs/internals/failover.md; compare the
// idempotent producers of Kafka, KIP-98).
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// After a failover, a shard sends all its unanswered publishes again, and the new owner may already have some of them.
// So the shard acts as a *producer*: it gives its publishes to one queue consecutive numbers under a *producer id*, and
// the queue remembers the last number of each shard. If that is 43, then 43 is a repeat, 44 is new, and 45 has
// overtaken a publish that was lost.
//
// The table is replicated in the same batches as the messages, so a promoted mirror has a table that matches its
// messages. It is never stored: a process that starts has none. Where the table cannot be sure, it has the publish
// rejected, because a nack is always allowed and a wrong confirm is not.
class SenderTable {
 public:
  enum class Verdict : std::uint8_t {
    is_new,       // enqueue it; it counts as accepted from now on, unless on_rejected() follows
    is_accepted,  // a repeat of one that the queue has accepted: confirm it, but do not enqueue it
    is_doubtful,  // the queue has rejected it, or does not know whether it has it: reject it
    is_early,     // it is not the next one of its shard: drop it, so that the order holds; it is sent again
  };

  // `since`: the first epoch of which the table knows every publish. A repeat from an earlier epoch may be in the queue
  // although the table does not have its number.
  explicit SenderTable(Epoch since) : since_(since) {}

  // Requires: the publish is numbered. `epoch`: the queue's.
  Verdict admit(const Enqueue& publish, Epoch epoch);
  // The queue has rejected the publish, for example because it is full. If that answer is lost, the repeat must not be
  // confirmed. Requires: admit() has just found the publish new.
  void on_rejected(const Enqueue& publish);
  // After a forced recovery, the other side of the netsplit may win, and lack what was accepted in the epochs up to
  // `contested`. So repeats of those publishes become doubtful. Has no effect once a publish was accepted in a later
  // epoch.
  void contest(Epoch contested);
  // Whether the mirrors need the table again.
  bool take_changed() { return std::exchange(has_changed_, false); }

  void encode(ByteBuffer& out) const;
  // Replaces the table. After false it must not be used.
  bool decode(std::string_view bytes);

 private:
  struct Numbers {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  // The latest producer id of one shard. A shard begins a new one only when all its publishes to the queue are
  // answered, so earlier ids need not be remembered.
  struct Sender {
    NodeId node;
    ShardIndex shard = 0;
    ProducerId producer = 0;
    std::uint64_t last = 0;              // all publishes up to it have been admitted
    std::uint64_t last_doubtful = 0;     // at most `last`; all later ones up to `last` were accepted, except `rejected`
    std::vector<Numbers> rejected = {};  // the latest ones, in ascending order
  };

  Sender* find(const SessionRef& resender);
  Sender& add(const SessionRef& resender, Epoch epoch);
  void reject_last(Sender& sender);

  Epoch since_;       // see the constructor
  Epoch last_epoch_;  // in which a publish was last accepted
  std::vector<Sender> senders_;
  bool has_changed_ = false;
};

}  // namespace warren::broker
