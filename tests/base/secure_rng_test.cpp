#include "base/secure_rng.hpp"

#include <doctest/doctest.h>

namespace warren::secure_rng_test {

// The expected values were computed with Python's hashlib.
TEST_CASE("SecureRng returns SHA-256 of its key and a counter") {
  SecureRng rng({1, 2});
  CHECK(rng.next() == RandomKey{0xf6b05aeed2802be9, 0x454998dc2867283d});
  CHECK(rng.next() == RandomKey{0x2201f3450f7e23ad, 0xd4a35618dbad4b57});
  CHECK(SecureRng({1, 3}).next() != SecureRng({1, 2}).next());
}

}  // namespace warren::secure_rng_test
