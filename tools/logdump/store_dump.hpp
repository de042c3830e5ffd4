// Prints a store, without changing it.
#pragma once

#include <cstddef>
#include <string>

#include "tools/logdump/text.hpp"

namespace warren::logdump {

// Prints every valid value, table by table in the order of keys. Reports corrupt values and continues after them.
// Returns false if something is corrupt, or if `path` contains no store that this version can read.
bool dump_store(const std::string& path, std::size_t quote_max, const Print& print);

}  // namespace warren::logdump
