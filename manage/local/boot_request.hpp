// The file `force_load` in a data directory, by which an operator tells a stopped node to start without its peers.
//
// The name is RabbitMQ's, and scripts create the file empty. `forget_cluster_node --offline` adds a line for each node
// that must then be removed: `forget NODE_ID INCARNATION`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"

namespace warren::manage {

struct ForgottenNode {
  NodeId id;
  // The node's last known incarnation; the node is not removed if it has run again since.
  std::uint64_t incarnation = 0;
};

struct BootRequest {
  std::vector<ForgottenNode> forgotten;
};

// Reads the file `force_load` in the data directory, ignoring unknown lines. Returns nullopt if it does not exist.
std::optional<BootRequest> read_boot_request(const std::string& data_dir);
// Adds the request to the file `force_load`, creating it if necessary, and fsyncs it. The error is a message for the
// operator.
Result<Done, std::string> add_boot_request(const std::string& data_dir, const BootRequest& request);
void remove_boot_request(const std::string& data_dir);

}  // namespace warren::manage
