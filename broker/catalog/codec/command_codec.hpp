// Encodes catalog commands for log entries.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/definitions/commands.hpp"

namespace warren::broker {

// Encodes a command as a tag (base/record_tags) followed by numbered fields.
std::string encode(const Command& command);

// Decodes a command. Returns false if the bytes are invalid; `command` is then unspecified. Catalog::apply() decides
// whether the command can be executed.
bool decode(std::string_view bytes, Command& command);

// Returns why decode() would reject the encoded command, or none if it would accept it. A node stops when it cannot
// decode a committed log entry, so every command that contains outside input must pass this check before it is
// proposed.
std::optional<std::string> check_decodable(const Command& command);

}  // namespace warren::broker
