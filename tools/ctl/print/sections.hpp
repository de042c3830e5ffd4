// Formats the results of cluster_status and status as titled sections.
#pragma once

#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::ctl {

std::string print_cluster_status(const JsonMap& cells);
// `unit`: the unit for sizes (sizes.hpp).
std::string print_status(const JsonMap& cells, std::string_view unit = {});

}  // namespace warren::ctl
