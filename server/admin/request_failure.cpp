#include "server/admin/request_failure.hpp"

#include <string>

#include "base/exception_guard.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

constexpr std::string_view kExceptionKind = "unexpected_exception";

}  // namespace

manage::AdminError failure_by_exception(std::string_view description) {
  log(closed_after_exception("administrative request", description));
  return {"internal error; see the node's log for details", manage::kSoftware, std::string(kExceptionKind), {}};
}

bool is_failure_by_exception(const manage::AdminResult& result) {
  return !result && result.error().kind == kExceptionKind;
}

}  // namespace warren::server
