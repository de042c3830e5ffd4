// The files and variables from which settings are read.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/user_text.hpp"

namespace warren::server {

// Provides access to the files and environment variables that contain settings. The default source has neither.
struct SettingsSource {
  // Returns the raw bytes of a file. read_text() also converts them to text.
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

  // Returns the sorted paths that match the pattern. Only the last part of the pattern may have wildcards.
  std::vector<std::string> matching_files(const std::string& pattern) const;
  // Whether the path exists. Also true for a directory, and for an unreadable file.
  bool has_file(const std::string& path) const;
  FileContent read_text(const std::string& path) const { return to_user_text(read_file(path), path); }
};

// Returns the path of the file `name` in the directory that contains `path`. An absolute `name` is returned unchanged.
std::string path_beside(std::string_view path, std::string_view name);

bool has_wildcard(std::string_view pattern);

}  // namespace warren::server
