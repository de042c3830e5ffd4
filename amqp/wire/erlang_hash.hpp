// Erlang's portable hash. RabbitMQ's hash exchanges route by it, and its HTTP API names bindings by it.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "amqp/table.hpp"

namespace warren::amqp {

// erlang:phash2/1 keeps these bits of the hash.
inline constexpr std::uint32_t kErlangHashMask = (1 << 27) - 1;

// These return erlang:phash2(Term, 1 bsl 32). The term is a binary, a list of binaries, or a value without its type.
std::uint32_t erlang_hash_of_text(std::string_view text);
std::uint32_t erlang_hash_of_texts(std::span<const std::string_view> texts);
std::uint32_t erlang_hash_of_value(const Value& value);
// The term is the table as RabbitMQ holds it: a list of {Name, Type, Value}. The order of the entries counts.
std::uint32_t erlang_hash(const Table& table);

}  // namespace warren::amqp
