// Reads files that users specify, up to a size limit.
#pragma once

#include <cstddef>
#include <string>

#include "base/text/user_text.hpp"

namespace warren::manage {

// The maximum size of a configuration, key or password file.
inline constexpr std::size_t kSettingsFileBytesMax = 16 << 20;

// Returns the bytes of a file as they are. Never reads much more than `bytes_max`, even from an endless pipe.
FileContent read_file_bytes(const std::string& path, std::size_t bytes_max);

inline FileContent read_user_text(const std::string& path, std::size_t bytes_max) {
  return to_user_text(read_file_bytes(path, bytes_max), path);
}

}  // namespace warren::manage
