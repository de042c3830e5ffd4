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

PeerNetwork::PeerNetwork(const std::vector<asio::io_context*>& threads, PeerSettings settings, PeerEvents events)
    : context_{*threads.front(), std::move(settings.identity), settings.incarnation, std::move(events),
               static_cast<ShardIndex>(threads.size())},
      rpc_(context_),
      acceptor_(context_.io, context_.identity, settings.listen_address, settings.port,
                {[this](std::shared_ptr<FrameSocket> socket, const cluster::Hello& hello) {
                   on_accepted(std::move(socket), hello);
                 },
                 [this](LogLine line) { context_.events.log(std::move(line)); },
                 [this](const std::string& name, const cluster::PeerError& why) { on_refused(name, why); }}) {
  WARREN_CHECK(context_.incarnation != 0, "a process has an incarnation");
  for (ShardIndex shard = 0; shard < context_.shards; ++shard) {
    PeerContext of_thread{*threads[shard], context_.identity, context_.incarnation, context_.events, context_.shards};
    lanes_.push_back(std::make_unique<ShardLanes>(std::move(of_thread), shard, lanes_, lane_requests()));
  }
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
    if (const auto found = peers_.find(address.node); found != peers_.end())
      found->second->update(address);
    else
      add_peer(address);
  }
}

void PeerNetwork::add_peer(const PeerAddress& address) {
  RemoteNode::StreamHandler handler;
  handler.on_reset = [this, node = address.node](bool has_ended) { reset_lanes(node, has_ended); };
  handler.on_agreed = [this](const AgreedStream& stream) {
    for_all_shards([stream](ShardLanes& lanes) { lanes.open(stream); });
  };
  StreamAgreement& agreement = agreements_.try_emplace(address.node, context_.incarnation).first->second;
  const auto peer = std::make_shared<RemoteNode>(context_, address, agreement, std::move(handler));
  peers_.emplace(address.node, peer);
  peer->start();
}

void PeerNetwork::drop_peer(NodeId node) {
  const auto found = peers_.find(node);
  const std::shared_ptr<RemoteNode> peer = found->second;
  peers_.erase(found);
  peer->close();
  peer->reset_stream();
  reset(node);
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

// ---- batches ----

void PeerNetwork::send_batch(NodeId to, ShardIndex to_shard, const shard::ShardBatch& batch) {
  lanes_[batch.from]->send(to, to_shard, batch);
}

void PeerNetwork::reset(NodeId node) {
  run_later([this, node] {
    if (const auto found = peers_.find(node); found != peers_.end()) found->second->reset_stream();
    reset_lanes(node, false);
  });
}

void PeerNetwork::reset_lanes(NodeId node, bool has_ended) {
  for_all_shards([node, has_ended](ShardLanes& lanes) { lanes.reset(node, has_ended); });
}

ShardLanes::Requests PeerNetwork::lane_requests() {
  ShardLanes::Requests requests;
  requests.reset = [this](NodeId node, const std::string& why) {
    run_later([this, node, why] {
      const auto found = peers_.find(node);
      if (found == peers_.end()) return;
      context_.events.log({fmt::format("peer: node {}: {}; resetting the stream", found->second->address().name, why),
                           LogLevel::warning});
      reset(node);
    });
  };
  // The sender waits for a response, or for this event.
  requests.check_peer = [this](NodeId node) {
    run_later([this, node] {
      if (!peers_.contains(node)) reset_lanes(node, true);
    });
  };
  return requests;
}

void PeerNetwork::run_later(std::function<void()> call) {
  lanes_.front()->run([call = std::move(call)](ShardLanes&) { call(); });
}

// The first shard comes last, because what it does may lead to the next call of this function.
void PeerNetwork::for_all_shards(const std::function<void(ShardLanes&)>& call) {
  for (std::size_t shard = 1; shard < lanes_.size(); ++shard) lanes_[shard]->run(call);
  call(*lanes_.front());
}

// ---- requests, and new connections ----

void PeerNetwork::call(std::string host, std::uint16_t port, std::string request, int timeout_ms, RpcHandler outcome) {
  rpc_.call({std::move(host), port, {}, std::chrono::milliseconds(timeout_ms)}, std::move(request), std::move(outcome));
}

RemoteNode* PeerNetwork::find_peer(const std::string& name) {
  for (const auto& [node, peer] : peers_)
    if (peer->address().name == name) return peer.get();
  return nullptr;
}

void PeerNetwork::on_accepted(std::shared_ptr<FrameSocket> socket, const cluster::Hello& hello) {
  if (hello.purpose == ConnectionPurpose::rpc) return rpc_.accept(std::move(socket));
  const std::string& name = hello.name;
  RemoteNode* peer = find_peer(name);
  std::string refusal;
  if (!context_.self) {
    refusal = fmt::format("node {} is not a member of a cluster yet", context_.identity.name);
  } else if (peer == nullptr) {
    refusal = fmt::format("node {} has no member {} in its cluster", context_.identity.name, cluster::printable(name));
  } else if (name >= context_.identity.name) {
    refusal = fmt::format("node {} must connect to node {}, not the other way round", context_.identity.name,
                          cluster::printable(name));
  } else if (hello.purpose == ConnectionPurpose::control && peer->is_from_second_process(*socket)) {
    refusal = cluster::rejection_of(cluster::PeerError::Kind::second_process).text;
  }
  if (!refusal.empty()) {
    socket->send(make_frame(PeerFrame::rejection, refusal));
    return socket->close_when_written();
  }
  if (hello.purpose == ConnectionPurpose::control) return peer->set_socket(std::move(socket));
  ShardLanes& receiver = *lanes_[hello.lane % lanes_.size()];
  receiver.run([node = peer->address().node, lane = hello.lane, moved = socket->move_to(receiver.io())](
                   ShardLanes& lanes) mutable { lanes.set_socket(node, lane, std::move(moved)); });
}

// The name is not authenticated, so it says nothing about a peer that is connected.
void PeerNetwork::on_refused(const std::string& name, const cluster::PeerError& why) {
  const cluster::PeerError marked{why.text + std::string(cluster::kUnverified)};
  if (name.empty()) return nameless_refusal_.set(marked);
  if (RemoteNode* peer = find_peer(name); peer != nullptr && !peer->is_connected())
    peer->unverified_refusal().set(marked);
}

std::optional<cluster::PeerError> PeerNetwork::refusal(const std::string& name) {
  RemoteNode* peer = find_peer(name);
  if (peer == nullptr || peer->is_connected()) return {};
  std::optional<cluster::PeerError> reason = peer->refusal().reason();
  if (!reason) reason = peer->unverified_refusal().reason();
  const bool connects_to_this_node = name < context_.identity.name;
  return !reason && connects_to_this_node ? nameless_refusal_.reason() : reason;
}

void PeerNetwork::on_secrets_changed() {
  rpc_.on_secrets_changed();
  for (const auto& [node, peer] : peers_) peer->on_secrets_changed();
  for_all_shards([secrets = context_.identity.secrets()](ShardLanes& lanes) { lanes.set_secrets(secrets); });
}

void PeerNetwork::break_connections() {
  for (const auto& [node, peer] : peers_) peer->reconnect();
  for_all_shards([](ShardLanes& lanes) { lanes.reconnect(); });
}

void PeerNetwork::close() {
  if (!context_.alive) return;
  context_.alive.reset();
  acceptor_.close();
  rpc_.close();
  for (const std::unique_ptr<ShardLanes>& lanes : lanes_) lanes->close();
  for (const auto& [node, peer] : peers_) peer->close();
  // The caller may be a peer's event handler.
  asio::post(context_.io, [peers = std::exchange(peers_, {})] {});
}

}  // namespace warren::server
