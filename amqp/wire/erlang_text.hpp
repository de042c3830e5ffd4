// Prints bytes and numbers as Erlang does, for error texts that clients know from RabbitMQ.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace warren::amqp {

// Formats bytes as Erlang's ~p does: <<"abc">> if they are printable, else <<1,2>>.
std::string erlang_binary(std::string_view bytes);

// Formats bytes as Erlang's ~w does, always as numbers: <<97,98>>.
std::string erlang_octets(std::string_view bytes);

// Formats a number as Erlang's ~p does: the shortest digits that read back as the same number, "1.0e3" for 1000.0.
std::string erlang_float(double number);

// Quotes a payload for an error text: "all octets = <<..>>", or for more than 16 octets "first 16 octets = <<..>>".
std::string octets_text(std::string_view payload);

// Quotes a payload of `payload_bytes` for an error text when only its start is available. Requires: `start` contains at
// least 16 bytes, or the whole payload.
std::string octets_text(std::string_view start, std::size_t payload_bytes);

// Returns "cannot decode <<0,0>>" for arguments that do not decode, cut off to the length of a reply text. `arguments`
// is the payload after class and method.
std::string cannot_decode_text(std::string_view arguments);

}  // namespace warren::amqp
