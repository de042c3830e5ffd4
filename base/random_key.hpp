// The secret input of keyed hashes and of the generator of secrets.
#pragma once

#include <array>
#include <cstdint>

namespace warren {

// 128 bits that must never reach a client. A node gets them from the operating system; tests and simulators choose
// them.
using RandomKey = std::array<std::uint64_t, 2>;

}  // namespace warren
