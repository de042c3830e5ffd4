// The numbers of the publishes that a queue has received, so that it accepts each one once, however often it is sent.
//
// The table is replicated in the same batches as the messages, and is never stored: a process that starts has none.
// See decision 58, and the idempotent producers of Kafka (KIP-98).
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

class SenderTable {
 public:
  enum class Verdict : std::uint8_t {
    is_new,       // counts as accepted from now on, unless on_rejected() follows
    is_accepted,  // the queue has accepted it before
    is_doubtful,  // the queue has rejected it, or does not know: it must be rejected
    is_early,     // an earlier publish is missing
  };

  // The table knows every publish from the epoch `since` on.
  explicit SenderTable(Epoch since) : since_(since) {}

  // Requires: the publish is numbered. `epoch`: the queue's.
  Verdict admit(const Enqueue& publish, Epoch epoch);
  // Requires: admit() has just found it new.
  void on_rejected(const Enqueue& publish);
  // Another side of a partition may win, and lack the messages of the epochs up to this one.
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
  // The latest stream of one shard.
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

  Epoch since_;
  Epoch last_epoch_;  // in which a publish was last accepted
  std::vector<Sender> senders_;
  bool has_changed_ = false;
};

}  // namespace warren::broker
