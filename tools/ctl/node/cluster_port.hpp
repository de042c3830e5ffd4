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
  manage::ClusterSecrets secrets;  // not empty
};

// Takes the secret from `cookie` of the command line, the variables of RabbitMQ, or the usual files in the home
// directory. The port is RABBITMQ_DIST_PORT, or else the default. Returns nullopt if there is no secret.
std::optional<ClusterPort> find_cluster_port(std::string_view node, const std::string& cookie,
                                             manage::GetEnv environment);

// Sends one request, encrypted unless the node runs version 0.6.0. A negative timeout means none. The error is `denied`
// if the node uses another cluster secret, and has `is_starting` if the node does not accept requests yet. Requires:
// `request.node` is set.
Result<manage::AdminResult, ConnectError> call_cluster_port(const ClusterPort& to,
                                                            const manage::OperationRequest& request,
                                                            std::int64_t timeout_ms);

}  // namespace warren::ctl
