// Password hashes: salted, in RabbitMQ's text form, so that definitions can be exchanged with RabbitMQ.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace warren {

// RabbitMQ's names for the algorithms of password hashes.
inline constexpr std::string_view kPasswordSha256 = "rabbit_password_hashing_sha256";
inline constexpr std::string_view kPasswordSha512 = "rabbit_password_hashing_sha512";
inline constexpr std::string_view kPasswordMd5 = "rabbit_password_hashing_md5";
// The name of a slow hash that RabbitMQ does not support: PBKDF2-HMAC-SHA256 applied to a SHA-256, SHA-512 or MD5
// password hash.
inline constexpr std::string_view kPasswordPbkdf2 = "warren_password_hashing_pbkdf2_sha256";

// The iteration count of new slow hashes, and the maximum that a valid hash may specify.
inline constexpr std::uint32_t kPbkdf2Iterations = 600'000;
inline constexpr std::uint32_t kPbkdf2IterationsMax = 2'000'000;
using SlowHashSalt = std::array<std::uint32_t, 4>;

// Returns base64 of the salt (4 bytes, big-endian) followed by SHA-256 of salt and password. Requires: a random salt.
std::string hash_password(std::string_view password, std::uint32_t salt);

// Derives a slow (PBKDF2) password hash from a fast one. This takes long, so a shard must not call it. Requires:
// is_fast_hash(), a random salt, and 1 to kPbkdf2IterationsMax iterations.
std::string slow_hash_of(std::string_view fast_hash, const SlowHashSalt& salt,
                         std::uint32_t iterations = kPbkdf2Iterations);

// Return whether a password hash is a fast one (RabbitMQ's) or a slow one (PBKDF2). Both are false for an invalid hash.
bool is_fast_hash(std::string_view hash);
bool is_slow_hash(std::string_view hash);

// Returns the name of the hash's algorithm, which follows from its length, or an empty string for an invalid hash.
std::string_view hashing_algorithm(std::string_view hash);

// Returns whether the hash, of any of the algorithms, belongs to this password, in constant time. An empty password and
// an undecodable hash never match. A shard must not call it with a slow hash.
bool password_matches(std::string_view hash, std::string_view password);

}  // namespace warren
