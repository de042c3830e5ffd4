// The routes of Nacos's HTTP APIs v2 and v3.
//
// They do the same as the v1 routes, but with different paths, parameter names and field names. So each route renames
// its parameters, passes them to the v1 route, and reshapes the reply. A parameter that Nacos would apply is either
// applied or rejected.
#pragma once

#include <span>

#include "registry/nacos/http_calls.hpp"

namespace warren::registry::nacos {

std::span<const HttpRoute> newer_routes();

}  // namespace warren::registry::nacos
