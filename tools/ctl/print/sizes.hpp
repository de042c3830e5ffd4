// Numbers of bytes in the unit that the user wants.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace warren::ctl {

// Whether the unit is bytes, kb, mb, gb or tb. The units are powers of 1000.
bool is_size_unit(std::string_view unit);

// Formats a size, as in "1.5000 gb". An unknown unit is treated as gb.
std::string size_text(std::int64_t bytes, std::string_view unit);

}  // namespace warren::ctl
