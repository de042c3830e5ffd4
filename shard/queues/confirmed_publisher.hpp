// Publishes messages of the broker itself to queues with confirms, and reports how each publish has ended.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/message.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::shard {

// Every publish is returned exactly once, by one of the functions that return EndedPublishes; a reply that comes later
// is ignored. The caller limits the number of publishes, and decides whether and when to repeat one.
class ConfirmedPublisher {
 public:
  struct Publish {
    broker::MessageRef message;
    bool redelivered = false;
    std::uint64_t tag = 0;  // means something only to the caller
  };
  enum class Outcome : std::uint8_t {
    confirmed,
    rejected,  // a queue with mirrors may have stored the message nevertheless
    unknown,   // the queue may have the message
  };
  struct EndedPublish {
    Publish publish;  // ready to be repeated: marked as redelivered if the outcome is unknown
    QueueId queue;
    Outcome outcome = Outcome::unknown;
  };
  using EndedPublishes = std::vector<EndedPublish>;  // in the order of publishing

  // Publishers that share a session need different channels. Sequence numbers start after `last_sequence`.
  explicit ConfirmedPublisher(broker::ChannelRef channel, std::uint64_t last_sequence = 0)
      : channel_(channel), last_sequence_(last_sequence) {}

  // Appends the publish to `commands`. The queue replies to `session`, whose events must be given to on_reply().
  void publish(SessionRef session, const broker::QueueDefinition& queue, Publish publish, Instant now,
               std::vector<broker::AddressedCommand>& commands);
  // Likewise, for a caller that will not repeat it: the EndedPublish has no message, so none is kept in memory.
  void publish_once(SessionRef session, const broker::QueueDefinition& queue, Publish publish, Instant now,
                    std::vector<broker::AddressedCommand>& commands);
  // Ignores all events but confirms and rejections on this channel.
  EndedPublishes on_reply(const broker::QueueEvent& event);

  // ---- publishes whose reply may be lost; their outcome is unknown ----

  // Takes the publishes that were sent at that time or earlier.
  EndedPublishes take_sent_until(Instant time);
  // Takes the publishes whose owner cannot be reached.
  EndedPublishes take_unreachable(const broker::Catalog& catalog);
  // Messages from and to that node were lost.
  EndedPublishes on_peer_reset(NodeId node);
  // The node will not answer the publishes that former owners of its queues have forwarded to it.
  EndedPublishes on_forwarded_lost(NodeId node);
  // Queues have new owners or epochs. `missed`: it is unknown what happened to the former owners since.
  EndedPublishes on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed,
                                  const broker::Catalog& catalog, NodeId self);

  std::size_t unconfirmed() const { return sent_.size(); }
  // When the oldest unconfirmed publish was sent. Requires: there is one.
  Instant oldest_sent_at() const { return sent_.begin()->second.sent_at; }

 private:
  struct SentPublish {
    Publish publish;
    QueueId queue;
    Instant sent_at = 0;  // does not decrease with the sequence number
    NodeId owner;
    NodeId former_owner = {};  // set if the queue has moved once since; then either of them may reply
  };

  static EndedPublish end(SentPublish& sent, Outcome outcome);
  template <class IsLost>
  EndedPublishes take_lost(IsLost&& is_lost);

  broker::ChannelRef channel_;
  std::uint64_t last_sequence_;
  std::map<std::uint64_t, SentPublish> sent_;  // by sequence number
};

}  // namespace warren::shard
