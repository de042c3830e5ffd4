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

// Returns the completions for the last word of a command line, one per line: commands, options, columns, or the names
// of nodes, queues, exchanges, users and virtual hosts. Names are fetched from the node that the line targets. Prints
// no errors.
std::string completion_candidates(std::string_view line, const ToolEnvironment& environment);

}  // namespace warren::ctl
