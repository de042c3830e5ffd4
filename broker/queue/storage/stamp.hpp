// How recent a copy of a replicated queue is, and whether that can be relied on (decision 72).
#pragma once

#include <compare>
#include <cstdint>

#include "base/ids.hpp"
#include "broker/queue/storage/varint.hpp"

namespace warren::broker {

// The last batch of an owner that a copy has applied while it had all earlier ones. It plays the part of Raft's last
// log term and index. Zero: the copy has never caught up with an owner.
struct Stamp {
  Epoch epoch = {};
  std::uint64_t batch = 0;  // the owner counts its batches in each epoch; 0: the contents with which it began
  friend constexpr auto operator<=>(const Stamp&, const Stamp&) = default;
};

// The values are sent between nodes.
enum class Trust : std::uint8_t {
  // The copy comes from the disk. That may have lost its last writes unnoticed, or be an old snapshot, so the copy may
  // once have acknowledged more than its stamp says.
  unverified,
  // It has caught up with an owner, or has become the owner, since this process started.
  verified,
  // It is known to lack messages that its stamp covers. This outlasts restarts.
  damaged,
};

struct CopyState {
  Stamp stamp = {};
  Trust trust = Trust::unverified;
  friend constexpr bool operator==(const CopyState&, const CopyState&) = default;
};

// The state of a copy whose messages were dropped.
inline constexpr CopyState kDroppedCopy{{}, Trust::damaged};

// The form on disk: epoch, batch, and one octet that says whether the copy is damaged.
inline void append_copy_state(ByteBuffer& out, const CopyState& state) {
  append_varint(out, state.stamp.epoch.value);
  append_varint(out, state.stamp.batch);
  *out.extend(1) = state.trust == Trust::damaged ? 1 : 0;
}

// The result is never verified. The caller checks the reader.
inline CopyState read_copy_state(VarintReader& reader) {
  const Stamp stamp{Epoch(reader.varint()), reader.varint()};
  return {stamp, reader.octet() == 0 ? Trust::unverified : Trust::damaged};
}

}  // namespace warren::broker
