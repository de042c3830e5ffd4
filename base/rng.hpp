// Random numbers for state machines. The driver supplies the seed.
#pragma once

#include <cstdint>

namespace warren {

// A small, fast random number generator that gives the same sequence on every platform (SplitMix64; Steele, Lea, Flood
// 2014). One result reveals all the others, so anything that a client must not guess comes from SecureRng.
class Rng {
 public:
  explicit constexpr Rng(std::uint64_t seed) : state_(seed) {}

  constexpr std::uint64_t next() {
    state_ += 0x9e3779b97f4a7c15ull;
    std::uint64_t z = state_;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ull;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebull;
    return z ^ (z >> 31);
  }

  // Returns a number below `bound`. Requires: bound > 0. The bias is below 2^-32 for the bounds used here.
  constexpr std::uint64_t below(std::uint64_t bound) { return next() % bound; }

  // Returns true once in `n` calls on average.
  constexpr bool one_in(std::uint64_t n) { return below(n) == 0; }

 private:
  std::uint64_t state_;
};

}  // namespace warren
