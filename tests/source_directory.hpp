// Finds the files of the source tree that tests read.
#pragma once

#include <string>
#include <string_view>

namespace warren {

// Returns the absolute path. Only the unit with this function depends on the place of the tree, so the compiler's cache
// serves all other ones to every checkout.
std::string source_path(std::string_view relative);

}  // namespace warren
