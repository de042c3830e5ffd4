// Collects what one step sends to other shards: one batch per shard of this node, and one or more batches of limited
// size per shard of another node.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"
#include "shard/routing/bulk_window.hpp"
#include "shard/routing/publish_windows.hpp"
#include "shard/shard_batch.hpp"
#include "shard/shard_io.hpp"
#include "shard/wire/batch_size.hpp"

namespace warren::shard {

// Builds a step's outgoing batches. It also charges publishes to their flow-control windows, and holds back bulk
// traffic (see BulkWindow) while the link to a node is full.
class ShardSender {
 public:
  // `stalled_after_ms`: the time without progress after which a node counts as stalled. `bulk_window_bytes`: the base
  // size of each BulkWindow. `peer_batch_bytes`: the approximate size limit of a batch for another node. Requires:
  // `thresholds` outlives this.
  ShardSender(NodeId node, ShardIndex self, ShardIndex shards, Instant stalled_after_ms = 10'000,
              std::int64_t bulk_window_bytes = limits::kBulkWindowBytes,
              std::size_t peer_batch_bytes = limits::kPeerBatchBytes, const Thresholds& thresholds = kDefaultThresholds)
      : node_(node),
        self_(self),
        batches_(shards),
        windows_(node, shards, stalled_after_ms, thresholds),
        bulk_window_bytes_(bulk_window_bytes),
        peer_batch_bytes_(peer_batch_bytes) {}

  // Must be called at the start of a step of the shard. `generation`: the generation of the shard's catalog.
  void begin_step(Instant now, std::uint64_t generation) {
    now_ms_ = now;
    generation_ = generation;
  }

  // The shard that hosts the queue on this node; all shards compute the same result. For a queue on another node, the
  // receiving node takes `declared_on` modulo its own number of shards.
  ShardIndex shard_of(const broker::QueueDefinition& queue) const {
    return static_cast<ShardIndex>(queue.declared_on % batches_.size());
  }
  ShardAddress address_of(const broker::QueueDefinition& queue) const { return address_of(queue, queue.owner); }
  ShardAddress address_of(const broker::QueueDefinition& queue, NodeId node) const {
    return {node, node == node_ ? shard_of(queue) : queue.declared_on};
  }
  NodeId node() const { return node_; }
  bool is_local(ShardAddress address) const { return address == ShardAddress{node_, self_}; }

  // Adds a queue command to the batch for `to`. Requires: `to` is another shard.
  void send(ShardAddress to, broker::AddressedCommand&& addressed);
  void send(ShardAddress to, mirror::ReplicationMessage message, bool is_catch_up = false);
  // Sends an event to a session. Returns true if the event is held back by a full link and the session is_backlogged().
  bool send(ShardAddress to, broker::AddressedEvent&& addressed);
  void send(ShardAddress to, broker::SessionMessage message);
  // Sends a message for the exchange history to another shard of this node.
  void send(ShardIndex to, broker::HistoryMessage history);
  void send(ShardIndex to, broker::CatalogProposal proposal) { batches_[to].proposals.push_back(std::move(proposal)); }
  // Passes a queue with divergent messages to another shard of this node. Requires: the image that replaces the catalog
  // is broadcast in the same step.
  void send(ShardIndex to, DivergentQueue queue) { batches_[to].divergent_queues.push_back(std::move(queue)); }
  // Sends a catalog command to all other shards of this node.
  void broadcast(const broker::Command& command);
  void broadcast(const std::shared_ptr<const broker::CatalogImage>& image);
  void announce_alarms(std::uint8_t elsewhere);
  // Tells the other shards of this node which nodes are unreachable, unless the list is the same as in the last call.
  void announce_unreachable(const std::vector<NodeId>& nodes);
  void announce_peers(const broker::PeerStates& peers);
  const broker::PeerStates& announced_peers() const { return announced_peers_; }
  void announce_cluster_state(const broker::ClusterState& cluster_state);
  // Tells the other shards of this node which disks have failed or stalled. Does nothing and returns false if `disks`
  // is the same as in the last call.
  bool announce_unhealthy_disks(const UnhealthyDisks& disks);
  void send_connections(ShardIndex to, broker::session::ClientTotals counts) {
    batches_[to].connections = std::move(counts);
  }

  void send_queue_sizes(ShardIndex controller, cluster::QueueSizes sizes) {
    batches_[controller].queue_sizes = std::move(sizes);
  }
  // Reports the revision of this shard's catalog to the controller shard.
  void report_catalog_applied(ShardIndex controller) { batches_[controller].catalog_applied = true; }
  // Reports that the stored DivergentQueue with this key is obsolete.
  void report_replayed(ShardIndex controller, std::string key) {
    batches_[controller].replayed_keys.push_back(std::move(key));
  }
  void report_use(ShardIndex controller, std::uint64_t generation) {
    batches_[controller].used_generation = generation;
  }

  // Records that a batch from `to` with this many flow-controlled bytes was accepted. return_credit() returns the bytes
  // to that sender once the batch is processed.
  void add_owed_credit(ShardAddress to, std::int64_t bytes) { owed_credit_.emplace_back(to, bytes); }
  // Returns the owed credit to the senders. Call when all accepted batches are processed.
  void return_credit() {
    for (const auto& [to, bytes] : owed_credit_) batch(to).credit_bytes += bytes;
    owed_credit_.clear();
  }
  // Handles credit from a shard that has processed this many bytes, and sends the held bulk traffic that now fits.
  void on_credit(ShardAddress from, std::int64_t bytes);
  // Whether many deliveries to the session wait for the link to its node.
  bool is_backlogged(const SessionRef& session) const;
  // Whether the publish flow-control window of any shard or node is full.
  bool full() const { return windows_.any_full(); }
  PublishWindows& windows() { return windows_; }
  const PublishWindows& windows() const { return windows_; }
  // Discards the unsent batches, windows and owed credit for `node`, because everything in flight to it is lost.
  void reset(NodeId node);
  // Asks the driver to reset the batch stream with `node`.
  void reset_connection(NodeId node) { connection_resets_.push_back(node); }

  // Moves the collected batches to `effects`, labeled with the `revision` and `catalog_number` of this shard's catalog.
  void flush(Revision revision, std::uint64_t catalog_number, ShardEffects& effects);

 private:
  struct RemoteBatch {
    ShardBatch batch;
    BatchSize size;
  };
  using RemoteBatches = std::map<ShardAddress, RemoteBatch>;

  ShardBatch& batch(ShardAddress to) { return to.node == node_ ? batches_[to.shard] : remote_batch(to).batch; }
  RemoteBatch& remote_batch(ShardAddress to);
  // Starts a new batch for the other node if the item (a large message or replication records) does not fit into the
  // current one. Returns the bytes that the item will add. Requires: the caller adds the item next.
  template <class Item>
  std::int64_t make_room(ShardAddress to, const Item& item);
  void make_room(ShardAddress to, const broker::AddressedEvent& addressed);
  // Makes room in the batch for a replication message, and returns the bytes to charge to the flow-control window.
  std::int64_t make_room(ShardAddress to, const mirror::ReplicationMessage& message);
  // Charges the message's size to the flow-control window of `to`. The caller adds the publish to the batch next.
  void charge_publish(ShardAddress to, const broker::Message& message);
  template <class Item>
  void append_item(std::vector<Item>& list, std::type_identity_t<Item>&& item);
  // Charges published bytes to the flow-control window of `to`. If that fills it, the publisher may have to wait.
  void use_credit(ShardAddress to, std::int64_t bytes);
  // Returns the bulk window for the link to `node`. Requires: `node` is not this node.
  BulkWindow& bulk_window(NodeId node) { return bulk_windows_.try_emplace(node, bulk_window_bytes_).first->second; }
  // Accounts for bulk and publish bytes that are being sent to another node, and returns the batch to add them to.
  ShardBatch& on_sent(ShardAddress to, BulkWindow& window, std::int64_t bulk_bytes, std::int64_t publish_bytes);

  NodeId node_;
  ShardIndex self_;
  std::vector<ShardBatch> batches_;
  RemoteBatches remote_batches_;
  // Batches filled in this step; sent before remote_batches_.
  std::vector<std::pair<ShardAddress, ShardBatch>> full_batches_;
  RemoteBatches::value_type* last_remote_ = nullptr;  // the last used entry of remote_batches_, or null
  std::size_t usual_items_ = 0;                       // decaying maximum of recent list lengths, for reserving capacity
  std::vector<std::pair<ShardAddress, std::int64_t>> owed_credit_;
  PublishWindows windows_;
  std::int64_t bulk_window_bytes_;
  std::size_t peer_batch_bytes_;
  std::map<NodeId, BulkWindow> bulk_windows_;
  Instant now_ms_ = 0;
  std::uint64_t generation_ = 0;
  std::vector<NodeId> announced_unreachable_;
  broker::PeerStates announced_peers_;
  UnhealthyDisks announced_unhealthy_disks_;
  std::vector<NodeId> connection_resets_;
};

}  // namespace warren::shard
