#include "amqp/wire/utf8.hpp"

#include "base/text/utf8.hpp"

namespace warren::amqp {

bool is_utf8_beyond_ascii(std::string_view text) { return warren::is_utf8(text); }

}  // namespace warren::amqp
