// Keeps passwords out of the process list, which every Unix user can read.
#pragma once

#include <span>

namespace warren::ctl {

// Overwrites the passwords and cookies in the words of a command line: in URLs, as values of options, and as arguments
// of the commands that take one. They are visible until then, so a prompt or a file is still safer.
void hide_secrets(std::span<char* const> words);

}  // namespace warren::ctl
