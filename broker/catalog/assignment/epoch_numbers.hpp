// Numbers the epochs of queues (docs/internals/two-node-split.md).
//
// The position of a message is derived from its epoch, and must name that message for ever. But two nodes may both
// force a recovery from the same log, and then assign epochs without knowing of each other. If both took the next
// number, two different messages would get one position. So each generation uses only the epochs of its own *offset*:
// the first generation uses 1, 67, 133, and a generation founded by node 2 uses 3, 69, 135.
#pragma once

#include <cstdint>

#include "base/ids.hpp"
#include "base/limits.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

// The epoch with which every new queue starts, in all generations.
inline constexpr Epoch kFirstEpoch{1};

// The distance between the epochs that one Raft log assigns. Each log starts at its own offset, so that the sides of a
// split brain never assign the same epoch. Offset 0 belongs to the cluster's original log, and one offset to each
// member, for the generations that it founds. The last offset is for a member that founds a generation from one that it
// founded itself, because other nodes may continue the older generation.
inline constexpr std::uint64_t kEpochStride = limits::kNodesMax + 2;

constexpr std::uint64_t epoch_offset_of(NodeId founder) { return 1 + (founder.value - 1) % limits::kNodesMax; }

// Returns the epoch offset for a generation that `founder` starts. `previous` is the offset of the former log, which
// other nodes may continue.
std::uint64_t next_epoch_offset(std::uint64_t previous, NodeId founder);

// Returns the lowest epoch above `behind` that a log with this epoch offset may assign.
Epoch next_epoch(Epoch behind, std::uint64_t offset);

// Returns the epoch offset (see kEpochStride) of the Raft log that has assigned the epoch.
constexpr std::uint64_t offset_of(Epoch epoch) { return (epoch.value - 1) % kEpochStride; }

}  // namespace warren::broker
