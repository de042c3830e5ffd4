// How recent a copy of a replicated queue is, and whether that can be relied on. Elections compare these values
// (docs/internals/election.md).
#pragma once

#include <compare>
#include <cstdint>

#include "base/ids.hpp"
#include "broker/queue/storage/varint.hpp"

namespace warren::broker {

// The last batch of an owner that a copy has applied while it had all earlier ones. It plays the part of Raft's last
// log term and index, and is compared in the same way: epoch 67, batch 0 is more recent than epoch 1, batch 900,
// because the owner of epoch 67 began with every confirmed message. Zero: the copy has never caught up with an owner.
struct Stamp {
  Epoch epoch = {};
  std::uint64_t batch = 0;  // the owner counts its batches in each epoch; 0: the contents with which it began
  friend constexpr auto operator<=>(const Stamp&, const Stamp&) = default;
};

// Raft assumes that a disk keeps what it has synced. Warren does not, so each stamp comes with a statement of how far
// it can be believed. The values are sent between nodes.
enum class Trust : std::uint8_t {
  // The copy comes from the disk. That may have lost its last writes unnoticed, or be an old snapshot, so the copy may
  // once have acknowledged more than its stamp says.
  unverified,
  // The copy has caught up with an owner, or has become the owner, since this process started. Its stamp covers all
  // that it has ever acknowledged.
  verified,
  // The copy is known to lack messages that its stamp covers. This outlasts restarts, and ends with a catch-up.
  damaged,
};

struct CopyState {
  Stamp stamp = {};
  Trust trust = Trust::unverified;
  friend constexpr bool operator==(const CopyState&, const CopyState&) = default;
};

// The state of a copy whose messages were dropped. It may have acknowledged batches, so it counts as damaged, not as
// merely old.
inline constexpr CopyState kDroppedCopy{{}, Trust::damaged};

// The form on disk: epoch, batch, and one octet that says whether the copy is damaged.
inline void append_copy_state(ByteBuffer& out, const CopyState& state) {
  append_varint(out, state.stamp.epoch.value);
  append_varint(out, state.stamp.batch);
  *out.extend(1) = state.trust == Trust::damaged ? 1 : 0;
}

// The result comes from a disk, and so is never verified. The caller checks the reader.
inline CopyState read_copy_state(VarintReader& reader) {
  const Stamp stamp{Epoch(reader.varint()), reader.varint()};
  return {stamp, reader.octet() == 0 ? Trust::unverified : Trust::damaged};
}

}  // namespace warren::broker
