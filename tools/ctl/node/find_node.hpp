// Finds the node that the user means, and its run directory.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "manage/local/run_directory.hpp"

namespace warren::ctl {

// Returns the names of the nodes with a socket in one of the directories.
std::vector<std::string> all_nodes(const std::vector<std::string>& directories);

// Returns the name on the command line, else that of WARREN_NODENAME, RABBITMQ_NODE_NAME or RABBITMQ_NODENAME, else the
// only node with a socket on this machine, else the default name. A name without a host gets the running node's host,
// or this machine's, which is cut at the first dot unless `long_names` is set. "rabbit" also matches Warren's default
// node, unless a node by that name is running.
std::string resolve_node_name(const std::string& named, bool long_names, manage::GetEnv environment,
                              const std::vector<std::string>& directories);

// Returns the directory that contains the node's socket or pid file, or an empty string.
std::string find_run_directory(std::string_view node, const std::vector<std::string>& directories);

// Returns the error message for an unreachable node, with the results of all diagnostic checks.
std::string diagnostics(std::string_view node, std::string_view why, const std::vector<std::string>& directories);

// Returns the first of `directories` that exists but is inaccessible to the current user, or an empty string.
std::string find_closed_directory(const std::vector<std::string>& directories);

// Returns the error message for a node that this user may not access. `path`: its socket, or the inaccessible
// directory.
std::string permission_error(std::string_view node, const std::string& path);

}  // namespace warren::ctl
