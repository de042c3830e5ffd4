#include "server/disk/small_files.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "server/log.hpp"
#include "shard/control/split_report.hpp"

namespace warren::server {

std::string file_error(const char* what, const std::string& path) {
  return fmt::format("{} {}: {}", what, path, std::strerror(errno));
}

Result<Done, std::string> replace_file(const std::string& path, const std::string& text) {
  const std::string new_path = path + ".new";
  const int file = ::open(new_path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) return file_error("cannot create", new_path);
  const bool written =
      ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(file) == 0;
  std::string error = written ? std::string() : file_error("cannot write", new_path);
  ::close(file);
  if (!written) return error;
  if (::rename(new_path.c_str(), path.c_str()) != 0) return file_error("cannot replace", path);
  return Done{};
}

void sync_directory(const std::string& path) {
  const int directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return;
  ::fsync(directory);
  ::close(directory);
}

void save_discarded_definitions(const shard::SavedFile& file) {
  if (const Result<Done, std::string> written = replace_file(file.path, file.contents); !written)
    log(fault_line(LastingFault::split_brain, "partition: the discarded definitions are lost: " + written.error()));
  sync_directory(std::filesystem::path(file.path).parent_path());
}

void report_discarded_definitions(const std::string& data_dir) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(data_dir, error), end; !error && at != end; at.increment(error)) {
    const std::filesystem::path& path = at->path();
    if (path.filename().string().starts_with(shard::kDiscardedDefinitionsPrefix) && path.extension() == ".json")
      log(fault_line(LastingFault::split_brain,
                     fmt::format("partition: this node has lost a split brain. Definitions that only its side had are "
                                 "saved for import_definitions in {}",
                                 path.string()),
                     LogLevel::warning));
  }
}

}  // namespace warren::server
