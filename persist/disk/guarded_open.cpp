#include "persist/disk/guarded_open.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

namespace warren::persist {
namespace {

// A hard link to a symlink of root could have been put anywhere.
bool is_symlink_of_root(const std::string& path) {
  struct stat about {};
  return ::lstat(path.c_str(), &about) == 0 && S_ISLNK(about.st_mode) && about.st_uid == 0 && about.st_nlink == 1;
}

// Backup tools link the unchanged files of their snapshots, and root must still be able to read those.
bool may_be_planted(const std::string& path, const struct stat& file, int flags) {
  if (file.st_nlink <= 1) return false;
  struct stat directory {};
  const std::filesystem::path parent = std::filesystem::path(path).parent_path() / ".";
  return (flags & O_ACCMODE) != O_RDONLY || ::stat(parent.c_str(), &directory) != 0 || directory.st_uid != file.st_uid;
}

}  // namespace

FileDescriptor open_guarded(const std::string& path, int flags, mode_t mode) {
  const bool is_root = ::geteuid() == 0;
  const int guard = O_CLOEXEC | O_NONBLOCK | O_NOCTTY | (is_root && !is_symlink_of_root(path) ? O_NOFOLLOW : 0);
  FileDescriptor file(retry_on_eintr([&] { return ::open(path.c_str(), flags | guard, mode); }));
  if (!file.is_open()) {
    if (errno == ENXIO) errno = EPERM;  // a FIFO without a reader
    return file;
  }
  struct stat about {};
  if (::fstat(file.number(), &about) == 0 && S_ISREG(about.st_mode) && !(is_root && may_be_planted(path, about, flags)))
    return file;
  { const FileDescriptor refused = std::move(file); }
  errno = EPERM;
  return FileDescriptor();
}

std::optional<std::string> read_guarded(const std::string& path, std::size_t bytes_max) {
  const FileDescriptor file = open_guarded(path, O_RDONLY);
  struct stat about {};
  if (!file.is_open() || ::fstat(file.number(), &about) != 0) return std::nullopt;
  std::string bytes(std::min(bytes_max, static_cast<std::size_t>(about.st_size)), '\0');
  const ssize_t count = retry_on_eintr([&] { return ::read(file.number(), bytes.data(), bytes.size()); });
  if (count < 0) return std::nullopt;
  bytes.resize(static_cast<std::size_t>(count));
  return bytes;
}

bool may_be_planted_symlink(const std::string& path) {
  std::error_code ignored;
  return ::geteuid() == 0 && std::filesystem::is_symlink(path, ignored) && !is_symlink_of_root(path);
}

std::string describe_open_error(int number) {
  if (number == ELOOP) return "it is a symbolic link";
  return number == EPERM ? "it is not a regular file, or has other hard links" : std::strerror(number);
}

}  // namespace warren::persist
