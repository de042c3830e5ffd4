// Finds the words that can complete a command line. The scripts of all shells ask for them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/ctl/run.hpp"

namespace warren::ctl {

// Splits a line as a shell does, with quotes and backslashes, but expands nothing. After a final blank, the last word
// is empty.
std::vector<std::string> shell_words(std::string_view line);

// Returns what may replace the last word of a line that begins with the program, one word per line: commands, options,
// columns, or the names of nodes, queues, exchanges, users and virtual hosts. It lists these at the node that the line
// names, and prints no errors.
std::string completion_candidates(std::string_view line, const ToolEnvironment& environment);

}  // namespace warren::ctl
