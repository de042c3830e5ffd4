// The line that announces an operation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/ctl/invocation.hpp"

namespace warren::ctl {

struct BannerValues {
  std::string node;
  std::optional<std::int64_t> pid;
  std::int64_t timeout_ms = 0;
};

// Returns the line that announces the operation, with its placeholders replaced: {node}, {pid}, {timeout} in
// milliseconds, {timeout_s}, and the command's arguments.
std::string banner(const Invocation& invocation, const BannerValues& values);

}  // namespace warren::ctl
