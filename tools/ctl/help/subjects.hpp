// The subjects by which the help groups the commands, and an example of each command.
#pragma once

#include <span>
#include <string_view>
#include <vector>

namespace warren::ctl {

struct HelpSubject {
  std::string_view name;  // for `help NAME`; no command has it
  std::string_view title;
  std::string_view examples;  // one line per command, which begins with its name

  // The names of its commands, in the order of the examples.
  std::vector<std::string_view> commands() const;
};

// The subjects of the program's commands. Each command belongs to one.
std::span<const HelpSubject> help_subjects(std::string_view program);

// Returns a command line for a shell, without the program's name; empty: the command is unknown.
std::string_view example_of(std::string_view command);

}  // namespace warren::ctl
