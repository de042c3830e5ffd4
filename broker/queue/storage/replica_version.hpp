// How recent a replica of a queue is, and how far that information can be trusted. Elections compare these values
// (docs/internals/election.md).
#pragma once

#include <compare>
#include <cstdint>

#include "base/ids.hpp"
#include "broker/queue/storage/varint.hpp"

namespace warren::broker {

// Identifies the last replication batch that a replica has applied without gaps. It corresponds to Raft's last log term
// and index, and is compared in the same way: epoch 67, batch 0 is more recent than epoch 1, batch 900, because the
// owner of epoch 67 began with every confirmed message. Zero: the replica has never caught up with an owner.
struct ReplicaVersion {
  Epoch epoch = {};
  std::uint64_t batch = 0;  // batch number within the epoch; 0 stands for the owner's initial contents
  friend constexpr auto operator<=>(const ReplicaVersion&, const ReplicaVersion&) = default;
};

// How far a replica's version can be trusted. Raft assumes that a disk keeps everything that was fsynced, but Warren
// does not. The numeric values are sent between nodes.
enum class Trust : std::uint8_t {
  // The replica was loaded from disk. The disk may have silently lost its last writes, or be an old snapshot, so the
  // replica may once have acknowledged more than its version says.
  unverified,
  // The replica has caught up with an owner, or has become the owner, since this process started. Its version covers
  // everything that it has ever acknowledged.
  verified,
  // The replica is known to lack messages that its version covers. This state survives restarts, and ends when the
  // replica catches up with an owner.
  damaged,
};

struct ReplicaState {
  ReplicaVersion version = {};
  Trust trust = Trust::unverified;
  friend constexpr bool operator==(const ReplicaState&, const ReplicaState&) = default;
};

// The state of a replica whose messages were dropped. The replica may have acknowledged batches, so it counts as
// damaged, not as merely out of date.
inline constexpr ReplicaState kDroppedReplica{{}, Trust::damaged};

// Appends the on-disk form of a replica's state: epoch, batch, and one octet that says whether the replica is damaged.
inline void append_replica_state(ByteBuffer& out, const ReplicaState& state) {
  append_varint(out, state.version.epoch.value);
  append_varint(out, state.version.batch);
  *out.extend(1) = state.trust == Trust::damaged ? 1 : 0;
}

// Decodes a replica's state from disk, so the result is never Trust::verified. The caller must check reader.ok().
inline ReplicaState read_replica_state(VarintReader& reader) {
  const ReplicaVersion version{Epoch(reader.varint()), reader.varint()};
  return {version, reader.octet() == 0 ? Trust::unverified : Trust::damaged};
}

}  // namespace warren::broker
