#include "server/peers/peer_network.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "base/check.hpp"

namespace warren::server {

namespace asio = boost::asio;
using cluster::ConnectionPurpose;
using cluster::PeerFrame;

PeerNetwork::PeerNetwork(asio::io_context& io, PeerSettings settings, PeerEvents events)
    : context_{io, std::move(settings.identity), settings.incarnation, std::move(events), settings.shards},
      rpc_(context_),
      acceptor_(io, context_.identity, settings.listen_address, settings.port,
                {[this](std::shared_ptr<FrameSocket> socket, ConnectionPurpose purpose, const std::string& name) {
                   on_accepted(std::move(socket), purpose, name);
                 },
                 [this](LogLine line) { context_.events.log(std::move(line)); },
                 [this](const std::string& name, const std::string& why) { on_refused(name, why); }}) {
  WARREN_CHECK(context_.incarnation != 0, "a process has an incarnation");
}

PeerNetwork::~PeerNetwork() { close(); }

void PeerNetwork::set_self(NodeId self, std::uint64_t cluster) {
  context_.self = self;
  context_.cluster = cluster;
  for (const auto& [node, peer] : peers_) peer->start();
}

void PeerNetwork::set_peers(const std::vector<PeerAddress>& peers) {
  // A new node may have taken over the name of a former one that is still listed.
  const auto is_former = [&](const PeerAddress& address) {
    return std::any_of(peers.begin(), peers.end(), [&](const PeerAddress& other) {
      return address.name == other.name && address.node < other.node;
    });
  };
  const auto named = [&](const RemoteNode& peer) {
    return std::any_of(peers.begin(), peers.end(), [&](const PeerAddress& address) {
      return address.node == peer.address().node && address.name == peer.address().name && !is_former(address);
    });
  };
  std::vector<NodeId> gone;
  for (const auto& [node, peer] : peers_)
    if (!named(*peer)) gone.push_back(node);
  for (const NodeId node : gone) drop_peer(node);
  for (const PeerAddress& address : peers) {
    if (address.node == context_.self || address.name == context_.identity.name || is_former(address)) continue;
    std::shared_ptr<RemoteNode>& peer = peers_[address.node];
    if (peer) {
      peer->update(address);
    } else {
      peer = std::make_shared<RemoteNode>(context_, address);
      peer->start();
    }
  }
}

void PeerNetwork::drop_peer(NodeId node) {
  const auto found = peers_.find(node);
  const std::shared_ptr<RemoteNode> peer = found->second;
  peers_.erase(found);
  peer->reset();
  peer->close();
  // The caller may be this peer's event handler.
  asio::post(context_.io, [peer] {});
}

void PeerNetwork::send_control(NodeId to, std::string_view bytes) {
  if (const auto found = peers_.find(to); found != peers_.end()) found->second->send_control(bytes);
}

void PeerNetwork::send_control_now(std::string_view bytes) {
  const FrameBytes frame = make_frame(PeerFrame::control, bytes);
  for (const auto& [node, peer] : peers_) peer->send_control_now(frame);
}

void PeerNetwork::send_batch(NodeId to, ShardIndex to_shard, const shard::ShardBatch& batch) {
  if (const auto found = peers_.find(to); found != peers_.end()) return found->second->send_batch(to_shard, batch);
  // Callers wait for a response or for this event.
  asio::post(context_.io, [this, alive = std::weak_ptr(context_.alive), to] {
    if (alive.lock()) context_.events.on_reset(to, true);
  });
}

void PeerNetwork::reset(NodeId node) {
  if (const auto found = peers_.find(node); found != peers_.end()) found->second->reset();
}

void PeerNetwork::call(std::string host, std::uint16_t port, std::string request, int timeout_ms, RpcHandler outcome) {
  rpc_.call({std::move(host), port, {}, std::chrono::milliseconds(timeout_ms)}, std::move(request), std::move(outcome));
}

RemoteNode* PeerNetwork::find_peer(const std::string& name) {
  for (const auto& [node, peer] : peers_)
    if (peer->address().name == name) return peer.get();
  return nullptr;
}

void PeerNetwork::on_accepted(std::shared_ptr<FrameSocket> socket, ConnectionPurpose purpose, const std::string& name) {
  if (purpose == ConnectionPurpose::rpc) return rpc_.accept(std::move(socket));
  RemoteNode* peer = find_peer(name);
  std::string refusal;
  if (!context_.self) {
    refusal = fmt::format("node {} is not a member of a cluster yet", context_.identity.name);
  } else if (peer == nullptr) {
    refusal = fmt::format("node {} has no member {} in its cluster", context_.identity.name, cluster::printable(name));
  } else if (name >= context_.identity.name) {
    refusal = fmt::format("node {} must connect to node {}, not the other way round", context_.identity.name,
                          cluster::printable(name));
  }
  if (refusal.empty()) return peer->set_connection(purpose, std::move(socket));
  socket->send(make_frame(PeerFrame::rejection, refusal));
  socket->close_when_written();
}

// The name is not authenticated, so it says nothing about a peer that is connected.
void PeerNetwork::on_refused(const std::string& name, const std::string& why) {
  if (name.empty()) return nameless_refusal_.set(why);
  if (RemoteNode* peer = find_peer(name); peer != nullptr && !peer->is_connected()) peer->refusal().set(why);
}

std::string PeerNetwork::refusal(const std::string& name) {
  RemoteNode* peer = find_peer(name);
  if (peer == nullptr || peer->is_connected()) return {};
  const std::string reason = peer->refusal().reason();
  const bool connects_to_this_node = name < context_.identity.name;
  return reason.empty() && connects_to_this_node ? nameless_refusal_.reason() : reason;
}

void PeerNetwork::on_secrets_changed() {
  rpc_.on_secrets_changed();
  for (const auto& [node, peer] : peers_) peer->on_secrets_changed();
}

void PeerNetwork::break_connections() {
  for (const auto& [node, peer] : peers_) peer->break_connections();
}

void PeerNetwork::close() {
  if (!context_.alive) return;
  context_.alive.reset();
  acceptor_.close();
  rpc_.close();
  for (const auto& [node, peer] : peers_) peer->close();
  // The caller may be a peer's event handler.
  asio::post(context_.io, [peers = std::exchange(peers_, {})] {});
}

}  // namespace warren::server
