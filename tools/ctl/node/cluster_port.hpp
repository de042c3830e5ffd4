// Reaches a node at its cluster port, from a machine or container that has the cluster secret but no node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "manage/local/run_directory.hpp"
#include "manage/secret/secret.hpp"
#include "tools/ctl/node/node_client.hpp"

namespace warren::ctl {

struct ClusterPort {
  std::string host;
  std::uint16_t port = 0;
  manage::ClusterSecrets secrets;  // the cluster secrets for authentication; never empty
};

// Returns the node's cluster port and the secret for it, or nullopt if no secret is found. The secret comes from
// `cookie` (the command line), RabbitMQ's environment variables, or the usual files in the home directory. The port is
// RABBITMQ_DIST_PORT, or else the default.
std::optional<ClusterPort> find_cluster_port(std::string_view node, const std::string& cookie,
                                             manage::GetEnv environment);

// Sends one request, encrypted unless the node runs version 0.6.0. A negative timeout disables the time limit. The
// error is `denied` if the node uses another cluster secret; its `is_starting` is set if the node does not accept
// requests yet. Requires: `request.node` is set.
Result<manage::AdminResult, ConnectError> call_cluster_port(const ClusterPort& to,
                                                            const manage::OperationRequest& request,
                                                            std::int64_t timeout_ms);

}  // namespace warren::ctl
