// UTF-8 (RFC 3629). Names of queues and other objects may contain arbitrary bytes; most formats accept only valid text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace warren {

// U+FFFD, which stands for a byte that is not valid.
inline constexpr std::string_view kUtf8Replacement = "\xef\xbf\xbd";

// Returns the length of the valid sequence at the start of the text, or 0 if it is truncated, overlong, a surrogate or
// above U+10FFFF. Requires: the text is not empty.
inline std::size_t utf8_sequence_bytes(std::string_view text) {
  const auto byte = [&](std::size_t at) { return static_cast<std::uint8_t>(text[at]); };
  const std::uint8_t first = byte(0);
  if (first < 0x80) return 1;
  const std::size_t bytes = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || bytes > text.size()) return 0;
  for (std::size_t at = 1; at < bytes; ++at)
    if ((byte(at) & 0xc0) != 0x80) return 0;
  const std::uint8_t second = byte(1);
  const bool longer_than_needed = (first == 0xe0 && second < 0xa0) || (first == 0xf0 && second < 0x90);
  const bool beyond = (first == 0xed && second >= 0xa0) || (first == 0xf4 && second >= 0x90);
  return longer_than_needed || beyond ? 0 : bytes;
}

inline bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t bytes = utf8_sequence_bytes(text);
    if (bytes == 0) return false;
    text.remove_prefix(bytes);
  }
  return true;
}

// Returns the text if it has at most `bytes_max` bytes. Otherwise cuts it between two characters and appends "...",
// within that limit. Requires: bytes_max >= 3.
std::string shortened_text(std::string_view text, std::size_t bytes_max);

// Returns the length of the control character at the beginning of the text, or zero. That includes U+0080 to U+009F:
// terminals read U+009B as the start of a control sequence. Requires: the text is not empty.
std::size_t control_character_bytes(std::string_view text);

// Replaces control characters with \xNN, so that names cannot forge lines or control a terminal. Characters in `kept`
// stay unchanged.
std::string printable_text(std::string_view text, std::string_view kept = {});
// Like printable_text(), but keeps line feeds and tabs.
inline std::string printable_lines(std::string_view text) { return printable_text(text, "\n\t"); }

}  // namespace warren
