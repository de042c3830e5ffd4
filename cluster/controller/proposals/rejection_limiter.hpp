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
  // Counts a rejected change. Returns it at most once a second, with the number of changes left out before it.
  std::optional<DefinitionRejected> record(std::string_view reason, std::string_view user, Instant now);

 private:
  Instant next_report_at_ = 0;
  std::uint64_t suppressed_ = 0;
};

// The log line.
std::string rejection_log_line(const DefinitionRejected& refused);

}  // namespace warren::cluster
