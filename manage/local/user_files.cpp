#include "manage/local/user_files.hpp"

#include <fmt/core.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <utility>

namespace warren::manage {
namespace {

FileError system_error(std::string_view path) {
  const int error = errno;
  return {error == ENOENT || error == ENOTDIR ? FileError::Kind::missing : FileError::Kind::unreadable,
          fmt::format("cannot read {}: {}", shown_file_name(path), std::strerror(error))};
}

FileError too_large(std::string_view path, std::size_t bytes_max) {
  const std::string limit =
      bytes_max % (1 << 20) == 0 ? fmt::format("{} MiB", bytes_max >> 20) : fmt::format("{} bytes", bytes_max);
  return {FileError::Kind::too_large, fmt::format("{} is larger than the limit of {}", shown_file_name(path), limit)};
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

}  // namespace warren::manage
