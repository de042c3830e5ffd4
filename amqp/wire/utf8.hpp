// UTF-8 validation for names.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

namespace warren::amqp {

// Validates UTF-8, as the slow path of is_utf8(). Rejects surrogates, code points above U+10FFFF and overlong forms.
bool is_utf8_beyond_ascii(std::string_view text);

// Returns whether the bytes are UTF-8. Names are nearly always ASCII, which is checked eight bytes at a time.
inline bool is_utf8(std::string_view text) {
  constexpr std::uint64_t kHighBits = 0x8080808080808080ull;
  std::uint64_t seen = 0;
  const char* at = text.data();
  std::size_t left = text.size();
  for (; left >= sizeof seen; left -= sizeof seen, at += sizeof seen) {
    std::uint64_t eight;
    std::memcpy(&eight, at, sizeof eight);
    seen |= eight;
  }
  for (; left > 0; --left, ++at) seen |= static_cast<std::uint8_t>(*at);
  return (seen & kHighBits) == 0 || is_utf8_beyond_ascii(text);
}

}  // namespace warren::amqp
