// Prints WALs.
#pragma once

#include <cstddef>
#include <string_view>

#include "persist/file.hpp"
#include "tools/logdump/text.hpp"

namespace warren::logdump {

// Prints one segment file. Reports corrupt parts and continues after them. Uses memory for the largest batch. Returns
// false if something is corrupt or unreadable.
bool dump_wal_file(persist::Directory& directory, std::string_view name, std::size_t quote_max, const Print& print);

// Prints all segments in a directory, in order for each shard. Returns false if something is corrupt or unreadable.
bool dump_wal_directory(persist::Directory& directory, std::size_t quote_max, const Print& print);

}  // namespace warren::logdump
