// Sends the shards' messages to peers, and passes received ones to the shards.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/peers/heartbeat_thread.hpp"
#include "server/peers/peer_network.hpp"
#include "shard/shard_io.hpp"

namespace warren::server {

class NodeAdmin;
class ShardThread;

// Connects the shards to the PeerNetwork. Each shard sends and receives batches on its own thread. All other functions,
// except the constructor, run on the first shard's thread.
class PeerDriver {
 public:
  // Opens the cluster port. Throws std::runtime_error with a message if it cannot. Requires: `threads` and `disk`
  // outlive the driver, and no thread has started.
  PeerDriver(const cluster::NodeIdentity& identity, PeerSettings settings,
             const std::vector<std::unique_ptr<ShardThread>>& threads, const DiskMonitor& disk);

  std::uint16_t port() const { return peers_.port(); }
  // Sends a shard's messages to peers. Called on that shard's thread.
  void apply_effects(ShardIndex from, shard::ShardEffects& effects);
  // Sets the NodeAdmin that handles administrative requests. `serving` is called on the first shard's thread, with
  // whether clients may connect. Must be called before any thread starts.
  void set_admin(NodeAdmin& admin, std::function<void(bool)> serving);
  // Sets the callback that receives the service registry's outputs, on the first shard's thread. Must be called before
  // any thread starts.
  void set_registry(std::function<void(std::vector<registry::Output>)> deliver) {
    deliver_to_registry_ = std::move(deliver);
  }
  // Calls `watcher` after each change of the catalog, before operators get their replies, until `watcher` returns true.
  void watch_catalog(std::function<bool()> watcher) { catalog_watcher_ = std::move(watcher); }
  // Stops the heartbeat thread. Must be called before the DiskMonitor is destroyed. Requires: the shard threads have
  // ended.
  void stop_heartbeats() { heartbeat_thread_.reset(); }
  PeerNetwork& peers() { return peers_; }

 private:
  void apply_controller_effects(shard::ShardEffects& effects);
  PeerEvents events();
  PeerSettings with_encryption_rule(PeerSettings settings);
  void follow_feature_level();
  void start_heartbeat_thread();

  const cluster::NodeIdentity identity_;
  const std::vector<std::unique_ptr<ShardThread>>& threads_;
  const DiskMonitor& disk_;
  NodeAdmin* admin_ = nullptr;
  std::function<void(bool)> on_serving_changed_;
  // Receives the service registry's outputs; null if the registry is disabled.
  std::function<void(std::vector<registry::Output>)> deliver_to_registry_;
  std::function<bool()> catalog_watcher_;
  std::uint64_t watched_revision_ = 0;
  const std::chrono::milliseconds heartbeat_;
  std::atomic<bool> accepts_old_peers_ = true;
  PeerNetwork peers_;
  std::unique_ptr<HeartbeatThread> heartbeat_thread_;  // null until the node has peers
};

}  // namespace warren::server
