// Formats values as cells of a table.
#pragma once

#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::ctl {

// An absent value is empty, a list is [a, b], a map is [{"k","v"}]. Control characters would break the table and are
// escaped.
std::string cell(const JsonValue& value);

// Counts characters as Unicode code points.
std::size_t width(std::string_view text);

}  // namespace warren::ctl
