// Erlang's portable hash. RabbitMQ's hash exchanges route by it, and its HTTP API names bindings by it.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "amqp/table.hpp"

namespace warren::amqp {

// erlang:phash2/1 keeps these bits of the hash.
inline constexpr std::uint32_t kErlangHashMask = (1 << 27) - 1;

// These functions return Erlang's erlang:phash2(Term, 1 bsl 32), where Term is a binary, a list of binaries, or a field
// value without its type tag, respectively.
std::uint32_t erlang_hash_of_text(std::string_view text);
std::uint32_t erlang_hash_of_texts(std::span<const std::string_view> texts);
std::uint32_t erlang_hash_of_value(const Value& value);
// Returns Erlang's phash2 of the table as RabbitMQ represents it: a list of {Name, Type, Value}. The order of the
// entries affects the hash.
std::uint32_t erlang_hash(const Table& table);

}  // namespace warren::amqp
