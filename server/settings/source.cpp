#include "server/settings/source.hpp"

#include <fnmatch.h>

#include <algorithm>

namespace warren::server {
namespace {

std::string last_part_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string directory_of_file(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1));
}

}  // namespace

std::vector<std::string> SettingsSource::matching_files(const std::string& pattern) const {
  std::vector<std::string> paths = list_directory(directory_of_file(pattern));
  std::erase_if(paths, [wanted = last_part_of(pattern)](const std::string& path) {
    return ::fnmatch(wanted.c_str(), last_part_of(path).c_str(), 0) != 0;
  });
  std::ranges::sort(paths);
  return paths;
}

bool SettingsSource::has_file(const std::string& path) const {
  return std::ranges::any_of(
      list_directory(directory_of_file(path)),
      [wanted = last_part_of(path)](const std::string& one) { return last_part_of(one) == wanted; });
}

std::string path_beside(std::string_view path, std::string_view name) {
  return std::string(path.substr(0, name.starts_with('/') ? 0 : path.rfind('/') + 1)).append(name);
}

bool has_wildcard(std::string_view pattern) { return pattern.find_first_of("*?[") != std::string_view::npos; }

}  // namespace warren::server
