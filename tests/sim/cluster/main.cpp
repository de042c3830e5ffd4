// cluster-sim [--seeds N] [--seed FIRST] [--mix mirrors|failovers|membership] [--story]: simulates one cluster per
// seed. Exits with 1 if a check fails.
#include <fmt/core.h>

#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/mutants.hpp"
#include "tests/sim/cluster/world.hpp"

namespace {

struct Options {
  std::uint64_t first = 1;
  std::uint64_t seeds = 1;
  bool story = false;
  warren::sim::multi_node::Mix mix = warren::sim::multi_node::Mix::definitions;
};

std::optional<Options> read_options(int count, char** arguments) {
  Options options;
  for (int i = 1; i < count; ++i) {
    const std::string_view argument = arguments[i];
    if (argument == "--story") {
      options.story = true;
      continue;
    }
    if (i + 1 == count) return std::nullopt;
    const char* value = arguments[++i];
    if (argument == "--seeds")
      options.seeds = std::strtoull(value, nullptr, 10);
    else if (argument == "--seed")
      options.first = std::strtoull(value, nullptr, 10);
    else if (argument == "--mix" && std::string_view(value) == "mirrors")
      options.mix = warren::sim::multi_node::Mix::mirrors;
    else if (argument == "--mix" && std::string_view(value) == "membership")
      options.mix = warren::sim::multi_node::Mix::membership;
    else if (argument == "--mix" && std::string_view(value) == "failovers")
      options.mix = warren::sim::multi_node::Mix::failovers;
    else if (argument != "--mutant" || !warren::enable_mutant(value))
      return std::nullopt;
  }
  return options;
}

}  // namespace

int main(int count, char** arguments) {
  constexpr std::uint64_t kProgressEach = 1000;
  constexpr int kFailedMax = 10;
  const std::optional<Options> options = read_options(count, arguments);
  if (!options) {
    fmt::print("usage: cluster-sim [--seeds N] [--seed FIRST] [--mix mirrors|failovers|membership] [--story]\n");
    fmt::print("--mutant NAME, in a build with -Dmutants=true: enables a known bug (base/mutants.hpp)\n");
    return 64;
  }
  const auto [first, seeds, story, mix] = *options;
  std::map<std::string, long> counts;
  int failed = 0;
  for (std::uint64_t seed = first; seed < first + seeds && failed < kFailedMax; ++seed) {
    const warren::sim::multi_node::Outcome outcome = warren::sim::multi_node::World(seed, mix, story).run();
    for (const auto& [name, times] : outcome.counts) counts[name] += times;
    if (story) fmt::print("{}", outcome.story);
    if ((seed - first + 1) % kProgressEach == 0) fmt::print("{} seeds\n", seed - first + 1), std::fflush(stdout);
    if (outcome.violations.empty()) continue;
    ++failed;
    const auto& [check, text] = outcome.violations.front();
    fmt::print("seed {}: {}: {}\n", seed, check, text);
    std::fflush(stdout);
  }
  if (!story)
    for (const auto& [name, times] : counts) fmt::print("{:<36}{}\n", name, times);
  fmt::print("{} failed\n", failed);
  return failed == 0 ? 0 : 1;
}
