// Warnings about stored definitions, for the log.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace warren::broker {

inline constexpr std::size_t kWarningsMax = 100;

// Adds a warning, unless the list is full. The last entry of a full list says that there are more.
inline void add_warning(std::vector<std::string>& warnings, std::string message) {
  if (warnings.size() >= kWarningsMax) return;
  const bool last = warnings.size() + 1 == kWarningsMax;
  warnings.push_back(last ? "recovery: omitted further warnings about stored definitions" : std::move(message));
}

}  // namespace warren::broker
