// Decides when a queue is unused, for auto-delete, x-expires and queue.delete with if-unused.
//
// A client may still have a consumer that the queue no longer knows about. When the link to a node breaks, or the queue
// gets another owner, consumers leave the queue, but their clients do not notice: their nodes resubscribe them as soon
// as possible (decision 33). Such a node is *awaited*. The queue counts as in use until each awaited node has
// resubscribed, has terminated, or has been reachable again for some seconds.
#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/move_timeouts.hpp"

namespace warren::broker {

class QueueUse {
 public:
  // Counts a new consumer on `node`. The queue stops waiting for that node's consumers to return, because a node
  // resubscribes all of them together.
  void add_consumer(NodeId node);
  // Subtracts `count` from the number of consumers on `node`. Requires: the node has at least that many consumers.
  void remove_consumers(NodeId node, std::size_t count);
  // Keeps the queue in use while waiting for `node` to resubscribe consumers that its clients may still have.
  void await(NodeId node, Instant now);
  // Called when the queue loses all consumers of `node`. Waits for the node to resubscribe them, unless `has_ended`
  // says that they cannot return. Returns whether the node had consumers or was already awaited.
  bool on_node_down(NodeId node, bool has_ended, Instant now);
  // Stops waiting for the consumers of a node whose process has ended. Returns whether the queue was waiting for them.
  bool on_node_ended(NodeId node);
  // Stops waiting for nodes that were reachable at both this check and the previous one, but have not resubscribed any
  // consumer. Returns whether there were any such nodes.
  bool check_awaited(std::span<const NodeId> away_nodes, Instant now);
  Instant next_check() const;

  // The nodes that keep the queue in use: they have consumers, or may still resubscribe some.
  const std::vector<NodeId>& nodes() const { return nodes_; }
  bool has_had_consumers() const { return has_had_consumers_; }

  // The time at which the queue must request its own deletion, if it counts as unused from `unused_from` on. Returns
  // kNever while the queue is in use.
  Instant deletion_due(Instant unused_from) const;
  // Called when the queue has requested its deletion. Schedules another request, because the controller may refuse.
  void on_deletion_requested(Instant now) { ask_later(now, false); }
  // Called when the queue's deletion is due but must be postponed, for example because dead letters are pending.
  void on_deletion_put_off(Instant now) { ask_later(now, true); }
  bool is_put_off() const { return is_put_off_; }
  // Called when the reason for postponing the queue's deletion is gone. Makes the deletion due again at once.
  void on_wait_ended() {
    if (is_put_off_) not_before_ = 0;
  }
  // Called when a client redeclares the queue. If the queue's auto-delete is pending, or the queue only awaits
  // consumers that may be gone, the client might as well have created a new queue. So the queue then stays until it has
  // had a consumer again.
  void on_declared();

 private:
  struct Presence {
    std::size_t consumers = 0;  // the node's consumer count; zero while the queue waits for it to resubscribe
    Instant check_at = kNever;  // time of the next reachability check; kNever if the node has consumers
    bool was_away = false;      // the node was unreachable at the last check, or its link has broken since
  };

  void ask_later(Instant now, bool is_put_off) {
    not_before_ = now + timeouts::kAwaitConsumers_ms;
    is_put_off_ = is_put_off;
  }
  // Returns the node's entry, or null if the node has no consumers and the queue is not waiting for it.
  Presence* find(NodeId node);
  Presence& find_or_add(NodeId node);
  void erase(const Presence& presence);

  std::vector<NodeId> nodes_;
  std::vector<Presence> presence_;  // the state of each node in nodes_, in the same order
  Instant not_before_ = 0;
  bool has_had_consumers_ = false;
  bool is_put_off_ = false;  // whether the queue's most recent due deletion was postponed
};

}  // namespace warren::broker
