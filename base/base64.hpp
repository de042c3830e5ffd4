// Base64 (RFC 4648).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warren {

// Decodes Base64, ignoring the white space with which `base64` and MIME wrap lines. Returns nullopt for invalid input.
std::optional<std::string> decode_base64(std::string_view wrapped);
std::string encode_base64(std::string_view bytes);

// Decodes the URL-safe variant of Base64, which allows neither padding nor white space (RFC 7515, 2).
std::optional<std::string> decode_base64url(std::string_view text);
std::string encode_base64url(std::string_view bytes);

}  // namespace warren
