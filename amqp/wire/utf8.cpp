#include "amqp/wire/utf8.hpp"

#include "base/utf8.hpp"

namespace warren::amqp {

bool is_utf8_beyond_ascii(std::string_view text) {
  while (!text.empty()) {
    const std::size_t bytes = utf8_sequence_bytes(text);
    if (bytes == 0) return false;
    text.remove_prefix(bytes);
  }
  return true;
}

}  // namespace warren::amqp
