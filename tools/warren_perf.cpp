// warren-perf: puts load on a broker, and checks that it loses no messages.
#include <fmt/core.h>

#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "tools/perf/modes/modes.hpp"
#include "tools/perf/plan.hpp"

namespace {

// Exit codes as in sysexits.h, except for the first.
constexpr int kNotIntact = 3;
constexpr int kUsage = 64;
constexpr int kUnavailable = 69;

int report_error(const std::string& message, int code) {
  fmt::print(stderr, "warren-perf: {}\n", message);
  return code;
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  for (const std::string& argument : arguments) {
    if (argument == "--help") {
      fmt::print("{}", warren::perf::usage());
      return 0;
    }
    if (argument == "--version") {
      fmt::print("warren-perf {}\n", WARREN_VERSION);
      return 0;
    }
  }
  const auto plan = warren::perf::read_plan(arguments);
  if (!plan) return report_error(plan.error(), kUsage);
  try {
    const warren::perf::RunResult outcome = warren::perf::run(*plan);
    fmt::print("{}\n", warren::to_json(outcome.result));
    if (!outcome.intact) return report_error("messages were lost, duplicated, reordered or corrupted", kNotIntact);
  } catch (const std::exception& error) { return report_error(error.what(), kUnavailable); }
  return 0;
}
