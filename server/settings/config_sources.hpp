// Finds the files and variables that RabbitMQ reads besides its main configuration file.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "server/settings/config_file.hpp"
#include "server/settings/environment.hpp"

namespace warren::server {

// Reads the environment and rabbitmq-env.conf, which may set Settings::config_file. Returns an error if that file
// exists, but cannot be read or applied safely.
Result<Environment, std::string> read_environment(const SettingsSource& source, Settings& settings);

// Returns the main file, conf.d, rabbitmq.config, advanced.config and the arguments for Erlang, in the order of rising
// precedence. Completes the suffix of Settings::config_file. Returns an error for a file that cannot be read.
Result<std::vector<ConfigFile>, std::string> read_config_files(const SettingsSource& source, Environment& environment,
                                                               Settings& settings);

// Adds a notice for each enabled plugin that Warren does not support.
void check_plugins(const SettingsSource& source, Environment& environment, Settings& settings);

}  // namespace warren::server
