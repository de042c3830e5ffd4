#include "broker/access/login_token.hpp"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <array>
#include <charconv>

#include "base/check.hpp"

namespace warren::access {

std::string TokenSigner::sign(const LoginClaim& claim) const {
  std::string token;
  for (const char byte : claim.user) token += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  token += fmt::format(".{}", claim.end_s);
  const std::string text = fmt::format("{} token {} {}", purpose, token, password_hash);
  std::array<unsigned char, 32> signature{};
  WARREN_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                    reinterpret_cast<const unsigned char*>(text.data()), text.size(), signature.data(), nullptr),
               "OpenSSL computes an HMAC");
  return fmt::format("{}.{:02x}", token, fmt::join(signature, ""));
}

bool TokenSigner::has_signed(std::string_view token) const {
  const std::string expected = sign(claim_of(token));
  return expected.size() == token.size() && CRYPTO_memcmp(expected.data(), token.data(), token.size()) == 0;
}

// Invalid digits give another claim, and so a token that differs from the signed one.
LoginClaim claim_of(std::string_view token) {
  const std::size_t dot = token.find('.');
  if (dot == std::string_view::npos) return {};
  LoginClaim claim;
  for (std::string_view digits = token.substr(0, dot); digits.size() >= 2; digits.remove_prefix(2)) {
    unsigned byte = 0;
    std::from_chars(digits.data(), digits.data() + 2, byte, 16);
    claim.user += static_cast<char>(byte);
  }
  std::from_chars(token.data() + dot + 1, token.data() + token.size(), claim.end_s);
  return claim;
}

}  // namespace warren::access
