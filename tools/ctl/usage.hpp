// Help texts, generated from the list of operations.
#pragma once

#include <string>
#include <string_view>

#include "manage/protocol/operation.hpp"

namespace warren::ctl {

// Returns a line such as "warrenctl [--node <node>] [--quiet] add_vhost <name>".
std::string usage_line(std::string_view program, const manage::Operation& operation);

// Returns the help for one command or, without `operation`, for the whole tool.
std::string usage(std::string_view program, const manage::Operation& operation);
std::string usage(std::string_view program);
// Returns the commands of a help topic with their purposes, or an empty string if there is no such topic.
std::string subject_usage(std::string_view program, std::string_view name);

// Returns the help of all commands in the format of man(7).
std::string manual_page(std::string_view program, std::string_view version);

// Returns the names of all commands, one per line.
std::string command_list(std::string_view program);

// Returns "Command 'lst_queues' not found." with a suggestion, or with the whole help.
std::string unknown_command(std::string_view program, std::string_view command);

}  // namespace warren::ctl
