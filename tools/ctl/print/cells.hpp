// Formats values as cells of a table.
#pragma once

#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::ctl {

// Formats a value as a table cell. An absent value is empty, a list is [a, b], and a map is [{"k","v"}]. Control
// characters are escaped, because they would break the table.
std::string cell(const JsonValue& value);

// Returns the text's length in Unicode code points.
std::size_t width(std::string_view text);

}  // namespace warren::ctl
