// Flow-control windows: counts the bytes of publishes that other shards and nodes have not processed yet, and finds
// nodes that process nothing.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/limits.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "shard/flow/thresholds.hpp"

namespace warren::shard {

// A shard of any node.
struct ShardAddress {
  NodeId node;
  ShardIndex shard = 0;
  friend constexpr auto operator<=>(const ShardAddress&, const ShardAddress&) = default;
};

// Something that can be full and make a publisher wait: a shard, which has a flow-control window, or a queue whose
// publishes are kept on the publisher's own shard (by Resender or OrderBarriers).
using Destination = std::variant<ShardAddress, QueueId>;

// There is one window per shard of this node, and one per other node. A window is full above
// Thresholds::window_bytes; its publishers wait until it has room. A node that exceeds Thresholds::overloaded_bytes()
// is *overloaded* until its window has room again. Another node is *stalled* when it has been unreachable, or has
// processed nothing of what it was sent, for `stalled_after_ms`; the amount in flight does not matter. It is stalled
// until it processes messages again. Publishers do not wait for a stalled node.
class PublishWindows {
 public:
  // Requires: `thresholds` outlives this.
  PublishWindows(NodeId self, ShardIndex shards, Instant stalled_after_ms,
                 const Thresholds& thresholds = kDefaultThresholds)
      : self_(self), stalled_after_ms_(stalled_after_ms), thresholds_(thresholds), local_(shards) {}

  const Thresholds& thresholds() const { return thresholds_; }
  // Decides again which windows are full. Must be called after the thresholds have changed.
  void on_thresholds_changed();

  // Adds bytes that were sent to the destination to its window.
  void charge(ShardAddress to, std::int64_t bytes);
  // Removes bytes that the destination has processed from its window.
  void on_processed(ShardAddress from, std::int64_t bytes);
  // Records that the last charge() for `node` was a publish to `queue` that requested no confirm, so that it can be
  // counted if it is lost.
  void add_unconfirmed(NodeId node, QueueId queue);
  // Calls visit(queue, count) for the publishes without confirms that the node is not known to have processed.
  template <class Visit>
  void for_each_unconfirmed(NodeId node, const Visit& visit) const {
    const Window* window = find({node});
    for (std::size_t i = 0; window != nullptr && i < window->unconfirmed.size(); ++i)
      visit(window->unconfirmed[i].queue, window->unconfirmed[i].count);
  }
  // Counts bulk bytes (see BulkWindow) that were sent to another node or, if negative, processed by it. Bulk does not
  // fill the publish window, but a node that does not process it becomes stalled.
  void add_bulk(NodeId node, std::int64_t bytes);
  // Empties the node's window, because everything in flight to that node is lost.
  void reset(NodeId node);
  bool full(ShardAddress to) const;
  // Whether the node's unprocessed bytes exceed Thresholds::flooded_bytes(). Publishers that cannot be paused must then
  // send no more.
  bool is_flooded(NodeId node) const;
  // Whether any other shard of this node, or any other node, is *overwhelmed*: it is not stalled, and has more than
  // Thresholds::overloaded_bytes() unprocessed. Work that multiplies messages, such as dead-lettering, should then
  // wait.
  bool is_any_shard_overwhelmed() const;
  bool is_any_node_overwhelmed() const;
  // Whether the publishers of this queue wait for an overwhelmed node.
  bool needs_overwhelmed_node(const broker::QueueDefinition& queue, const broker::Catalog& catalog) const;
  bool any_full() const { return full_count_ > 0; }
  // Whether a full window has regained room since the last call.
  bool take_freed();

  // Sets the nodes that the failure detector reports as unreachable.
  void set_unreachable(const std::vector<NodeId>& nodes);
  struct Changes {
    std::vector<NodeId> stalled;
    std::vector<NodeId> recovered;
    std::vector<NodeId> relieved;  // nodes that are no longer overloaded
  };
  // Updates which nodes are stalled or overloaded, and returns the changes. Must be called in every step, before
  // anything is sent.
  Changes update(Instant now_ms);
  // The next time at which update() may find that a node has stalled.
  Instant deadline(Instant now_ms) const;
  bool stalled(NodeId node) const;
  // Returns the stalled node that a publish to the queue would wait for, or an empty id if the publish can be sent. A
  // publish without confirm to a queue of this node can always be sent; only the stalled mirrors will miss it.
  NodeId stalled_for(const broker::QueueDefinition& queue, bool confirmed) const;
  // For a queue of this node, returns the mirrors whose full windows its publishers must wait for. For a queue with
  // members, such as a quorum queue, the result is empty while a majority has room.
  std::vector<ShardAddress> full_mirror_windows(const broker::QueueDefinition& queue,
                                                const broker::Catalog& catalog) const;
  // Counts a publish that was rejected because `node` is stalled.
  void count_rejected(NodeId node) { ++remote_[node].rejected; }
  std::uint64_t take_rejected(NodeId node) { return std::exchange(remote_[node].rejected, 0); }
  const std::vector<NodeId>& stalled() const { return stalled_; }
  const std::vector<NodeId>& overloaded() const { return overloaded_; }

 private:
  // Consecutive publishes to one queue that requested no confirms.
  struct Run {
    QueueId queue;
    std::uint64_t count = 0;
    std::int64_t end_bytes = 0;  // Window::total_bytes after the run's last publish
  };
  struct Window {
    std::int64_t bytes = 0;
    std::int64_t bulk_bytes = 0;
    std::int64_t total_bytes = 0;  // sum of all bytes ever charged
    Ring<Run> unconfirmed;         // the publishes without confirms among `bytes`, oldest first
    bool is_run_open = false;      // the last run began in this step, and may be extended
    bool unreachable = false;
    bool stalled = false;
    bool is_full = false;    // not stalled, and above Thresholds::window_bytes; counted in full_count_
    bool progressed = true;  // since the last update() something was processed, or the first bytes were sent
    Instant since_ms = 0;
    std::uint64_t rejected = 0;  // number of publishes rejected while the node was stalled

    bool is_busy() const { return bytes > 0 || bulk_bytes > 0 || unreachable; }
  };

  bool is_overwhelmed(const Window& window) const {
    return window.bytes > thresholds_.overloaded_bytes() && !window.stalled;
  }
  const Window* find(ShardAddress to) const;
  Window& window(ShardAddress to) { return to.node == self_ ? local_[to.shard] : remote_[to.node]; }
  template <class Change>
  void change(Window& window, const Change& change);

  NodeId self_;
  Instant stalled_after_ms_;
  const Thresholds& thresholds_;
  std::vector<Window> local_;
  std::map<NodeId, Window> remote_;
  std::vector<NodeId> stalled_;
  std::vector<NodeId> overloaded_;
  int full_count_ = 0;
  bool freed_ = false;
};

}  // namespace warren::shard
