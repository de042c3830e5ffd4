// The secret input of keyed hashes and of the generator of secrets.
#pragma once

#include <array>
#include <cstdint>

namespace warren {

// A secret 128-bit key that must never reach a client. A node gets it from the operating system; tests and simulators
// choose their own.
using RandomKey = std::array<std::uint64_t, 2>;

}  // namespace warren
