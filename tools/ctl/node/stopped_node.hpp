// force_boot and `forget_cluster_node --offline` for a node whose process is not running. They leave a request in the
// node's data directory, which the node carries out at its next start.
#pragma once

#include <string>
#include <vector>

#include "manage/local/run_directory.hpp"
#include "manage/protocol/request.hpp"

namespace warren::ctl {

// Returns the directories in which the nodes of this machine may keep their data: those that RabbitMQ's variables
// name, those that nodes have recorded in their run directory, and the defaults of the service and of `warren`.
std::vector<std::string> possible_data_directories(manage::GetEnv environment);

// Selects the node's data directory. If the operator named no node, `node` is empty and there must be only one
// candidate.
Result<std::string, manage::AdminError> find_data_directory(const std::string& node,
                                                            const std::vector<std::string>& possible);

// Runs force_boot or forget_cluster_node on the data directory. The result is a sentence for the operator.
manage::AdminResult run_on_stopped_node(const manage::OperationRequest& request, const std::string& data_dir);

}  // namespace warren::ctl
