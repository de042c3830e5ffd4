// Lists connections or channels over HTTP, building full rows only for those that the response contains.
#pragma once

#include "manage/core/request_step.hpp"
#include "manage/http/api_request.hpp"

namespace warren::manage {

bool is_client_list(const ApiRequest& request);

// Narrows the query `all`, which covers every connection or channel, to those that the request's path and page select.
// The result has the same form as counted_list_step()'s. Requires: is_client_list(request).
RequestStep client_list_step(const ApiRequest& request, ShardQueryStep all);

}  // namespace warren::manage
