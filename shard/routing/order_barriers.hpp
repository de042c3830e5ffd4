// Keeps a shard's commands to a queue in order while the queue moves to another node (decision 26).
//
// A former owner forwards the commands that still reach it. So after a move from B to C, the commands of a shard on A
// have two routes, and a later one could win the race:
//
//   A --1--> B --1--> C    sent before A learned of the move
//   A --------2-----> C    sent afterwards
//
// A therefore sends a Barrier along the old route, and holds its later commands back until C has answered it.
//
// No publish passes a barrier while an earlier one may still be confirmed. If the answer does not come, or cannot prove
// that the old route is empty, the route is *abandoned*: sessions nack what they have sent on it. This concerns
// only publishes without numbers. Usually there are none, and then a barrier only keeps acks before later
// subscriptions.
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
#include "shard/routing/shard_sender.hpp"

namespace warren::shard {

// For what one shard's own sessions send. Commands of other shards that pass through are never held: they may be such
// a Barrier.
class OrderBarriers {
 public:
  // A Barrier for the caller to send.
  struct Probe {
    QueueRef queue;
    ShardAddress route;
  };

  // The limit for all waiting publishes, in waiting_publish_bytes().
  static constexpr std::size_t kHeldBytesMax = 4 << 20;

  // `wait_limit_ms`: after this time a publish that a former owner should forward counts as lost.
  explicit OrderBarriers(Instant wait_limit_ms) : wait_limit_ms_(wait_limit_ms) {}

  // The queue has a new epoch, which `owner` has. `route`: how this shard's commands went so far; none: as from now on,
  // or there were none. `has_publishes`: unnumbered ones may be among them. Returns where to send the Barrier; none:
  // nothing has to wait.
  std::optional<ShardAddress> start(const QueueRef& queue, NodeId owner, std::optional<ShardAddress> route,
                                    bool has_publishes, Instant now);

  // Does the same for a queue that has another owner. If this shard was the former owner, it sends its waiting commands
  // first anyway. If the former owner is down, a failover must not wait for it.
  std::optional<ShardAddress> start(const broker::OwnerChanged& move, const broker::Catalog& catalog,
                                    const ShardSender& sender, bool has_publishes, Instant now);

  bool idle() const { return barriers_.empty(); }
  // Takes a command that has to wait, and returns whether it did.
  bool hold(broker::AddressedCommand& addressed);
  // The reply to a Barrier. `exists`: the catalog has the queue.
  void on_reply(const broker::BarrierPassed& reply, bool exists);
  // Nothing comes through that node any more.
  void on_peer_reset(NodeId node);
  // The node may answer only much later, so only barriers with publishes before them keep waiting for it.
  void on_peer_absent(NodeId node);
  // A queue has moved to this owner, and the former owner forwards publishes to it. A reset of the link between the two
  // loses such publishes, and neither of them reports that.
  void on_owner_change(NodeId owner, Instant now);
  // Returns each noted owner once, the wait limit after its last note: it will not confirm forwarded
  // publishes any more.
  std::vector<NodeId> take_expired_owners(Instant now);
  // Handles barriers whose reply is late: from now on they let the commands of consumers pass, and their Barrier is
  // sent again, because a link may have lost it. At the wait limit the route is abandoned.
  std::vector<Probe> expire(Instant now);
  Instant deadline() const;
  // Sessions must learn of these before they get any answer to the released commands.
  std::vector<broker::RouteAbandoned> take_abandoned() { return std::exchange(abandoned_, {}); }
  // Returns released commands in order. They are older than all that were sent meanwhile.
  std::vector<broker::AddressedCommand> take_released();
  // Whether the publishers of this queue must wait.
  bool is_full(QueueId queue) const { return held_bytes_ > kHeldBytesMax && barriers_.contains(queue); }

 private:
  // The commands to one queue that wait for the answer to a Barrier.
  struct Hold {
    QueueRef queue;  // with the epoch of the last Barrier
    ShardAddress old_route;
    NodeId owner;                // to which the former owner has forwarded so far
    bool has_publishes = false;  // see start()
    Instant deadline_ms = 0;
    int timeouts = 0;
    std::vector<broker::AddressedCommand> held = {};
  };

  void abandon(const Hold& barrier) {
    if (barrier.has_publishes) abandoned_.push_back({barrier.old_route.node, barrier.owner});
  }
  void release_consumers(Hold& barrier);
  void finish(std::map<QueueId, Hold>::iterator barrier);

  Instant wait_limit_ms_;
  std::map<QueueId, Hold> barriers_;
  Instant first_deadline_ms_ = kNever;  // no barrier expires earlier
  std::vector<broker::AddressedCommand> released_;
  std::vector<broker::RouteAbandoned> abandoned_;
  std::size_t held_bytes_ = 0;
  std::map<NodeId, Instant> forwarding_until_;
};

}  // namespace warren::shard
