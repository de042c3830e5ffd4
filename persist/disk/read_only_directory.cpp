#include "persist/disk/read_only_directory.hpp"

#include <fcntl.h>
#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "persist/disk/disk_file.hpp"
#include "persist/disk/guarded_open.hpp"

namespace warren::persist {
namespace {

IoError read_only_error() { return {IoErrorKind::failed, "this directory is read-only"}; }

}  // namespace

Result<std::unique_ptr<File>, IoError> ReadOnlyDirectory::open(std::string_view name) {
  const std::string path = path_ + "/" + std::string(name);
  FileDescriptor file = open_guarded(path, O_RDONLY);
  if (!file.is_open())
    return IoError{IoErrorKind::failed, fmt::format("cannot open {}: {}", path, describe_open_error(errno))};
  return std::unique_ptr<File>(std::make_unique<DiskFile>(path, std::move(file)));
}

Result<std::unique_ptr<File>, IoError> ReadOnlyDirectory::create(std::string_view, std::uint64_t) {
  return read_only_error();
}
IoResult ReadOnlyDirectory::rename(std::string_view, std::string_view) { return read_only_error(); }
IoResult ReadOnlyDirectory::remove(std::string_view) { return read_only_error(); }

Result<std::vector<std::string>, IoError> ReadOnlyDirectory::list() {
  std::error_code error;
  std::vector<std::string> names;
  std::filesystem::directory_iterator at(path_, error);
  for (; !error && at != std::filesystem::directory_iterator(); at.increment(error))
    names.push_back(at->path().filename().string());
  if (error) return errno_error("list", path_, error.value());
  std::sort(names.begin(), names.end());
  return names;
}

}  // namespace warren::persist
