// Formats the listings of rabbitmqadmin, without I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "tools/ctl/rabbitmqadmin/options.hpp"
#include "tools/ctl/rabbitmqadmin/plan.hpp"

namespace warren::ctl::rabbitmqadmin {

// Formats a response, which is one object or a list of them. Control characters are escaped in the format `table` and
// for a terminal; otherwise they are kept, so that a script gets the real name or payload. Returns nullopt if the
// response is not JSON.
std::optional<std::string> format_listing(std::string_view response, const Plan& plan, const Options& options,
                                          bool is_terminal);

}  // namespace warren::ctl::rabbitmqadmin
