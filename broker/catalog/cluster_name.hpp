// The name under which a cluster appears to clients, operators and other brokers.
#pragma once

#include <string_view>

#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Returns the name from set_cluster_name, or else `configured`, or else the name of the oldest node, so that all nodes
// agree. `configured`: this node's cluster_name setting, or empty if it is not set. The result is empty before the
// catalog has a node, and is valid until the catalog changes.
inline std::string_view cluster_name_of(const ReplicatedCatalog& catalog, std::string_view configured) {
  if (!catalog.cluster_name().empty()) return catalog.cluster_name();
  if (!configured.empty()) return configured;
  const NodeDefinition* oldest = nullptr;
  catalog.for_each_node([&](const NodeDefinition& node) {
    if (oldest == nullptr || node.id < oldest->id) oldest = &node;
  });
  return oldest == nullptr ? std::string_view() : std::string_view(oldest->name);
}

}  // namespace warren::broker
