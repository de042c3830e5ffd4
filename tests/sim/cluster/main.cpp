// cluster-sim [--seeds N] [--seed FIRST] [--mix MIX] [--story]: simulates one cluster per seed. Exits with 1 if a check
// fails. With --count-messages NODES it counts the messages between nodes.
#include <fmt/core.h>

#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "tests/sim/abort_report.hpp"
#include "tests/sim/cluster/world.hpp"

namespace {

using warren::sim::multi_node::Mix;

const std::map<std::string_view, Mix> kMixes{
    {"mirrors", Mix::mirrors},       {"membership", Mix::membership}, {"failovers", Mix::failovers},
    {"partitions", Mix::partitions}, {"registry", Mix::registry},     {"quorum", Mix::quorum},
    {"shovels", Mix::shovels},       {"swarm", Mix::swarm},           {"disks", Mix::disks},
    {"elastic", Mix::elastic},       {"pauses", Mix::pauses},         {"overload", Mix::overload},
    {"everyday", Mix::everyday},     {"retries", Mix::retries},       {"splits", Mix::splits},
    {"remedies", Mix::remedies},     {"forced", Mix::forced},         {"controls", Mix::controls},
};

struct Options {
  std::uint64_t first = 1;
  std::uint64_t seeds = 1;
  std::size_t nodes = 0;  // unless zero, messages are counted
  bool story = false;
  Mix mix = Mix::definitions;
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
    else if (argument == "--count-messages")
      options.nodes = std::strtoull(value, nullptr, 10);
    else if (const auto mix = kMixes.find(value); argument == "--mix" && mix != kMixes.end())
      options.mix = mix->second;
    else
      return std::nullopt;
  }
  if (options.nodes != 0 && (options.nodes < 3 || options.nodes > warren::limits::kNodesMax)) return std::nullopt;
  return options;
}

}  // namespace

int main(int count, char** arguments) {
  constexpr std::uint64_t kProgressEach = 1000;
  constexpr int kFailedMax = 10;
  const std::optional<Options> options = read_options(count, arguments);
  if (!options) {
    fmt::print("usage: cluster-sim [--seeds N] [--seed FIRST] [--mix MIX] [--story]\n");
    fmt::print(
        "MIX: mirrors, failovers, membership, partitions, registry, quorum, disks, shovels, swarm, splits, "
        "forced, controls, elastic, pauses, overload, everyday, remedies or retries\n");
    fmt::print("--count-messages NODES: counts the messages between that many nodes, at least three\n");
    return 64;
  }
  const auto [first, seeds, nodes, story, mix] = *options;
  std::map<std::string, long> counts;
  int failed = 0;
  for (std::uint64_t seed = first; seed < first + seeds && failed < kFailedMax; ++seed) {
    warren::sim::multi_node::World world(seed, mix, story, nodes);
    const warren::sim::AbortReport abort_report(seed, world.context());
    const warren::sim::multi_node::Outcome outcome = nodes == 0 ? world.run() : world.count_messages();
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
