// Limits the log lines and events about rejected changes, because a client may repeat one in a loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.hpp"
#include "cluster/controller/status/node_event.hpp"

namespace warren::cluster {

class RejectionLimiter {
 public:
  // Counts a rejected change. At most once a second, returns an event to report, which includes the number of
  // rejections suppressed since the previous event.
  std::optional<DefinitionRejected> record(std::string_view reason, std::string_view user, Instant now);

 private:
  Instant next_report_at_ = 0;
  std::uint64_t suppressed_ = 0;
};

// Formats the log line for a rejected definition change.
std::string rejection_log_line(const DefinitionRejected& refused);

}  // namespace warren::cluster
