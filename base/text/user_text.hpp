// Reads the files that users write: configuration, definitions, passwords and secrets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace warren {

struct FileError {
  enum class Kind : std::uint8_t {
    missing,     // there is no such file
    unreadable,  // for example for lack of permission, or because it is a directory
    too_large,
    not_utf8,
  };
  Kind kind = Kind::missing;
  std::string text;  // names the file and the cause
};

using FileContent = Result<std::string, FileError>;

// As a path.
inline constexpr std::string_view kStandardInput = "-";
// The limit for configuration files, keys and passwords.
inline constexpr std::size_t kSettingsFileBytesMax = 16 << 20;

// Returns the bytes of a file as they are. Never reads much more than `bytes_max`, even from an endless pipe.
FileContent read_file_bytes(const std::string& path, std::size_t bytes_max);

// Turns what a user has saved into text: UTF-8 without a byte order mark, in which every line ends with a line feed
// alone. Any other encoding and any NUL byte is an error, which names `path` and the line. Passes on an earlier error.
FileContent to_user_text(FileContent bytes, std::string_view path);

inline FileContent read_user_text(const std::string& path, std::size_t bytes_max) {
  return to_user_text(read_file_bytes(path, bytes_max), path);
}

}  // namespace warren
