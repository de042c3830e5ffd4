// UTF-8 (RFC 3629). Names of queues and other objects may have any bytes; most formats accept only valid text.
#pragma once

#include <string>
#include <string_view>

namespace warren::manage::utf8 {

inline constexpr std::string_view kReplacement = "\xef\xbf\xbd";  // U+FFFD

// Replaces control characters with \xNN, so that names cannot forge lines or control a terminal.
std::string printable_text(std::string_view text);

}  // namespace warren::manage::utf8
