// Quarantines damaged bytes: copies them to a separate file for later analysis.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "persist/file.hpp"
#include "persist/wal/wal.hpp"

namespace warren::persist {

// Copies bytes of a file to a new file `name`, unless that exists.
IoResult quarantine_bytes(Directory& directory, std::string_view file, std::uint64_t offset, std::uint64_t bytes,
                          const std::string& name);

// Quarantines corruption: copies the damaged bytes to `damaged-<shard>-<lsn>`, unless that file exists; nothing deletes
// it. Copies nothing if the file with the bytes is missing or unreadable. Returns the log text with the damage and the
// name of the copy.
std::string quarantine(Directory& directory, std::uint32_t shard, const WalCorruption& damage);

}  // namespace warren::persist
