#include "persist/disk/disk_directory.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace warren::persist {
namespace {

constexpr mode_t kDirectoryMode = 0750;
constexpr mode_t kFileMode = 0640;

FileDescriptor open_directory(const std::string& path) {
  return FileDescriptor(retry_on_eintr([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }));
}

// Creates a directory durably. Requires: its parent exists.
IoResult make_directory(const std::string& path) {
  if (::mkdir(path.c_str(), kDirectoryMode) != 0) {
    if (errno == EEXIST) return Done{};
    return errno_error("create the directory", path, errno);
  }
  const std::size_t slash = path.rfind('/');
  const std::string parent = slash == std::string::npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
  const FileDescriptor above = open_directory(parent);
  if (!above.is_open() || ::fsync(above.number()) != 0) return errno_error("fsync the directory", parent, errno);
  return Done{};
}

IoResult make_directories(const std::string& path) {
  for (std::size_t end = 0; end != std::string::npos;) {
    end = path.find('/', end + 1);
    struct stat status {};
    const std::string part = path.substr(0, end);
    if (::stat(part.c_str(), &status) == 0) continue;
    if (IoResult outcome = make_directory(part); !outcome) return outcome;
  }
  return Done{};
}

}  // namespace

Result<std::unique_ptr<DiskDirectory>, IoError> DiskDirectory::open(const std::string& path) {
  if (IoResult outcome = make_directories(path); !outcome) return std::move(outcome.error());
  FileDescriptor directory = open_directory(path);
  if (!directory.is_open()) return errno_error("open the directory", path, errno);
  return std::unique_ptr<DiskDirectory>(new DiskDirectory(path, std::move(directory)));
}

Result<std::unique_ptr<File>, IoError> DiskDirectory::open(std::string_view name) {
  const std::string text(name);
  FileDescriptor file(retry_on_eintr([&] { return ::openat(directory_.number(), text.c_str(), O_RDWR | O_CLOEXEC); }));
  if (!file.is_open()) return errno_error("open", path_of(name), errno);
  return std::unique_ptr<File>(std::make_unique<DiskFile>(path_of(name), std::move(file)));
}

Result<std::unique_ptr<File>, IoError> DiskDirectory::create(std::string_view name, std::uint64_t bytes) {
  const std::string text(name);
  constexpr int kFlags = O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
  FileDescriptor descriptor(
      retry_on_eintr([&] { return ::openat(directory_.number(), text.c_str(), kFlags, kFileMode); }));
  if (!descriptor.is_open()) return errno_error("create", path_of(name), errno);
  auto file = std::make_unique<DiskFile>(path_of(name), std::move(descriptor));
  IoResult outcome = file->fill(bytes);
  if (outcome) outcome = file->sync();
  if (outcome) outcome = sync_names();
  if (!outcome) {
    ::unlinkat(directory_.number(), text.c_str(), 0);
    return std::move(outcome.error());
  }
  return std::unique_ptr<File>(std::move(file));
}

IoResult DiskDirectory::rename(std::string_view from, std::string_view to) {
  const std::string before(from);
  const std::string after(to);
  if (::renameat(directory_.number(), before.c_str(), directory_.number(), after.c_str()) != 0)
    return errno_error("rename", path_of(from), errno);
  return sync_names();
}

IoResult DiskDirectory::remove(std::string_view name) {
  const std::string text(name);
  if (::unlinkat(directory_.number(), text.c_str(), 0) != 0) return errno_error("remove", path_of(name), errno);
  return sync_names();
}

Result<std::vector<std::string>, IoError> DiskDirectory::list() {
  // A descriptor of its own, because reading a directory moves the descriptor's position.
  const int descriptor = ::openat(directory_.number(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(descriptor < 0 ? nullptr : ::fdopendir(descriptor), &::closedir);
  if (entries == nullptr) {
    const IoError error = errno_error("list", path_, errno);
    if (descriptor >= 0) ::close(descriptor);
    return error;
  }
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* entry = ::readdir(entries.get())) {
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  if (errno != 0) return errno_error("list", path_, errno);
  std::sort(names.begin(), names.end());
  return names;
}

IoResult DiskDirectory::sync_names() {
  if (retry_on_eintr([&] { return ::fsync(directory_.number()); }) != 0)
    return errno_error("fsync the directory", path_, errno);
  return Done{};
}

Result<DirectoryLock, IoError> DirectoryLock::take(const std::string& directory) {
  const std::string path = directory + "/lock";
  // Root takes the lock to restore a backup, and must not create a file where a link of the directory's owner points.
  constexpr int kFlags = O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC;
  FileDescriptor file(retry_on_eintr([&] { return ::open(path.c_str(), kFlags, kFileMode); }));
  if (!file.is_open()) return errno_error("open", path, errno);
  if (retry_on_eintr([&] { return ::flock(file.number(), LOCK_EX | LOCK_NB); }) == 0)
    return DirectoryLock(std::move(file));
  if (errno != EWOULDBLOCK) return errno_error("lock", path, errno);
  return IoError{IoErrorKind::failed, fmt::format("the data directory {} is in use by another running node: stop that "
                                                  "node, or configure another directory for this node",
                                                  directory)};
}

}  // namespace warren::persist
