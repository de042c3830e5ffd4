// The result of an administrative request that failed because a library threw; see base/exception_guard.hpp.
#pragma once

#include <string_view>

#include "manage/protocol/request.hpp"

namespace warren::server {

// Logs the exception, and returns the error for the client, which does not include the description.
manage::AdminError failure_by_exception(std::string_view description);

// Whether the result is an error from failure_by_exception().
bool is_failure_by_exception(const manage::AdminResult& result);

}  // namespace warren::server
