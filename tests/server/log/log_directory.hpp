// A directory for log files, deleted at the end of a test.
#pragma once

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace warren::server::testing {

struct LogDirectory {
  LogDirectory() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~LogDirectory() { std::filesystem::remove_all(path); }
  LogDirectory(const LogDirectory&) = delete;
  LogDirectory& operator=(const LogDirectory&) = delete;

  std::string name(const std::string& file) const { return path + "/" + file; }
  std::string text(const std::string& file) const {
    std::ifstream in(name(file));
    std::ostringstream all;
    all << in.rdbuf();
    return all.str();
  }

  std::string path = (std::filesystem::temp_directory_path() / "warren-log-XXXXXX").string();
};

}  // namespace warren::server::testing
