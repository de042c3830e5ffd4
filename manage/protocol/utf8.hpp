// UTF-8 (RFC 3629). Names of queues and other objects may have any bytes; most formats accept only valid text.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace warren::manage::utf8 {

inline constexpr std::string_view kReplacement = "\xef\xbf\xbd";  // U+FFFD

// Length of the valid sequence at the start of the text; 0 if it is invalid. Requires: the text is not empty.
std::size_t sequence_bytes(std::string_view text);

// Replaces control characters with \xNN, so that names cannot forge lines or control a terminal.
std::string printable_text(std::string_view text);

}  // namespace warren::manage::utf8
