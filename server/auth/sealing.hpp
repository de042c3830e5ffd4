// Strings that only holders of a key can read or forge. OpenSSL does the cryptography.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/secret.hpp"

namespace warren::server {

// Encrypts with AES-256-GCM, a random nonce, and a key that is derived from `key` for this purpose alone.
std::string seal(const Secret& text, const Secret& key, std::string_view purpose);
// None: the bytes were not sealed with this key and purpose, or were changed.
std::optional<Secret> unseal(std::string_view sealed, const Secret& key, std::string_view purpose);

}  // namespace warren::server
