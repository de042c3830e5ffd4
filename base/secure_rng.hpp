// Random values that a client must not be able to guess, for state machines. The driver supplies the key.
#pragma once

#include <cstdint>

#include "base/random_key.hpp"

namespace warren {

// A generator of unguessable random values. Each is the SHA-256 of the key and a counter, so no results reveal another,
// and the same key repeats the same sequence. A call takes about a microsecond; use Rng for choices that need no
// secrecy.
class SecureRng {
 public:
  explicit SecureRng(const RandomKey& key) : key_(key) {}

  // Returns 128 new random bits.
  RandomKey next();

 private:
  RandomKey key_;
  std::uint64_t counter_ = 0;  // the number of results so far
};

}  // namespace warren
