// The routes of Nacos's HTTP APIs v2 and v3.
//
// They do the same as those of v1, under other paths and with other names for parameters and fields. So each one
// renames its parameters, lets the route of v1 read them, and reshapes the reply.
#pragma once

#include <span>

#include "registry/nacos/http_calls.hpp"

namespace warren::registry::nacos {

std::span<const HttpRoute> newer_routes();

// Returns {"code": ..., "message": ..., "data": ...} with the body as the data, for a result and for an error alike. A
// zip stays as it is.
HttpReply wrap_result(HttpReply reply);

}  // namespace warren::registry::nacos
