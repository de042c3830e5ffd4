// Checks that a JSON object is a definitions file that fits its import target: the whole cluster, or one vhost.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::manage {

struct DefinitionList {
  std::string_view name;
  bool in_vhost = false;  // the list also occurs in files for a single vhost
};

// Returns why the file must be refused, or an empty string if it may be imported. A file without definitions is
// refused, unless a broker exported it. With `is_for_one_vhost`, a file is also refused if it contains users, vhosts or
// the contents of several vhosts.
std::string check_scope(const JsonMap& file, std::span<const DefinitionList> lists, bool is_for_one_vhost);

}  // namespace warren::manage
