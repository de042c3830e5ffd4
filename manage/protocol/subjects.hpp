// The subjects by which the help and the references group the operations, and an example of each command.
#pragma once

#include <span>
#include <string_view>
#include <vector>

namespace warren::manage {

struct HelpSubject {
  std::string_view name;  // for `help NAME`; no command has it
  std::string_view title;
  std::string_view examples;          // one line per command, which begins with its name
  std::string_view routes_only = {};  // one line per operation that is no command, with its name

  // The names of its commands, in the order of the examples.
  std::vector<std::string_view> commands() const;
  // Its commands, and then its other operations.
  std::vector<std::string_view> operations() const;
};

// Each operation belongs to one subject. The last one has the commands that only rabbitmq-plugins has.
std::span<const HelpSubject> help_subjects();

// Returns a command line for a shell, without the program's name; empty: the command is unknown.
std::string_view example_of(std::string_view command);

}  // namespace warren::manage
