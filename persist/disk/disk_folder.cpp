#include "persist/disk/disk_folder.hpp"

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

constexpr mode_t kFolderMode = 0750;
constexpr mode_t kFileMode = 0640;

FileDescriptor open_folder(const std::string& path) {
  return FileDescriptor(retry_on_eintr([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }));
}

// Creates a directory durably. Requires: its parent exists.
IoResult make_folder(const std::string& path) {
  if (::mkdir(path.c_str(), kFolderMode) != 0) {
    if (errno == EEXIST) return Done{};
    return errno_error("create the directory", path, errno);
  }
  const std::size_t slash = path.rfind('/');
  const std::string parent = slash == std::string::npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
  const FileDescriptor above = open_folder(parent);
  if (!above.is_open() || ::fsync(above.number()) != 0) return errno_error("fsync the directory", parent, errno);
  return Done{};
}

IoResult make_folders(const std::string& path) {
  for (std::size_t end = 0; end != std::string::npos;) {
    end = path.find('/', end + 1);
    struct stat status {};
    const std::string part = path.substr(0, end);
    if (::stat(part.c_str(), &status) == 0) continue;
    if (IoResult outcome = make_folder(part); !outcome) return outcome;
  }
  return Done{};
}

}  // namespace

Result<std::unique_ptr<DiskFolder>, IoError> DiskFolder::open(const std::string& path) {
  if (IoResult outcome = make_folders(path); !outcome) return std::move(outcome.error());
  FileDescriptor folder = open_folder(path);
  if (!folder.is_open()) return errno_error("open the directory", path, errno);
  return std::unique_ptr<DiskFolder>(new DiskFolder(path, std::move(folder)));
}

Result<std::unique_ptr<File>, IoError> DiskFolder::open(std::string_view name) {
  const std::string text(name);
  FileDescriptor file(retry_on_eintr([&] { return ::openat(folder_.number(), text.c_str(), O_RDWR | O_CLOEXEC); }));
  if (!file.is_open()) return errno_error("open", path_of(name), errno);
  return std::unique_ptr<File>(std::make_unique<DiskFile>(path_of(name), std::move(file)));
}

Result<std::unique_ptr<File>, IoError> DiskFolder::create(std::string_view name, std::uint64_t bytes) {
  const std::string text(name);
  constexpr int kFlags = O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
  FileDescriptor descriptor(
      retry_on_eintr([&] { return ::openat(folder_.number(), text.c_str(), kFlags, kFileMode); }));
  if (!descriptor.is_open()) return errno_error("create", path_of(name), errno);
  auto file = std::make_unique<DiskFile>(path_of(name), std::move(descriptor));
  IoResult outcome = file->fill(bytes);
  if (outcome) outcome = file->sync();
  if (outcome) outcome = sync_names();
  if (!outcome) {
    ::unlinkat(folder_.number(), text.c_str(), 0);
    return std::move(outcome.error());
  }
  return std::unique_ptr<File>(std::move(file));
}

IoResult DiskFolder::rename(std::string_view from, std::string_view to) {
  const std::string before(from);
  const std::string after(to);
  if (::renameat(folder_.number(), before.c_str(), folder_.number(), after.c_str()) != 0)
    return errno_error("rename", path_of(from), errno);
  return sync_names();
}

IoResult DiskFolder::remove(std::string_view name) {
  const std::string text(name);
  if (::unlinkat(folder_.number(), text.c_str(), 0) != 0) return errno_error("remove", path_of(name), errno);
  return sync_names();
}

Result<std::vector<std::string>, IoError> DiskFolder::list() {
  // A descriptor of its own, because reading a directory moves the descriptor's position.
  const int descriptor = ::openat(folder_.number(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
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

IoResult DiskFolder::sync_names() {
  if (retry_on_eintr([&] { return ::fsync(folder_.number()); }) != 0)
    return errno_error("fsync the directory", path_, errno);
  return Done{};
}

Result<FolderLock, IoError> FolderLock::take(const std::string& folder) {
  const std::string path = folder + "/lock";
  // Root takes the lock to restore a backup, and must not create a file where a link of the folder's owner points.
  constexpr int kFlags = O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC;
  FileDescriptor file(retry_on_eintr([&] { return ::open(path.c_str(), kFlags, kFileMode); }));
  if (!file.is_open()) return errno_error("open", path, errno);
  if (retry_on_eintr([&] { return ::flock(file.number(), LOCK_EX | LOCK_NB); }) == 0)
    return FolderLock(std::move(file));
  if (errno != EWOULDBLOCK) return errno_error("lock", path, errno);
  return IoError{IoErrorKind::failed, fmt::format("the data directory {} is in use by another running node: stop that "
                                                  "node, or configure another directory for this node",
                                                  folder)};
}

}  // namespace warren::persist
