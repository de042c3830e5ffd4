// Prints bytes and numbers as Erlang does, for error texts that clients know from RabbitMQ.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace warren::amqp {

// Prints a binary as ~p does: <<"abc">> if it is printable, else <<1,2>>.
std::string erlang_binary(std::string_view bytes);

// Prints a binary as ~w does: always <<97,98>>.
std::string erlang_octets(std::string_view bytes);

// Prints a float as ~p does: the shortest digits that read back as the same number, "1.0e3" for 1000.0.
std::string erlang_float(double number);

// Returns "all octets = <<..>>", or for more than 16 octets "first 16 octets = <<..>>".
std::string octets_text(std::string_view payload);

// Like the overload above, for a payload of which only the start is available. `start` must contain at least 16 bytes,
// or the whole payload.
std::string octets_text(std::string_view start, std::size_t payload_bytes);

// Returns "cannot decode <<0,0>>" for arguments that do not decode, cut off to the length of a reply text. `arguments`
// is the payload after class and method.
std::string cannot_decode_text(std::string_view arguments);

}  // namespace warren::amqp
