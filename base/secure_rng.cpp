#include "base/secure_rng.hpp"

#include <openssl/evp.h>

#include <array>
#include <cstring>

#include "base/check.hpp"

namespace warren {

RandomKey SecureRng::next() {
  const std::array<std::uint64_t, 3> input{key_[0], key_[1], counter_++};
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  const bool is_done = EVP_Digest(input.data(), sizeof input, digest.data(), nullptr, EVP_sha256(), nullptr) == 1;
  WARREN_CHECK(is_done, "OpenSSL provides SHA-256");
  RandomKey result{};
  std::memcpy(result.data(), digest.data(), sizeof result);
  return result;
}

}  // namespace warren
