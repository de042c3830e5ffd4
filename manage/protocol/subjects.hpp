// The subjects by which the help and the references group the operations, and an example of each command.
#pragma once

#include <span>
#include <string_view>
#include <vector>

namespace warren::manage {

struct HelpSubject {
  std::string_view name;  // the topic for `help NAME`; must differ from every command name
  std::string_view title;
  std::string_view examples;          // one example line per command, each beginning with the command's name
  std::string_view routes_only = {};  // the names of operations that are not commands, one per line

  // Returns the names of the subject's commands, in the order of the examples.
  std::vector<std::string_view> commands() const;
  // Returns the subject's commands, followed by its other operations.
  std::vector<std::string_view> operations() const;
};

// Each operation belongs to one subject. The last subject contains the commands specific to rabbitmq-plugins.
std::span<const HelpSubject> help_subjects();

// Returns an example command line without the binary's name, or an empty string if the command is unknown.
std::string_view example_of(std::string_view command);

}  // namespace warren::manage
