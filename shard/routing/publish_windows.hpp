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

namespace warren::shard {

// A shard of any node.
struct ShardAddress {
  NodeId node;
  ShardIndex shard = 0;
  friend constexpr auto operator<=>(const ShardAddress&, const ShardAddress&) = default;
};

// A publisher needs credit for a shard, which has a window, and for a queue whose publishes wait on the publisher's
// own shard (Resender, OrderBarriers).
using Destination = std::variant<ShardAddress, QueueId>;

// Far more than a full window has. The broker's own publishes, which no credit holds back, end here.
inline constexpr std::int64_t kFloodedWindowBytes = 128 << 20;
static_assert(kFloodedWindowBytes > 4 * limits::kPublishWindowBytes);

// A node with this much unprocessed is *overloaded*, until it has room in its window again. That takes a frozen member
// of a queue at full speed about half a second.
inline constexpr std::int64_t kOverloadedWindowBytes = 4 * limits::kPublishWindowBytes;

// There is one window per shard of this node, and one per other node. A window is full above
// limits::kPublishWindowBytes; its publishers wait until it has room. Another node is *stalled* when it has been
// unreachable, or has processed nothing of what it was sent, for `stalled_after_ms`; the amount in flight does
// not matter. It is stalled until it processes messages again. Publishers do not wait for a stalled node.
class PublishWindows {
 public:
  PublishWindows(NodeId self, ShardIndex shards, Instant stalled_after_ms)
      : self_(self), stalled_after_ms_(stalled_after_ms), local_(shards) {}

  // The destination was sent this many bytes.
  void charge(ShardAddress to, std::int64_t bytes);
  // The destination has processed this many bytes.
  void on_processed(ShardAddress from, std::int64_t bytes);
  // The bytes that were just charged to another node are a publish to this queue for which no confirm will come.
  void add_unconfirmed(NodeId node, QueueId queue);
  // Calls visit(queue, count) for those of these publishes that the node is not known to have processed.
  template <class Visit>
  void for_each_unconfirmed(NodeId node, const Visit& visit) const {
    const Window* window = find({node});
    for (std::size_t i = 0; window != nullptr && i < window->unconfirmed.size(); ++i)
      visit(window->unconfirmed[i].queue, window->unconfirmed[i].count);
  }
  // Another node was sent this many bytes of bulk (BulkWindow), or has processed them if they are negative. Bulk fills
  // no window here, but a node that does not process it is stalled.
  void add_bulk(NodeId node, std::int64_t bytes);
  // Everything on its way to that node is lost.
  void reset(NodeId node);
  bool full(ShardAddress to) const;
  // Whether the bytes that wait for the node are at their limit. Publishers which cannot be paused must add no more.
  bool is_flooded(NodeId node) const;
  // A destination is *overwhelmed* while it has more than kOverloadedWindowBytes and is not stalled. Work that
  // multiplies messages should wait for it. These are for the other shards of this node, and for the other nodes.
  bool is_any_shard_overwhelmed() const;
  bool is_any_node_overwhelmed() const;
  // Whether the publishers of this queue wait for an overwhelmed node.
  bool needs_overwhelmed_node(const broker::QueueDefinition& queue, const broker::Catalog& catalog) const;
  bool any_full() const { return full_count_ > 0; }
  // Whether a window that was full has got room since the last call.
  bool take_freed();

  // The nodes that the failure detector reports as unreachable.
  void set_unreachable(const std::vector<NodeId>& nodes);
  struct Changes {
    std::vector<NodeId> stalled;
    std::vector<NodeId> recovered;
    std::vector<NodeId> relieved;  // were overloaded
  };
  // Must be called in every step, before anything is sent.
  Changes update(Instant now_ms);
  // When update() may find a node stalled.
  Instant deadline(Instant now_ms) const;
  bool stalled(NodeId node) const;
  // The stalled node for which a publish to the queue would wait. None: it can be sent, and so can a message without
  // confirm to a queue of this node, which only its mirrors will lack.
  NodeId stalled_for(const broker::QueueDefinition& queue, bool confirmed) const;
  // The full windows to its mirrors for which the publishers of a queue of this node must wait. With members there are
  // none while a majority has room.
  std::vector<ShardAddress> full_mirror_windows(const broker::QueueDefinition& queue,
                                                const broker::Catalog& catalog) const;
  // Counts publishes that were rejected because this node is stalled.
  void count_rejected(NodeId node) { ++remote_[node].rejected; }
  std::uint64_t take_rejected(NodeId node) { return std::exchange(remote_[node].rejected, 0); }
  const std::vector<NodeId>& stalled() const { return stalled_; }
  const std::vector<NodeId>& overloaded() const { return overloaded_; }

 private:
  // Consecutive publishes to one queue.
  struct Run {
    QueueId queue;
    std::uint64_t count = 0;
    std::int64_t end_bytes = 0;  // Window::total_bytes after the last one
  };
  struct Window {
    std::int64_t bytes = 0;
    std::int64_t bulk_bytes = 0;
    std::int64_t total_bytes = 0;  // ever charged
    Ring<Run> unconfirmed;         // within `bytes`, oldest first
    bool is_run_open = false;      // the last run is of this step
    bool unreachable = false;
    bool stalled = false;
    bool progressed = true;  // since the last update() something was processed, or the first bytes were sent
    Instant since_ms = 0;
    std::uint64_t rejected = 0;  // publishes, while it was stalled

    bool is_busy() const { return bytes > 0 || bulk_bytes > 0 || unreachable; }
    bool full() const { return bytes > limits::kPublishWindowBytes && !stalled; }
    bool is_overwhelmed() const { return bytes > kOverloadedWindowBytes && !stalled; }
  };

  const Window* find(ShardAddress to) const;
  Window& window(ShardAddress to) { return to.node == self_ ? local_[to.shard] : remote_[to.node]; }
  template <class Change>
  void change(Window& window, const Change& change);

  NodeId self_;
  Instant stalled_after_ms_;
  std::vector<Window> local_;
  std::map<NodeId, Window> remote_;
  std::vector<NodeId> stalled_;
  std::vector<NodeId> overloaded_;
  int full_count_ = 0;
  bool freed_ = false;
};

}  // namespace warren::shard
