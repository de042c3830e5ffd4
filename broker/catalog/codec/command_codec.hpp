// Encodes catalog commands for log entries.
#pragma once

#include <string>
#include <string_view>

#include "broker/definitions/commands.hpp"

namespace warren::broker {

// A tag (base/record_tags), then numbered fields.
std::string encode(const Command& command);

// Returns false if the bytes are not a valid command; `command` is then unspecified. Whether the command can be
// executed is for Catalog::apply to decide.
bool decode(std::string_view bytes, Command& command);

}  // namespace warren::broker
