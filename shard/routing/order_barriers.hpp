// Keeps a shard's commands to a queue in order while the queue moves to another node (docs/internals/failover.md).
//
// A former owner forwards the commands that still reach it. So after a move from B to C, the commands of a shard on A
// have two routes, and a later one could win the race:
//
//   A --1--> B --1--> C    sent before A learned of the move
//   A --------2-----> C    sent afterwards
//
// A therefore sends a Barrier along the old route, and holds its later commands back until C has answered it.
//
// No publish passes a barrier while an earlier publish may still be confirmed. If the answer does not come, or cannot
// prove that the old route is empty, the route is *abandoned*: sessions nack the publishes that they sent on it. This
// affects only publishes that the Resender has not numbered. Usually there are none, and then a barrier only ensures
// that acks arrive before later subscriptions.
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
#include "shard/flow/thresholds.hpp"
#include "shard/routing/shard_sender.hpp"

namespace warren::shard {

// Holds back commands to a moved queue until the commands sent via its former owner have arrived. Only commands of this
// shard's own sessions are held; commands forwarded for other shards may include those shards' Barriers.
class OrderBarriers {
 public:
  // A Barrier for the caller to send.
  struct Probe {
    QueueRef queue;
    ShardAddress route;
  };

  // `wait_limit_ms`: after this time a publish that a former owner should forward counts as lost.
  // Requires: `thresholds` outlives this.
  explicit OrderBarriers(Instant wait_limit_ms, const Thresholds& thresholds = kDefaultThresholds)
      : wait_limit_ms_(wait_limit_ms), thresholds_(thresholds) {}

  // Starts a barrier for a queue that has a new epoch on `owner`. `route`: where this shard has sent the queue's
  // commands so far; empty if the route is unchanged or there were no commands. `has_publishes`: those commands may
  // include unnumbered publishes. Returns where to send the Barrier, or nothing if no command has to wait.
  std::optional<ShardAddress> start(const QueueRef& queue, NodeId owner, std::optional<ShardAddress> route,
                                    bool has_publishes, Instant now);

  // Starts a barrier for a queue whose owner has changed, and returns where to send the Barrier. No barrier is needed
  // if this shard was the former owner, because it sends its waiting commands first anyway, or if the former owner is
  // down, because a failover must not wait for it.
  std::optional<ShardAddress> start(const broker::OwnerChanged& move, const broker::Catalog& catalog,
                                    const ShardSender& sender, bool has_publishes, Instant now);

  bool idle() const { return barriers_.empty(); }
  // Whether the queue has a barrier that waits for unnumbered publishes. Resent publishes must not pass these either.
  bool awaits_publishes(QueueId queue) const {
    const auto barrier = barriers_.find(queue);
    return barrier != barriers_.end() && barrier->second.has_publishes;
  }
  // Holds the command if it must wait behind a barrier, and returns whether it did.
  bool hold(broker::AddressedCommand& addressed);
  // Handles the reply to a Barrier, and releases the commands that waited for it. `exists`: the queue is still in the
  // catalog.
  void on_reply(const broker::BarrierPassed& reply, bool exists);
  // Releases the barriers whose old route leads through `node`, because the commands in flight to it are lost.
  void on_peer_reset(NodeId node);
  // Call when `node` is down or unreachable, and so may answer much later. Releases the barriers that wait for it,
  // except those that protect the order of earlier publishes.
  void on_peer_absent(NodeId node);
  // Starts a timeout for the publishes that a former owner forwards to the new `owner`. A reset of the link between
  // those two nodes loses such publishes, and neither node reports the loss.
  void on_owner_change(NodeId owner, Instant now);
  // Returns, once each, the owners whose last on_owner_change() is at least the wait limit ago. These owners will no
  // longer confirm forwarded publishes.
  std::vector<NodeId> take_expired_owners(Instant now);
  // Handles barriers whose reply is overdue: they now let consumer commands pass, and their Barrier is returned for
  // resending, because a link may have lost it. At the wait limit, the route is abandoned.
  std::vector<Probe> expire(Instant now);
  Instant deadline() const;
  // Returns the abandoned routes. Sessions must learn of them before they receive any answer to the released commands.
  std::vector<broker::RouteAbandoned> take_abandoned() { return std::exchange(abandoned_, {}); }
  // Returns the queues for which awaits_publishes() has become false. Their resends come before the released commands.
  std::vector<QueueId> take_resendable() { return std::exchange(resendable_, {}); }
  // Returns the released commands in order. They are older than all pending commands, and must be delivered first.
  std::vector<broker::AddressedCommand> take_released();
  // Whether the queue's publishers must wait, because the queue has a barrier and the held commands are too large.
  bool is_full(QueueId queue) const {
    return std::cmp_greater(held_bytes_, thresholds_.barrier_bytes()) && barriers_.contains(queue);
  }
  std::size_t held_bytes() const { return held_bytes_; }

 private:
  // The commands to one queue that wait for the answer to a Barrier.
  struct Hold {
    QueueRef queue;  // the queue, with the epoch for which the last Barrier was sent
    ShardAddress old_route;
    NodeId owner;  // the owner to which the former owner has been forwarding
    // The commands on the old route may include publishes that the Resender has not numbered.
    bool has_publishes = false;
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
  const Thresholds& thresholds_;
  std::map<QueueId, Hold> barriers_;
  Instant first_deadline_ms_ = kNever;  // lower bound for the deadlines of all barriers
  std::vector<broker::AddressedCommand> released_;
  std::vector<broker::RouteAbandoned> abandoned_;
  std::vector<QueueId> resendable_;
  std::size_t held_bytes_ = 0;
  std::map<NodeId, Instant> forwarding_until_;
};

}  // namespace warren::shard
