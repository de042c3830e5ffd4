// Forwards operator requests to other nodes with the same cluster secret, members or not, and runs the requests that
// they forward.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <string>

#include "manage/protocol/request.hpp"
#include "server/admin/control_socket.hpp"
#include "server/peers/peer_network.hpp"
#include "server/settings/cluster_settings.hpp"

namespace warren::server {

// Exchanges operator requests with other nodes, on the PeerNetwork's thread. Requires: the PeerNetwork outlives it.
class RequestForwarder {
 public:
  using RunHandler = std::function<void(const manage::OperationRequest&, ResultHandler)>;

  // `context`: the io_context of the PeerNetwork's thread.
  RequestForwarder(PeerNetwork& peers, boost::asio::io_context& context) : peers_(peers), context_(context) {}

  // Sets the handler for requests from other nodes. Until it is set, they are rejected.
  void set_run(RunHandler run) { run_ = std::move(run); }
  // Called when the node is about to restart. Later requests get the same error as on a starting node.
  void on_restart() { is_restarting_ = true; }
  // Sends the request to the node at `to`, and calls `answer` once. Requests and results are limited to kRpcBytesMax,
  // and a result must arrive within two minutes.
  void forward(const manage::OperationRequest& request, const cluster::SeedAddress& to, ResultHandler answer);
  // Runs a request that another node has forwarded. Returns false if the RPC is not an operator request.
  bool on_rpc(std::uint64_t rpc_id, const std::string& bytes);

 private:
  PeerNetwork& peers_;
  boost::asio::io_context& context_;
  RunHandler run_;
  bool is_restarting_ = false;
};

}  // namespace warren::server
