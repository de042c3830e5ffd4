// Configuration files: 'name = value' lines as in rabbitmq.conf, comments after '#'.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace warren::server {

struct Settings;

struct ConfigFile {
  std::string name;
  std::string text;
};

// Applies the settings of all files. A later line takes precedence over an earlier one for the same setting. Settings
// without effect add a line to Settings::notices. The error has a line for each invalid line, with its file, its number
// and the reason.
Result<Done, std::string> apply_config(const std::vector<ConfigFile>& files, Settings& settings);

// Sets one setting by its name. Returns an error message.
Result<Done, std::string> apply_setting(Settings& settings, std::string_view name, std::string_view value);

}  // namespace warren::server
