// Formats results as Erlang terms, for `--formatter erlang` and `eval`.
#pragma once

#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::ctl {

// Formats an atom: rabbit@host, or 'rabbit@a-b' if the name needs quotes.
std::string erlang_atom(std::string_view name);
// Formats a list of strings as atoms: [a,b].
std::string erlang_atoms(const JsonList& names);
// Formats a JSON value. A string becomes a binary, an object a list of {name,Value}, and null `undefined`.
std::string erlang_term(const JsonValue& value);
// Formats the result of cluster_status as the Erlang term that RabbitMQ has kept stable for scripts since 3.7.
std::string erlang_cluster_status(const JsonMap& status);
// Turns an error of RabbitMQ such as "{:not_clustered, 'Text.'}" into "Text. (not_clustered)", a bare atom into a
// sentence, and binaries into JSON strings. Other messages are unchanged.
std::string without_error_term(std::string_view message);

}  // namespace warren::ctl
