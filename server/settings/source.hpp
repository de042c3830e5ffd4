// The files and variables from which settings are read.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warren::server {

// By default there are no files and no variables.
struct SettingsSource {
  // Returns nothing if the file cannot be read.
  std::function<std::optional<std::string>(const std::string& path)> read_file = [](const std::string&) {
    return std::optional<std::string>();
  };
  // Returns the paths of the files in a folder; none if there is no such folder.
  std::function<std::vector<std::string>(const std::string& path)> list_folder = [](const std::string&) {
    return std::vector<std::string>();
  };
  // As std::getenv.
  std::function<const char*(const char* name)> environment = [](const char*) -> const char* { return nullptr; };
  // Returns the names of all variables of the environment.
  std::function<std::vector<std::string>()> list_variables = [] { return std::vector<std::string>(); };

  // Returns the paths that match, sorted. Only the last part of the pattern may have wildcards.
  std::vector<std::string> matching_files(const std::string& pattern) const;
  // True also if the file cannot be read.
  bool has_file(const std::string& path) const;
};

// Returns the path of a file in the folder of another one. An absolute name stays as it is.
std::string path_beside(std::string_view path, std::string_view name);

bool has_wildcard(std::string_view pattern);

}  // namespace warren::server
