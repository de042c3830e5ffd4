// Numbers the epochs of queues. Message positions on disk are derived from them. Two generations must therefore never
// assign the same epoch to a queue, even if two nodes force a recovery from the same log.
#pragma once

#include <cstdint>

#include "base/ids.hpp"
#include "base/limits.hpp"
#include "broker/catalog/definitions.hpp"

namespace warren::broker {

// Every new queue has this epoch, in all generations.
inline constexpr Epoch kFirstEpoch{1};

// A log assigns every kEpochStride-th epoch, starting at its offset. Offset 0 belongs to the log that the cluster began
// with, one offset to each member that starts a generation, and the last one to a member that starts a generation from
// its own.
inline constexpr std::uint64_t kEpochStride = limits::kNodesMax + 2;

constexpr std::uint64_t epoch_offset_of(NodeId founder) { return 1 + (founder.value - 1) % limits::kNodesMax; }

// Returns the offset of a generation that `founder` starts from a log with offset `previous`, which other nodes may
// continue.
std::uint64_t next_epoch_offset(std::uint64_t previous, NodeId founder);

// Returns the first epoch above `behind` with that offset.
Epoch next_epoch(Epoch behind, std::uint64_t offset);

// Returns the offset of the log that has assigned the epoch.
constexpr std::uint64_t offset_of(Epoch epoch) { return (epoch.value - 1) % kEpochStride; }

}  // namespace warren::broker
