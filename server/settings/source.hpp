// The files and variables from which settings are read.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/user_text.hpp"

namespace warren::server {

// By default there are no files and no variables.
struct SettingsSource {
  // Returns the bytes of a file; see read_text().
  std::function<FileContent(const std::string& path)> read_file = [](const std::string& path) -> FileContent {
    return FileError{FileError::Kind::missing, "cannot read " + path};
  };
  // Returns the paths of the files in a directory, or an empty list if the directory does not exist.
  std::function<std::vector<std::string>(const std::string& path)> list_directory = [](const std::string&) {
    return std::vector<std::string>();
  };
  // Works like getenv().
  std::function<const char*(const char* name)> environment = [](const char*) -> const char* { return nullptr; };
  // Returns the names of all variables of the environment.
  std::function<std::vector<std::string>()> list_variables = [] { return std::vector<std::string>(); };

  // Returns the paths that match, sorted. Only the last part of the pattern may have wildcards.
  std::vector<std::string> matching_files(const std::string& pattern) const;
  // Whether the path exists. Also true for a directory, and for an unreadable file.
  bool has_file(const std::string& path) const;
  FileContent read_text(const std::string& path) const { return to_user_text(read_file(path), path); }
};

// Returns the path of a file in the directory of another one. An absolute name stays as it is.
std::string path_beside(std::string_view path, std::string_view name);

bool has_wildcard(std::string_view pattern);

}  // namespace warren::server
