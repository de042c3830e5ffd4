#include "base/text/user_text.hpp"

#include <fmt/core.h>

#include "base/text/utf8.hpp"

namespace warren {

std::string_view shown_file_name(std::string_view path) { return path == kStandardInput ? "standard input" : path; }

FileContent to_user_text(FileContent bytes, std::string_view path) {
  if (!bytes) return bytes;
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  std::string_view rest = *bytes;
  if (rest.starts_with(kByteOrderMark)) rest.remove_prefix(kByteOrderMark.size());
  std::string text;
  text.reserve(rest.size());
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::size_t end = rest.find('\n');
    std::string_view line = rest.substr(0, end);
    rest.remove_prefix(end == rest.npos ? rest.size() : end + 1);
    if (line.find('\0') != line.npos || !is_utf8(line))
      return FileError{FileError::Kind::not_utf8,
                       fmt::format("{}:{}: this line is not valid UTF-8 text; save the file as UTF-8",
                                   shown_file_name(path), number)};
    if (line.ends_with('\r')) line.remove_suffix(1);
    // A reader would take all that follows for a part of this line, for example of a comment.
    if (line.find('\r') != line.npos)
      return FileError{FileError::Kind::not_utf8, fmt::format("{}:{}: this line ends with a carriage return alone; "
                                                              "save the file as UTF-8 with Unix or Windows line ends",
                                                              shown_file_name(path), number)};
    text += line;
    if (end != rest.npos) text += '\n';
  }
  return text;
}

}  // namespace warren
