#include "server/peers/peer_driver.hpp"

#include <boost/asio/post.hpp>
#include <utility>

#include "base/features.hpp"
#include "server/admin/node_admin.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

std::vector<boost::asio::io_context*> contexts_of(const std::vector<std::unique_ptr<ShardThread>>& threads) {
  std::vector<boost::asio::io_context*> contexts;
  for (const std::unique_ptr<ShardThread>& thread : threads) contexts.push_back(&thread->context());
  return contexts;
}

}  // namespace

PeerDriver::PeerDriver(const cluster::NodeIdentity& identity, PeerSettings settings,
                       const std::vector<std::unique_ptr<ShardThread>>& threads, const DiskMonitor& disk)
    : identity_(identity),
      threads_(threads),
      disk_(disk),
      heartbeat_(settings.heartbeat),
      peers_(contexts_of(threads), with_encryption_rule(std::move(settings)), events()) {
  follow_feature_level();
  peers_.set_self(identity.self, identity.generation);
}

PeerSettings PeerDriver::with_encryption_rule(PeerSettings settings) {
  settings.identity.accepts_old_peers = [this] { return accepts_old_peers_.load(); };
  return settings;
}

void PeerDriver::follow_feature_level() {
  if (accepts_old_peers_ && threads_.front()->shard().catalog().feature_level() >= kEncryptedPeers.level)
    accepts_old_peers_ = false;
}

PeerEvents PeerDriver::events() {
  PeerEvents events;
  events.on_control = [this](NodeId from, std::string bytes) {
    threads_.front()->run_input(shard::ControlReceived{from, std::move(bytes)});
  };
  events.on_batch = [this](NodeId from, ShardIndex to, shard::ShardBatch batch) {
    threads_[to]->run_input(shard::PeerBatchReceived{from, std::move(batch)});
  };
  events.on_reset = [this](NodeId node, ShardIndex shard, bool ended) {
    threads_[shard]->run_input(shard::PeerReset{node, ended});
  };
  events.on_port_refused = [this](NodeId node, std::uint64_t incarnation) {
    threads_.front()->run_input(shard::PortRefused{node, incarnation});
  };
  events.on_connected = [this](NodeId node, std::uint64_t incarnation) {
    threads_.front()->run_input(shard::PeerConnected{node, incarnation});
  };
  events.on_rpc = [this](std::uint64_t rpc_id, std::string request) {
    if (admin_->on_rpc(rpc_id, request)) return;
    threads_.front()->run_input(shard::RpcReceived{rpc_id, std::move(request)});
  };
  events.log = [](const LogLine& line) { log(line); };
  events.has_urgent_clients = [this](ShardIndex shard) {
    return threads_[shard]->pacing.has_short_turns(read_instant());
  };
  return events;
}

void PeerDriver::set_admin(NodeAdmin& admin, std::function<void(bool)> serving) {
  admin_ = &admin;
  on_serving_changed_ = std::move(serving);
}

void PeerDriver::apply_effects(ShardIndex from, shard::ShardEffects& effects) {
  if (from == shard::kControllerShard) apply_controller_effects(effects);
  for (const shard::SendToPeer& send : effects.peer_batches) peers_.send_batch(send.node, send.to, send.batch);
  // The messages are not kept until the next step.
  effects.peer_batches.clear();
  if (effects.query_results.empty()) return;
  auto report = [this, results = std::move(effects.query_results)]() mutable {
    admin_->on_query_results(std::move(results));
  };
  if (from == shard::kControllerShard) return report();
  boost::asio::post(threads_.front()->context(), std::move(report));
}

void PeerDriver::start_heartbeat_thread() {
  std::vector<DiskCalls*> shards;
  for (const std::unique_ptr<ShardThread>& thread : threads_) shards.push_back(&thread->disk_calls());
  HeartbeatThread::Calls calls{
      .send = [this](cluster::DiskStatus disk) { peers_.send_control_now(cluster::encode(cluster::KeepAlive{disk})); },
      .report = [this](cluster::DiskStatus disk) { threads_.front()->post_input(shard::DiskMeasured{disk}); }};
  heartbeat_thread_ = std::make_unique<HeartbeatThread>(std::move(shards), disk_, heartbeat_, std::move(calls));
}

void PeerDriver::apply_controller_effects(shard::ShardEffects& effects) {
  follow_feature_level();
  if (effects.peers) {
    std::vector<PeerAddress> peers;
    for (const broker::NodeDefinition& peer : *effects.peers)
      peers.push_back({peer.id, peer.name, peer.host, peer.cluster_port});
    peers_.set_peers(peers);
    if (!peers.empty() && !heartbeat_thread_) {
      start_heartbeat_thread();
      admin_->on_first_peers(*effects.peers);
    }
  }
  for (const NodeId node : effects.peer_resets) peers_.reset(node);
  for (auto& [to, bytes] : effects.control_messages) peers_.send_control(to, bytes);
  for (cluster::RpcReply& reply : effects.rpc_replies) peers_.reply(reply.rpc_id, reply.response);
  const std::uint64_t revision = threads_.front()->shard().catalog().revision().value;
  if (std::exchange(watched_revision_, revision) != revision && catalog_watcher_ && catalog_watcher_())
    catalog_watcher_ = nullptr;
  admin_->links().on_shard_stepped(effects.serving.has_value());
  if (!effects.admin_replies.empty()) admin_->on_replies(effects.admin_replies);
  admin_->registry_calls().take_responses(effects.registry_outputs);
  if (!effects.registry_outputs.empty() && deliver_to_registry_)
    deliver_to_registry_(std::exchange(effects.registry_outputs, {}));
  if (effects.refuse_clients)
    for (std::size_t shard = 1; shard < threads_.size(); ++shard)
      threads_[shard]->post_input(shard::RefuseClients{*effects.refuse_clients});
  if (!effects.serving) return;
  on_serving_changed_(*effects.serving);
  admin_->on_serving_changed(*effects.serving);
}

}  // namespace warren::server
