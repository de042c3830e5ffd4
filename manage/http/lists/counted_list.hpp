// Lists vhosts or exchanges over HTTP, with the counters of all shards.
#pragma once

#include "manage/core/request_step.hpp"
#include "manage/http/api_request.hpp"

namespace warren::manage {

// Whether the request lists vhosts or exchanges, and needs more than their names.
bool is_counted_list(const ApiRequest& request);

// Lists vhosts or exchanges with their message counters. The result is a list of rows or, for a page sorted by name, an
// object with the pagination fields and the rows as "items". `arguments`: the arguments of the route's operation.
// Requires: is_counted_list(request).
RequestStep counted_list_step(const ApiRequest& request, JsonMap arguments, const SampleRanges& samples,
                              const AdminContext& context);

}  // namespace warren::manage
