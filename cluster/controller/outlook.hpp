// What a node does while other nodes are absent, as decided by ClusterShape::outlook().
#pragma once

#include <cstdint>

namespace warren::cluster {

// What a node does while other nodes are absent, ordered from best to worst.
enum class Outlook : std::uint8_t {
  continues,          // the node reaches a majority that includes a disc node
  disc_node_alone,    // the disc node of a two-node cluster continues alone, in a new generation
  without_disc_node,  // the node reaches a majority, but definitions cannot be changed
  // The ram node of a two-node cluster continues alone in a new generation, and cannot change definitions.
  ram_node_alone,
  pauses,  // cluster_partition_handling closes the node's client connections
  waits,   // the node serves its own queues, until the missing nodes return or an operator intervenes
};

constexpr bool continues_alone(Outlook outlook) {
  return outlook == Outlook::disc_node_alone || outlook == Outlook::ram_node_alone;
}

}  // namespace warren::cluster
