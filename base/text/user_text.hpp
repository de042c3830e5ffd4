// Decodes the files that users write: configuration, definitions, passwords and secrets.
#pragma once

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
  std::string text;  // the error message, which names the file and the cause
};

using FileContent = Result<std::string, FileError>;

// The path that stands for standard input.
inline constexpr std::string_view kStandardInput = "-";
// Returns the file's name for use in messages: the path, or "standard input" for kStandardInput.
std::string_view shown_file_name(std::string_view path);

// Converts the contents of a user's file to UTF-8 without a byte order mark, in which every line ends with a single
// line feed. Any other encoding or line ending, and any NUL byte, is an error that names `path` and the line. If
// `bytes` is already an error, it is returned unchanged.
FileContent to_user_text(FileContent bytes, std::string_view path);

}  // namespace warren
