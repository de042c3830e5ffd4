// The commands of rabbitmq-plugins. The features of the plugins that Warren replaces are always available; enabling one
// only records that an operator wants it, as tools that configure machines expect.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "manage/local/run_directory.hpp"
#include "manage/protocol/operation.hpp"
#include "tools/ctl/run.hpp"

namespace warren::ctl {

inline constexpr std::string_view kPluginTool = "rabbitmq-plugins";

std::span<const manage::Operation> plugin_commands();

// The file with the enabled plugins: RABBITMQ_ENABLED_PLUGINS_FILE, else enabled_plugins in /etc/rabbitmq or
// /etc/warren if that directory exists, else .warren_plugins in the home directory.
std::string plugins_file(manage::GetEnv environment);

// Runs one of plugin_commands(). Returns the exit code.
int run_plugin_command(const Invocation& invocation, const ToolEnvironment& environment);

}  // namespace warren::ctl
