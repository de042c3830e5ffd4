// The settings in effect, as text for operators.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace warren::server {

struct Settings;

// Returns the names and values of the settings in effect, written as in a configuration file. Leaves out secrets, TLS
// files and the first user.
std::vector<std::pair<std::string, std::string>> effective_settings(const Settings& settings);

// Returns the names of the settings that were added, changed or removed since the start, and that a reload does not
// apply. They are sorted.
std::vector<std::string> settings_awaiting_restart(const Settings& at_start, const Settings& reloaded);

}  // namespace warren::server
