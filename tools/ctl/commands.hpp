// The commands that the tool has under each of its names.
#pragma once

#include <span>
#include <string_view>

#include "manage/protocol/operation.hpp"
#include "manage/protocol/subjects.hpp"

namespace warren::ctl {

// The operations of manage/ without their handlers and routes. The build generates the definition.
std::span<const manage::Operation> node_commands();

// All names have equal commands, but rabbitmq-plugins also has those on plugins, as the first ones.
std::span<const manage::Operation> commands_of(std::string_view program);
// The subjects of these commands.
std::span<const manage::HelpSubject> subjects_of(std::string_view program);
// Null: the program has no such command.
const manage::Operation* find_command(std::string_view program, std::string_view name);
// Why a command of RabbitMQ's tools does not exist; empty: it is no such command.
std::string_view why_unsupported(std::string_view name);

}  // namespace warren::ctl
