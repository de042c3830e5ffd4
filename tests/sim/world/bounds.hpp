// Checks the bytes in each place where a shard lets messages wait.
#pragma once

#include <cstddef>

#include "shard/shard.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim {

// A place may exceed its threshold by the input that was accepted before the threshold took effect.
inline void check_waiting_bytes(const shard::Shard& shard, SimContext& sim) {
  constexpr std::size_t kOvershootBytes = 1 << 20;
  for (const shard::WaitingBytes& waiting : shard.waiting_bytes())
    if (waiting.bytes > waiting.ceiling_bytes + kOvershootBytes)
      sim.fail("bounds", "{}: {} bytes are waiting, and the threshold is {}", waiting.place, waiting.bytes,
               waiting.ceiling_bytes);
}

}  // namespace warren::sim
