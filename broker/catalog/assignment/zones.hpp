// Zones: groups of nodes that may fail together, such as a rack or a data centre (NodeDefinition::zone).
#pragma once

#include <span>

#include "broker/definitions/definitions.hpp"

namespace warren::broker {

class ReplicatedCatalog;

// A node without a zone shares none with another node.
inline bool are_in_one_zone(const NodeDefinition& one, const NodeDefinition& other) {
  return one.id == other.id || (!one.zone.empty() && one.zone == other.zone);
}

// Sorts the candidates for further copies of a queue, so that each is from a zone with the fewest copies so far. Equal
// ones keep their order. Requires: the catalog has the candidates.
void order_by_zones(const ReplicatedCatalog& catalog, NodeId owner, std::span<const NodeId> mirrors,
                    std::span<NodeId> candidates);

}  // namespace warren::broker
