// What a node does while other nodes are absent, as decided by ClusterShape::outlook().
#pragma once

#include <cstdint>

namespace warren::cluster {

// Ordered from best to worst.
enum class Outlook : std::uint8_t {
  continues,          // the node reaches a majority that includes a disc node
  disc_node_alone,    // the disc node begins a generation without the other node of its pair
  without_disc_node,  // the node reaches a majority, but definitions cannot be changed
  ram_node_alone,     // the ram node begins a generation without its pair's disc node; definitions cannot be changed
  pauses,             // cluster_partition_handling closes the node's client connections
  waits,              // the node serves its own queues, until the missing nodes return or an operator intervenes
};

constexpr bool continues_alone(Outlook outlook) {
  return outlook == Outlook::disc_node_alone || outlook == Outlook::ram_node_alone;
}

}  // namespace warren::cluster
