// Formats alarms for log lines and operators.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace warren::cluster {

// Names of the alarms in a set of broker::session::Alarm: "memory", "disk", "file_descriptor_limit".
std::vector<std::string> alarm_names(std::uint8_t alarms);

// A log line for each alarm in `changed`; `alarms` is the node's current set.
std::vector<std::string> alarm_log_lines(std::string_view node, std::uint8_t changed, std::uint8_t alarms);

// Returns a log line for each alarm that has cleared across the cluster: one that is set in `before` but not in `now`.
std::vector<std::string> alarm_cleared_lines(std::uint8_t before, std::uint8_t now);

}  // namespace warren::cluster
