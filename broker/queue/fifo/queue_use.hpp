// Decides when a queue with auto-delete or x-expires is unused.
//
// The consumers that the queue has are not all that clients have. When the link to a node breaks, or the queue gets
// another owner, consumers leave the queue, but their clients do not notice: their nodes subscribe them again as soon
// as they can (decision 33). The queue is in use until each such node has done so, has ended, or has been back in
// contact for some seconds.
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
  // A consumer on that node was added. The node's other consumers return together with the first one.
  void add_consumer(NodeId node);
  // Requires: the node has this many.
  void remove_consumers(NodeId node, std::size_t count);
  // The queue has none of the node's consumers, but the node may have some.
  void await(NodeId node, Instant now);
  // The queue has lost all consumers of the node. `has_ended`: they cannot return. Returns whether the node had
  // consumers or was awaited.
  bool on_node_down(NodeId node, bool has_ended, Instant now);
  // Returns whether the node was awaited.
  bool on_node_ended(NodeId node);
  // Gives up on the nodes that were in contact at this check and the one before. Returns whether there were any.
  bool check_awaited(std::span<const NodeId> away_nodes, Instant now);
  Instant next_check() const;

  // The nodes that have consumers or are awaited.
  const std::vector<NodeId>& nodes() const { return nodes_; }
  bool has_had_consumers() const { return has_had_consumers_; }

  // When the queue must ask for its deletion, if it counts as unused from `unused_from` on. kNever: it is in use.
  Instant deletion_due(Instant unused_from) const;
  // The queue has asked. It does so again later, because the controller may refuse.
  void on_deletion_requested(Instant now) { ask_later(now, false); }
  // The queue would have asked, but must wait.
  void on_deletion_put_off(Instant now) { ask_later(now, true); }
  bool is_put_off() const { return is_put_off_; }
  // The reason to wait is gone.
  void on_wait_ended() {
    if (is_put_off_) not_before_ = 0;
  }
  // Without that wait, a declaration would have made a new queue, which stays until it has had a consumer.
  void on_declared() {
    if (std::exchange(is_put_off_, false) && nodes_.empty()) has_had_consumers_ = false;
  }

 private:
  struct Presence {
    std::size_t consumers = 0;  // zero: the node is awaited
    Instant check_at = kNever;  // kNever unless it is awaited
    bool was_away = false;      // at the last check, or the link has broken since
  };

  void ask_later(Instant now, bool is_put_off) {
    not_before_ = now + timeouts::kAwaitConsumers_ms;
    is_put_off_ = is_put_off;
  }
  // Null: the node has no consumers and is not awaited.
  Presence* find(NodeId node);
  Presence& find_or_add(NodeId node);
  void erase(const Presence& presence);

  std::vector<NodeId> nodes_;
  std::vector<Presence> presence_;  // one for each of nodes_, in the same order
  Instant not_before_ = 0;
  bool has_had_consumers_ = false;
  bool is_put_off_ = false;  // the last deletion that was due
};

}  // namespace warren::broker
