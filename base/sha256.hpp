// SHA-256 (FIPS 180-4), for hashes that every node must compute alike and whose collisions nobody can find.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace warren {

using Sha256 = std::array<std::uint8_t, 32>;

// Returns the hash of the concatenated parts. Counts against the thread's work budgets.
Sha256 sha256(std::initializer_list<std::string_view> parts);

}  // namespace warren
