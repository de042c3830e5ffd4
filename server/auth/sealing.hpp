// Authenticated encryption of strings, with OpenSSL: only holders of the key can read or create them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/secret.hpp"

namespace warren::server {

// Encrypts with AES-256-GCM, a random nonce, and a key that is derived from `key` for this purpose alone.
std::string seal(const Secret& text, const Secret& key, std::string_view purpose);
// Returns nullopt if the bytes were not sealed with this key and purpose, or were modified.
std::optional<Secret> unseal(std::string_view sealed, const Secret& key, std::string_view purpose);

}  // namespace warren::server
