// Percent-encoding in paths and queries (RFC 3986).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warren {

// Replaces each %XX. Returns none if one is incomplete.
std::optional<std::string> decode_percent(std::string_view text);
// Decodes the text of a form, in which '+' is a space. Invalid escapes are kept.
std::string decode_form(std::string_view text);
// Escapes everything but letters, digits, '-', '_', '.' and '~'.
std::string encode_percent(std::string_view text);

}  // namespace warren
