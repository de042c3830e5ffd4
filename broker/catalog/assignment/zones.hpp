// Zones: groups of nodes that may fail together, such as a rack or a data centre (NodeDefinition::zone).
#pragma once

#include <span>

#include "broker/definitions/definitions.hpp"

namespace warren::broker {

class ReplicatedCatalog;

// Whether two nodes are in the same zone. A node without a zone shares no zone with any other node.
inline bool are_in_one_zone(const NodeDefinition& one, const NodeDefinition& other) {
  return one.id == other.id || (!one.zone.empty() && one.zone == other.zone);
}

// Sorts the candidates for a queue's additional replicas, so that each comes from a zone with the fewest replicas so
// far. The sort is stable. Requires: the catalog contains the candidates.
void order_by_zones(const ReplicatedCatalog& catalog, NodeId owner, std::span<const NodeId> mirrors,
                    std::span<NodeId> candidates);

}  // namespace warren::broker
