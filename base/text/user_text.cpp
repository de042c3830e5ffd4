#include "base/text/user_text.hpp"

#include <fmt/core.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <utility>

#include "base/text/utf8.hpp"

namespace warren {
namespace {

std::string_view shown_name(std::string_view path) { return path == kStandardInput ? "standard input" : path; }

FileError system_error(std::string_view path) {
  const int error = errno;
  return {error == ENOENT || error == ENOTDIR ? FileError::Kind::missing : FileError::Kind::unreadable,
          fmt::format("cannot read {}: {}", shown_name(path), std::strerror(error))};
}

FileError too_large(std::string_view path, std::size_t bytes_max) {
  const std::string limit =
      bytes_max % (1 << 20) == 0 ? fmt::format("{} MiB", bytes_max >> 20) : fmt::format("{} bytes", bytes_max);
  return {FileError::Kind::too_large, fmt::format("{} is larger than the limit of {}", shown_name(path), limit)};
}

FileContent read_open_file(std::FILE* file, std::string_view path, std::size_t bytes_max) {
  struct stat about {};
  if (::fstat(::fileno(file), &about) == 0 && std::cmp_greater(about.st_size, bytes_max))
    return too_large(path, bytes_max);
  std::string bytes;
  std::array<char, 64 << 10> part{};
  while (const std::size_t count = std::fread(part.data(), 1, part.size(), file)) {
    if (bytes.append(part.data(), count).size() > bytes_max) return too_large(path, bytes_max);
  }
  if (std::ferror(file) != 0) return system_error(path);
  return bytes;
}

}  // namespace

FileContent read_file_bytes(const std::string& path, std::size_t bytes_max) {
  if (path == kStandardInput) return read_open_file(stdin, path, bytes_max);
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), std::fclose);
  if (file == nullptr) return system_error(path);
  return read_open_file(file.get(), path, bytes_max);
}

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
                       fmt::format("{}:{}: this line is not valid UTF-8 text; save the file as UTF-8", shown_name(path),
                                   number)};
    if (line.ends_with('\r')) line.remove_suffix(1);
    text += line;
    if (end != rest.npos) text += '\n';
  }
  return text;
}

}  // namespace warren
