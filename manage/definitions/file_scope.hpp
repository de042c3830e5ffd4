// Checks that a JSON object is a definitions file for the place into which it is imported.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::manage {

struct DefinitionList {
  std::string_view name;
  bool in_vhost = false;  // files for one vhost have it too
};

// Returns why the file must be refused; empty: it may be imported. A file without definitions is refused, unless a
// broker has exported it. With `is_for_one_vhost`, so is a file with users, vhosts or the contents of several vhosts.
std::string check_scope(const JsonMap& file, std::span<const DefinitionList> lists, bool is_for_one_vhost);

}  // namespace warren::manage
