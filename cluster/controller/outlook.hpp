// What becomes of a node while other nodes are absent. ClusterShape::outlook() decides it.
#pragma once

#include <cstdint>

namespace warren::cluster {

// From best to worst.
enum class Outlook : std::uint8_t {
  continues,          // it reaches a majority that includes a disc node
  disc_node_alone,    // it begins a generation without the other node of its pair
  without_disc_node,  // it reaches a majority, but definitions cannot be changed
  ram_node_alone,     // it begins a generation without the disc node of its pair; definitions cannot be changed
  pauses,             // cluster_partition_handling closes its client connections
  waits,              // it serves the queues that it has, until the missing nodes return or an operator intervenes
};

constexpr bool continues_alone(Outlook outlook) {
  return outlook == Outlook::disc_node_alone || outlook == Outlook::ram_node_alone;
}

}  // namespace warren::cluster
