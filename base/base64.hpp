// Base64 (RFC 4648).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warren {

// Ignores white space, with which `base64` and MIME wrap lines. Returns none for invalid text.
std::optional<std::string> decode_base64(std::string_view wrapped);
std::string encode_base64(std::string_view bytes);

// The alphabet for URLs, without padding and white space (RFC 7515, 2).
std::optional<std::string> decode_base64url(std::string_view text);
std::string encode_base64url(std::string_view bytes);

}  // namespace warren
