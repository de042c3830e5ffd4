#include "cluster/controller/proposals/rejection_limiter.hpp"

#include <fmt/core.h>

#include <utility>

namespace warren::cluster {
namespace {

constexpr Instant kReportEach_ms = 1000;

}  // namespace

std::optional<DefinitionRejected> RejectionLimiter::record(std::string_view reason, std::string_view user,
                                                           Instant now) {
  if (now < next_report_at_) {
    ++suppressed_;
    return std::nullopt;
  }
  next_report_at_ = now + kReportEach_ms;
  return DefinitionRejected{std::string(reason), std::string(user), std::exchange(suppressed_, 0)};
}

std::string rejection_log_line(const DefinitionRejected& refused) {
  std::string line = "controller: rejected a definition change";
  if (!refused.user.empty()) line += fmt::format(" by user '{}'", refused.user);
  line += fmt::format(": {}", refused.reason);
  if (refused.suppressed != 0) line += fmt::format(" ({} more since the last message)", refused.suppressed);
  return line;
}

}  // namespace warren::cluster
