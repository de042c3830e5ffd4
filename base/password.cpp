#include "base/password.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

#include "base/base64.hpp"
#include "base/bytes.hpp"
#include "base/check.hpp"

namespace warren {
namespace {

constexpr std::size_t kSaltBytes = 4;

struct Algorithm {
  std::string_view name;
  const EVP_MD* (*digest)();
  std::size_t digest_bytes;

  constexpr std::size_t hash_bytes() const { return kSaltBytes + digest_bytes; }
  // Base64 encodes three bytes as four characters, and pads the last ones.
  constexpr std::size_t text_bytes() const { return (hash_bytes() + 2) / 3 * 4; }
  constexpr std::size_t padding() const { return text_bytes() / 4 * 3 - hash_bytes(); }
};

constexpr std::array<Algorithm, 3> kAlgorithms{
    {{kPasswordSha256, EVP_sha256, 32}, {kPasswordSha512, EVP_sha512, 64}, {kPasswordMd5, EVP_md5, 16}}};
constexpr const Algorithm& kSha256 = kAlgorithms[0];

// Room for the longest hash with its padding, and for its text with a final zero.
constexpr std::size_t kHashBytesMax = 69;
constexpr std::size_t kTextBytesMax = 92;
static_assert(kAlgorithms[1].hash_bytes() + kAlgorithms[1].padding() == kHashBytesMax);
static_assert(kAlgorithms[1].text_bytes() == kTextBytesMax);

using Hash = std::array<unsigned char, kHashBytesMax>;

// Replaces what follows the salt by the digest of salt and password. Returns false if this OpenSSL lacks the algorithm.
bool add_digest(const Algorithm& algorithm, std::string_view password, Hash& hash) {
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  const bool done = context != nullptr && EVP_DigestInit_ex(context, algorithm.digest(), nullptr) == 1 &&
                    EVP_DigestUpdate(context, hash.data(), kSaltBytes) == 1 &&
                    EVP_DigestUpdate(context, password.data(), password.size()) == 1 &&
                    EVP_DigestFinal_ex(context, hash.data() + kSaltBytes, nullptr) == 1;
  EVP_MD_CTX_free(context);
  return done;
}

struct DecodedHash {
  const Algorithm* algorithm = nullptr;
  Hash bytes{};
};

std::optional<DecodedHash> decode(std::string_view text) {
  for (const Algorithm& algorithm : kAlgorithms) {
    if (text.size() != algorithm.text_bytes()) continue;
    const std::size_t digits = text.size() - algorithm.padding();
    if (text.substr(digits).find_first_not_of('=') != text.npos || text.substr(0, digits).find('=') != text.npos)
      return {};
    DecodedHash decoded{&algorithm, {}};
    const int bytes = EVP_DecodeBlock(decoded.bytes.data(), reinterpret_cast<const unsigned char*>(text.data()),
                                      static_cast<int>(text.size()));
    if (bytes != static_cast<int>(algorithm.hash_bytes() + algorithm.padding())) return {};
    return decoded;
  }
  return {};
}

// A slow hash is base64 of: the index of the fast hash's algorithm (1 byte) and the iterations (3 bytes), the salt of
// the fast hash, its own salt, and the key that PBKDF2 derives from the fast hash. Numbers are big-endian.
constexpr std::size_t kFastSaltAt = 4;
constexpr std::size_t kSlowSaltAt = kFastSaltAt + kSaltBytes;
constexpr std::size_t kKeyAt = kSlowSaltAt + sizeof(SlowHashSalt);
constexpr std::size_t kKeyBytes = 32;
constexpr std::size_t kSlowTextBytes = (kKeyAt + kKeyBytes + 2) / 3 * 4;
constexpr int kIterationBits = 24;
static_assert(kPbkdf2IterationsMax < 1u << kIterationBits);

struct SlowHash {
  const Algorithm* fast_algorithm = nullptr;
  std::uint32_t iterations = 0;
  std::string bytes;
};

std::optional<SlowHash> decode_slow(std::string_view text) {
  const std::optional<std::string> bytes = text.size() == kSlowTextBytes ? decode_base64(text) : std::nullopt;
  if (!bytes || bytes->size() != kKeyAt + kKeyBytes) return {};
  const auto head = load_big<std::uint32_t>(bytes->data());
  const std::uint32_t index = head >> kIterationBits;
  const std::uint32_t iterations = head - (index << kIterationBits);
  if (index >= kAlgorithms.size() || iterations == 0 || iterations > kPbkdf2IterationsMax) return {};
  return SlowHash{&kAlgorithms[index], iterations, *bytes};
}

// Replaces the key by that of the fast hash.
void derive_key(const Hash& fast, SlowHash& slow) {
  auto* const bytes = reinterpret_cast<unsigned char*>(slow.bytes.data());
  const int done =
      PKCS5_PBKDF2_HMAC(reinterpret_cast<const char*>(fast.data()), static_cast<int>(slow.fast_algorithm->hash_bytes()),
                        bytes + kSlowSaltAt, sizeof(SlowHashSalt), static_cast<int>(slow.iterations), EVP_sha256(),
                        kKeyBytes, bytes + kKeyAt);
  WARREN_CHECK(done == 1, "PBKDF2 is available");
}

bool slow_hash_matches(const SlowHash& stored, std::string_view password) {
  Hash fast{};
  std::copy_n(stored.bytes.data() + kFastSaltAt, kSaltBytes, reinterpret_cast<char*>(fast.data()));
  if (!add_digest(*stored.fast_algorithm, password, fast)) return false;
  SlowHash expected = stored;
  derive_key(fast, expected);
  return CRYPTO_memcmp(stored.bytes.data(), expected.bytes.data(), stored.bytes.size()) == 0;
}

}  // namespace

std::string hash_password(std::string_view password, std::uint32_t salt) {
  Hash hash{};
  store_big(reinterpret_cast<char*>(hash.data()), salt);
  WARREN_CHECK(add_digest(kSha256, password, hash), "SHA-256 is available");
  std::array<unsigned char, kTextBytesMax + 1> text{};  // EVP_EncodeBlock appends a zero byte
  EVP_EncodeBlock(text.data(), hash.data(), static_cast<int>(kSha256.hash_bytes()));
  return {reinterpret_cast<const char*>(text.data()), kSha256.text_bytes()};
}

std::string slow_hash_of(std::string_view fast_hash, const SlowHashSalt& salt, std::uint32_t iterations) {
  const std::optional<DecodedHash> fast = decode(fast_hash);
  WARREN_CHECK(fast.has_value(), "a slow hash is made of a valid fast hash");
  SlowHash slow{fast->algorithm, iterations, std::string(kKeyAt + kKeyBytes, '\0')};
  const auto index = static_cast<std::uint32_t>(fast->algorithm - kAlgorithms.data());
  store_big(slow.bytes.data(), index << kIterationBits | iterations);
  std::copy_n(reinterpret_cast<const char*>(fast->bytes.data()), kSaltBytes, slow.bytes.data() + kFastSaltAt);
  for (std::size_t i = 0; i < salt.size(); ++i)
    store_big(slow.bytes.data() + kSlowSaltAt + i * sizeof salt[i], salt[i]);
  derive_key(fast->bytes, slow);
  return encode_base64(slow.bytes);
}

bool is_fast_hash(std::string_view hash) { return decode(hash).has_value(); }

bool is_slow_hash(std::string_view hash) { return decode_slow(hash).has_value(); }

std::string_view hashing_algorithm(std::string_view hash) {
  if (is_slow_hash(hash)) return kPasswordPbkdf2;
  const std::optional<DecodedHash> decoded = decode(hash);
  return decoded ? decoded->algorithm->name : std::string_view();
}

bool password_matches(std::string_view hash, std::string_view password) {
  if (password.empty()) return false;
  if (const std::optional<SlowHash> slow = decode_slow(hash)) return slow_hash_matches(*slow, password);
  const std::optional<DecodedHash> decoded = decode(hash);
  if (!decoded) return false;
  Hash expected = decoded->bytes;
  return add_digest(*decoded->algorithm, password, expected) &&
         CRYPTO_memcmp(decoded->bytes.data(), expected.data(), decoded->algorithm->hash_bytes()) == 0;
}

}  // namespace warren
