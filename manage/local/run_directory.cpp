#include "manage/local/run_directory.hpp"

#include <dirent.h>
#include <fmt/core.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <climits>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>

#include "persist/disk/guarded_open.hpp"

namespace warren::manage {
namespace {

constexpr std::string_view kSocketSuffix = ".sock";
constexpr std::string_view kDataSuffix = ".data";
constexpr std::string_view kWorldWritable = "/tmp/";

std::string value_of(GetEnv environment, const char* name) {
  const char* value = environment(name);
  return value == nullptr ? std::string() : std::string(value);
}

}  // namespace

std::string default_node_name() {
  constexpr std::size_t kHostBytesMax = 256;
  char host[kHostBytesMax] = {};
  if (::gethostname(host, sizeof host - 1) != 0 || host[0] == 0) return "warren@localhost";
  return fmt::format("warren@{}", host);
}

std::vector<std::string> run_directories(GetEnv environment) {
  if (std::string named = value_of(environment, "WARREN_RUN_DIR"); !named.empty()) return {std::move(named)};
  std::vector<std::string> directories{"/run/warren"};
  if (const std::string of_user = value_of(environment, "XDG_RUNTIME_DIR"); !of_user.empty())
    directories.push_back(of_user + "/warren");
  directories.push_back(fmt::format("{}warren-{}", kWorldWritable, ::getuid()));
  return directories;
}

bool is_private(const std::string& directory) {
  struct stat status;
  if (::lstat(directory.c_str(), &status) != 0) return false;
  if (!directory.starts_with(fmt::format("{}warren-", kWorldWritable))) return true;
  return S_ISDIR(status.st_mode) && status.st_uid == ::getuid() && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

std::string make_run_directory(const std::vector<std::string>& candidates) {
  constexpr mode_t kOwnerOnly = 0700;
  for (const std::string& directory : candidates) {
    const bool there = ::mkdir(directory.c_str(), kOwnerOnly) == 0 || errno == EEXIST;
    if (there && is_private(directory) && ::access(directory.c_str(), W_OK | X_OK) == 0) return directory;
  }
  return {};
}

bool is_valid_node_name(std::string_view node) {
  return !node.empty() && node.size() < kSocketPathBytesMax && node.front() != '.' &&
         std::ranges::none_of(node, [](char c) { return c == '/' || static_cast<unsigned char>(c) <= ' '; });
}

std::string socket_path(const std::string& directory, std::string_view node) {
  return fmt::format("{}/{}{}", directory, node, kSocketSuffix);
}

std::string pid_path(const std::string& directory, std::string_view node) {
  return fmt::format("{}/{}.pid", directory, node);
}

std::vector<std::string> nodes_in(const std::string& directory) {
  std::vector<std::string> nodes;
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(is_private(directory) ? ::opendir(directory.c_str()) : nullptr,
                                                    ::closedir);
  while (const dirent* entry = entries ? ::readdir(entries.get()) : nullptr) {
    const std::string_view name = entry->d_name;
    if (name.size() > kSocketSuffix.size() && name.ends_with(kSocketSuffix))
      nodes.emplace_back(name.substr(0, name.size() - kSocketSuffix.size()));
  }
  std::ranges::sort(nodes);
  return nodes;
}

void record_data_directory(const std::string& directory, std::string_view node, const std::string& data_dir) {
  if (directory.empty()) return;
  std::ofstream(fmt::format("{}/{}{}", directory, node, kDataSuffix)) << data_dir << '\n';
}

std::vector<std::string> recorded_data_directories(const std::string& directory) {
  std::vector<std::string> found;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (at->path().extension() != kDataSuffix) continue;
    const std::string text = persist::read_guarded(at->path(), PATH_MAX + 1).value_or("");
    if (!text.empty()) found.push_back(text.substr(0, text.find('\n')));
  }
  return found;
}

std::optional<std::int64_t> read_pid(const std::string& path) {
  constexpr std::size_t kBytesMax = 64;
  std::istringstream file(persist::read_guarded(path, kBytesMax).value_or(""));
  std::int64_t pid = 0;
  if (!(file >> pid) || pid <= 0) return std::nullopt;
  return pid;
}

// Renames a complete file into place, so that readers never see a partial number.
bool write_pid(const std::string& path) {
  const std::string draft = path + ".new";
  std::ofstream file(draft, std::ios::trunc);
  file << ::getpid() << '\n';
  file.close();
  return file.good() && std::rename(draft.c_str(), path.c_str()) == 0;
}

void remove_own_pid(const std::string& path) {
  if (read_pid(path) == ::getpid()) ::unlink(path.c_str());
}

bool is_process_running(std::int64_t pid) {
  if (::kill(static_cast<pid_t>(pid), 0) != 0 && errno == ESRCH) return false;
  std::ifstream file(fmt::format("/proc/{}/stat", pid));
  std::string line;
  if (!std::getline(file, line)) return true;
  // The line is "123 (name) Z ...". The name may have any characters.
  const std::size_t after_name = line.rfind(") ");
  return after_name == std::string::npos || line.compare(after_name + 2, 1, "Z") != 0;
}

}  // namespace warren::manage
