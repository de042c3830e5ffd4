// The commands that the tool offers under each of its names.
#pragma once

#include <span>
#include <string_view>

#include "manage/protocol/operation.hpp"
#include "manage/protocol/subjects.hpp"

namespace warren::ctl {

// Returns the commands that run on a node: the manage::Operation table without handlers and routes. The build generates
// this function's definition.
std::span<const manage::Operation> node_commands();

// Returns the commands for a binary name. All names share the same commands, but rabbitmq-plugins lists the plugin
// commands before them.
std::span<const manage::Operation> commands_of(std::string_view program);
// Returns the help topics into which the binary's commands are grouped.
std::span<const manage::HelpSubject> subjects_of(std::string_view program);
// Returns the command called `name`, or null if the binary has no such command.
const manage::Operation* find_command(std::string_view program, std::string_view name);
// Returns why Warren does not support the RabbitMQ command `name`, or an empty string for any other name.
std::string_view why_unsupported(std::string_view name);

}  // namespace warren::ctl
