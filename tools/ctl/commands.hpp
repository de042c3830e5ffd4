// The commands that the tool offers under each of its names.
#pragma once

#include <span>
#include <string_view>

#include "manage/protocol/operation.hpp"
#include "manage/protocol/subjects.hpp"

namespace warren::ctl {

// The operations of manage/ without their handlers and routes. The build generates the definition.
std::span<const manage::Operation> node_commands();

// Returns the commands for a binary name. All names share the same commands, but rabbitmq-plugins lists the plugin
// commands before them.
std::span<const manage::Operation> commands_of(std::string_view program);
// The subjects of these commands.
std::span<const manage::HelpSubject> subjects_of(std::string_view program);
// Returns null if the binary has no such command.
const manage::Operation* find_command(std::string_view program, std::string_view name);
// Returns why Warren lacks this RabbitMQ command, or an empty string if it is not such a command.
std::string_view why_unsupported(std::string_view name);

}  // namespace warren::ctl
