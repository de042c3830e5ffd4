// Files and variables in memory, from which settings are read.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/settings/settings.hpp"

namespace warren::server {

struct FakeHost {
  using Texts = std::map<std::string, std::string>;
  static constexpr const char* kUnreadable = "(unreadable)";  // a file with this content cannot be read

  Texts files = {};  // a file's directory needs no entry
  Texts variables = {};

  // Requires: this object outlives the result.
  SettingsSource source() const {
    SettingsSource source;
    source.read_file = [this](const std::string& path) -> FileContent {
      const auto found = files.find(path);
      if (found == files.end()) return FileError{FileError::Kind::missing, "cannot read " + path};
      if (found->second == kUnreadable) return FileError{FileError::Kind::unreadable, "cannot read " + path};
      return found->second;
    };
    source.list_directory = [this](const std::string& path) {
      std::vector<std::string> paths;
      for (const auto& [name, text] : files)
        if (name.substr(0, std::max<std::size_t>(name.rfind('/'), 1)) == path) paths.insert(paths.begin(), name);
      return paths;
    };
    source.environment = [this](const char* name) {
      const auto found = variables.find(name);
      return found == variables.end() ? nullptr : found->second.c_str();
    };
    source.list_variables = [this] {
      std::vector<std::string> names;
      for (const auto& [name, value] : variables) names.push_back(name);
      return names;
    };
    return source;
  }

  Result<Settings, std::string> read(const std::vector<std::string>& arguments) const {
    return read_settings(arguments, source(), "warren@host1");
  }
  // Both read the configuration file /c/rabbitmq.conf.
  Settings settings() const {
    const auto settings = read({"--config", "/c/rabbitmq.conf"});
    INFO((settings.ok() ? std::string() : settings.error()));
    REQUIRE(settings.ok());
    return *settings;
  }
  std::string error() const {
    const auto settings = read({"--config", "/c/rabbitmq.conf"});
    REQUIRE_FALSE(settings.ok());
    return settings.error();
  }
};

}  // namespace warren::server
