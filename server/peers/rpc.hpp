// One request and one response over a connection of their own, for nodes that need not be members of one cluster.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "server/peers/connector.hpp"
#include "server/peers/types.hpp"

namespace warren::server {

// The bytes of the response, or the reason why none arrived.
using RpcOutcome = Result<std::string, cluster::PeerError>;
using RpcHandler = std::function<void(RpcOutcome)>;

// Sends this node's RPC requests, and keeps requests from other nodes until they are answered.
class RpcEndpoint {
 public:
  // Requires: the context outlives the endpoint.
  explicit RpcEndpoint(PeerContext& context) : context_(context) {}

  // Sends a request. Calls `outcome` once, later, unless the endpoint is closed first.
  void call(ConnectTarget to, std::string request, RpcHandler outcome);
  // Takes an authenticated connection for one request.
  void accept(std::shared_ptr<FrameSocket> socket);
  // Answers a request that PeerEvents::on_rpc has reported. Does nothing if the peer has disconnected.
  void reply(std::uint64_t rpc_id, std::string_view response);
  // Closes the connections that could still send a request under a secret that this node no longer accepts.
  void on_secrets_changed();
  void close();

 private:
  struct OutboundCall;
  struct InboundCall {
    std::shared_ptr<FrameSocket> socket;
    std::shared_ptr<boost::asio::steady_timer> deadline;
    bool has_request = false;
  };

  void on_request(std::uint64_t rpc_id, cluster::PeerFrame kind, std::string_view payload);
  void drop_call(std::uint64_t rpc_id);

  PeerContext& context_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, InboundCall> inbound_calls_;
  std::map<std::uint64_t, std::shared_ptr<OutboundCall>> outbound_calls_;
};

}  // namespace warren::server
