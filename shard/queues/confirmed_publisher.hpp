// Publishes the broker's own messages, such as dead letters, with publisher confirms, and reports each outcome.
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

// Tracks the broker's own publishes until their outcome is known. Every publish is returned exactly once, by one of the
// functions that return EndedPublishes; a reply that comes later is ignored. The caller limits the number of publishes,
// and decides whether and when to repeat one.
class ConfirmedPublisher {
 public:
  struct Publish {
    broker::MessageRef message;
    bool redelivered = false;
    std::uint64_t tag = 0;  // opaque; lets the caller identify the publish
    broker::PublishOrigin origin = broker::PublishOrigin::client;
    // Whether the route used current definitions. With the default, the publish is rejected if its queue is missing.
    broker::RouteBasis route = {};
  };
  enum class Outcome : std::uint8_t {
    confirmed,
    rejected,  // nacked, although a mirrored queue may have stored the message anyway
    unknown,   // the reply may be lost, so the queue may or may not have stored the message
  };
  struct EndedPublish {
    Publish publish;  // the original publish, ready to be repeated; marked as redelivered if the outcome is unknown
    QueueId queue;
    Outcome outcome = Outcome::unknown;
  };
  using EndedPublishes = std::vector<EndedPublish>;  // publishes with their outcomes, in publishing order

  // Creates a publisher on `channel`. Publishers that share a session need different channels. Sequence numbers start
  // after `last_sequence`.
  explicit ConfirmedPublisher(broker::ChannelRef channel, std::uint64_t last_sequence = 0)
      : channel_(channel), last_sequence_(last_sequence) {}

  // Appends the publish to `commands`. The queue replies to `session`, whose events must be given to on_reply().
  void publish(SessionRef session, const broker::QueueDefinition& queue, Publish publish, Instant now,
               std::vector<broker::AddressedCommand>& commands);
  // Like publish(), but the message is not kept in memory, so the EndedPublish contains none.
  void publish_unkept(SessionRef session, const broker::QueueDefinition& queue, Publish publish, Instant now,
                      std::vector<broker::AddressedCommand>& commands);
  // Like publish_unkept(), for a caller that will not retry because its source has removed the message.
  void publish_once(SessionRef session, const broker::QueueDefinition& queue, Publish publish, Instant now,
                    std::vector<broker::AddressedCommand>& commands);
  // Returns the publishes that the event confirms or rejects. Ignores other events, and events for other channels.
  EndedPublishes on_reply(const broker::QueueEvent& event);

  // ---- publishes whose reply may be lost; their outcome is unknown ----

  // Ends and returns the unconfirmed publishes that were sent at `time` or earlier.
  EndedPublishes take_sent_until(Instant time);
  // Ends and returns the unconfirmed publishes whose queue owner is unavailable.
  EndedPublishes take_unreachable(const broker::Catalog& catalog);
  // Traffic to and from the node was lost. Ends and returns the unconfirmed publishes that went to or through the node.
  EndedPublishes on_peer_reset(NodeId node);
  // Ends and returns the publishes that former queue owners may have forwarded to the node, which will not answer them.
  EndedPublishes on_forwarded_lost(NodeId node);
  // Queues have new owners or epochs. Ends and returns the publishes to them that no former owner will forward.
  // `missed`: the changes come from a snapshot, so the fate of the former owners is unknown.
  EndedPublishes on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed,
                                  const broker::Catalog& catalog, NodeId self);

  // Calls visit(tag, queue) for each unconfirmed publish that was sent at `time` or earlier, once per publish. The
  // publishes stay unconfirmed.
  template <class Visit>
  void report_late(Instant time, const Visit& visit) {
    for (auto at = sent_.upper_bound(last_late_); at != sent_.end() && at->second.sent_at <= time; ++at) {
      last_late_ = at->first;
      visit(at->second.publish.tag, at->second.queue);
    }
  }
  // Returns the send time of the oldest publish that report_late() has not reported yet, or kNever if there is none.
  Instant first_unreported_at() const {
    const auto next = sent_.upper_bound(last_late_);
    return next == sent_.end() ? kNever : next->second.sent_at;
  }

  std::size_t unconfirmed() const { return sent_.size(); }
  // When the oldest unconfirmed publish was sent. Requires: unconfirmed() > 0.
  Instant oldest_sent_at() const { return sent_.begin()->second.sent_at; }

 private:
  struct SentPublish {
    Publish publish;
    QueueId queue;
    Instant sent_at = 0;  // when the publish was sent; never earlier than the previous publish
    NodeId owner;
    // The previous owner, if the queue has moved once since the publish. Either owner may then reply.
    NodeId former_owner = {};
  };

  static EndedPublish end(SentPublish& sent, Outcome outcome);
  template <class IsLost>
  EndedPublishes take_lost(IsLost&& is_lost);

  broker::ChannelRef channel_;
  std::uint64_t last_sequence_;
  std::uint64_t last_late_ = 0;                // the last sequence number that report_late() has reported
  std::map<std::uint64_t, SentPublish> sent_;  // unconfirmed publishes, by sequence number
};

}  // namespace warren::shard
