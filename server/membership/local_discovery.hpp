// Lists the nodes of this machine in files of the run directory, so that new nodes with one cluster name find each
// other.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/settings/cluster_settings.hpp"

namespace warren::server {

struct LocalNode {
  std::string name;
  std::string cluster_name;
  std::string host;
  std::uint16_t port = 0;  // the cluster port
  std::int64_t pid = 0;
};

// Publishes the address of this node. Errors are ignored: nodes with configured seeds do not need the file.
void register_node(const std::string& run_dir, const LocalNode& node);
// Removes the published address of node `name`, unless another process has since published that name.
void unregister_node(const std::string& run_dir, const std::string& name);
// Returns the registered nodes whose processes are running.
std::vector<LocalNode> registered_nodes(const std::string& run_dir);

// Resolves a seed that an operator gives as NAME, NAME:PORT or HOST:PORT. If no port is given, uses the port that the
// named node has published on this machine, or else `default_port`.
cluster::SeedAddress resolve_seed(const std::string& named, const std::string& run_dir, std::uint16_t default_port);

}  // namespace warren::server
