// Completion of command lines in a shell.
#pragma once

#include <string>
#include <string_view>

namespace warren::ctl {

// Returns the commands that begin with the prefix, one per line.
std::string commands_with_prefix(std::string_view program, std::string_view prefix);

// Returns the completion script for "bash", "zsh" or "fish", or an empty string for another shell. The script gets its
// candidates from `autocomplete --line`.
std::string_view completion_script(std::string_view shell);

}  // namespace warren::ctl
