// Keeps the publishes of a client in order when a queue moves to another node. Before the move they go
// through the former owner; later ones go directly to the new owner, and could overtake them. So commands wait here
// until an Inspect that was sent on the old route is answered.
//
// No publish passes a barrier while an earlier one may still be confirmed. If the answer does not come, or cannot prove
// that the old route is empty, the route is *abandoned*: sessions nack what they have sent on it (decision 26).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/session/session_messages.hpp"
#include "shard/shard_sender.hpp"

namespace warren::shard {

// For what one shard's own sessions send. Commands of other shards that pass through are never held: they may be such
// an Inspect.
class OrderBarriers {
 public:
  // No client has this id.
  static constexpr SessionId kRequester{~std::uint64_t{1}};

  // An Inspect for the caller to send.
  struct Probe {
    QueueRef queue;
    ShardAddress route;
  };

  // The queue has a new epoch, which `owner` has. `route`: how this shard's commands went so far; none: as from now on,
  // or there were none. Returns where to send the Inspect; none: nothing has to wait.
  std::optional<ShardAddress> start(const QueueRef& queue, NodeId owner, std::optional<ShardAddress> route,
                                    Instant now);

  // Does the same for a queue that has another owner. If this shard was the former owner, it sends its waiting commands
  // first anyway. If the former owner is down, nothing is on its way.
  std::optional<ShardAddress> start(const broker::OwnerChanged& move, const broker::Catalog& catalog,
                                    const ShardSender& sender, Instant now);

  bool idle() const { return barriers_.empty(); }
  // Takes a command that has to wait, and returns whether it did.
  bool hold(broker::AddressedCommand& addressed);
  // The reply to an Inspect. `exists`: the catalog has the queue.
  void on_reply(const broker::InspectReply& reply, bool exists);
  // Nothing comes through that node any more.
  void on_peer_reset(NodeId node);
  // A queue has moved to this owner, and the former owner forwards publishes to it. A reset of the link between the two
  // loses such publishes, and neither of them reports that.
  void on_owner_change(NodeId owner, Instant now);
  // Returns each noted owner once, 6 s after its last note: it will not confirm forwarded publishes any more.
  std::vector<NodeId> take_expired_owners(Instant now);
  // Handles barriers whose reply is late: from now on they let the commands of consumers pass, and their Inspect is
  // sent again, because a link may have lost it. The third time, the route is abandoned.
  std::vector<Probe> expire(Instant now);
  Instant deadline() const;
  // Sessions must learn of these before they get any answer to the released commands.
  std::vector<broker::RouteAbandoned> take_abandoned() { return std::exchange(abandoned_, {}); }
  // Returns released commands in order. They are older than all that were sent meanwhile.
  std::vector<broker::AddressedCommand> take_released();
  // Size of the waiting publishes.
  std::size_t held_bytes() const { return held_bytes_; }

 private:
  struct Barrier {
    QueueRef queue;  // with the epoch of the last Inspect
    ShardAddress old_route;
    NodeId owner;  // to which the former owner has forwarded so far
    Instant deadline_ms = 0;
    int timeouts = 0;
    std::vector<broker::AddressedCommand> held = {};
  };

  void abandon(const Barrier& barrier) { abandoned_.push_back({barrier.old_route.node, barrier.owner}); }
  void release_consumers(Barrier& barrier);
  void finish(std::map<QueueId, Barrier>::iterator barrier);

  std::map<QueueId, Barrier> barriers_;
  Instant first_deadline_ms_ = kNever;  // no barrier expires earlier
  std::vector<broker::AddressedCommand> released_;
  std::vector<broker::RouteAbandoned> abandoned_;
  std::size_t held_bytes_ = 0;
  std::map<NodeId, Instant> forwarding_until_;
};

}  // namespace warren::shard
