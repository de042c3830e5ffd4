// Connects to a node through its control socket.
#pragma once

#include <string>
#include <vector>

#include "tools/ctl/node/cluster_port.hpp"
#include "tools/ctl/node/node_client.hpp"

namespace warren::ctl {

class SocketNodeClient : public NodeClient {
 public:
  SocketNodeClient(std::string node, std::vector<std::string> directories, std::optional<ClusterPort> port = {})
      : node_(std::move(node)), directories_(std::move(directories)), port_(std::move(port)) {}

  const std::string& name() const override { return node_; }
  // Sends a request and returns the result. Waits up to ten seconds if the node's process runs without a socket,
  // because it is restarting. A node on another machine is reached through a local node, or else at its cluster port.
  Result<manage::AdminResult, ConnectError> send_request(const manage::OperationRequest& request,
                                                         std::int64_t timeout_ms) override;
  std::optional<std::int64_t> pid() override;
  std::optional<std::int64_t> read_pid(const std::string& file) override;
  bool is_running(std::int64_t process) override;
  std::int64_t now_ms() override;
  void pause_ms(std::int64_t time_ms) override;

 private:
  // Sends the request through nodes on this machine. Returns nullopt if none is running.
  std::optional<Result<manage::AdminResult, ConnectError>> send_through_others(manage::OperationRequest request,
                                                                               std::int64_t timeout_ms);
  // Sends the request to the cluster port. Requires: a port was given to the constructor.
  Result<manage::AdminResult, ConnectError> send_to_port(manage::OperationRequest request, std::int64_t timeout_ms);

  std::string node_;
  std::vector<std::string> directories_;
  std::optional<ClusterPort> port_;
};

}  // namespace warren::ctl
