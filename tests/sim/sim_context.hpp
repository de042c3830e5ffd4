// State that all parts of a simulation share: simulated time, event log, violations and marks.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/marks.hpp"

namespace warren::sim {

// Simulated time since the start, in microseconds.
using Micros = std::int64_t;
inline constexpr Micros kMilli = 1000;
inline constexpr Micros kSecond = 1000 * kMilli;

struct Violation {
  std::string check;
  std::string text;
};

class SimContext {
 public:
  explicit SimContext(bool with_story) : with_story_(with_story) {}

  Micros now = 0;
  Marks marks;

  // Appends a line to the event log (`--story`). Costs almost nothing if the log is off.
  template <class... Parts>
  void log(fmt::format_string<Parts...> format, Parts&&... parts) {
    if (with_story_) add(fmt::format(format, std::forward<Parts>(parts)...));
  }

  // Reports a violation of `check`. The first violation ends the simulation, since later ones may only follow from it.
  template <class... Parts>
  void fail(std::string_view check, fmt::format_string<Parts...> format, Parts&&... parts) {
    violations_.push_back({std::string(check), fmt::format(format, std::forward<Parts>(parts)...)});
    if (with_story_) add(fmt::format("VIOLATION {}: {}", check, violations_.back().text));
  }

  // Ends the simulation without a violation, because it cannot model what must happen next.
  void abandon() { is_abandoned_ = true; }

  // Whether the simulation must end.
  bool failed() const { return !violations_.empty() || is_abandoned_; }
  const std::vector<Violation>& violations() const { return violations_; }
  const std::string& story() const { return story_; }

 private:
  void add(const std::string& line) { story_ += fmt::format("{:4}.{:06} {}\n", now / kSecond, now % kSecond, line); }

  bool with_story_;
  bool is_abandoned_ = false;
  std::string story_;
  std::vector<Violation> violations_;
};

}  // namespace warren::sim
