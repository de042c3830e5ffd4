// bench-routing: measures topic routing with few and with many bindings. Exits with 1 if many cost more than kRatioMax
// times as much as few.
#include <fmt/core.h>

#include <string>
#include <vector>

#include "broker/exchange/router.hpp"
#include "tests/bench/in_process.hpp"
#include "tests/bench/timing.hpp"
#include "tests/broker/exchange/whole_route.hpp"

namespace warren::bench {
namespace {

constexpr std::size_t kFewBindings = 10;
constexpr std::size_t kManyBindings = 10'000;
constexpr double kRatioMax = 3;
constexpr std::size_t kQueues = 10;
// Keys that repeat, few enough for the cache, and keys that never repeat.
constexpr std::size_t kRepeatedKeys = 500;
constexpr std::size_t kFreshKeys = 100'000;
constexpr int kRounds = 21;

struct Costs {
  double cached_ns = 0;
  double fresh_ns = 0;
};

broker::Command topic_binding(VhostId vhost, std::size_t i) {
  constexpr std::size_t kPatterns = 3;
  const std::string pattern = i % kPatterns == 0   ? fmt::format("site.{}.#", i)
                              : i % kPatterns == 1 ? fmt::format("site.{}.*.on", i)
                                                   : fmt::format("*.{}.#", i);
  return broker::Bind{vhost, "topics", broker::DestinationKind::queue, fmt::format("q{}", i % kQueues), pattern, {}};
}

// Defines one topic exchange with that many bindings.
void define_bindings(broker::Catalog& catalog, std::size_t bindings) {
  for (const broker::Command& command : broker::default_definitions("")) apply_command(catalog, command);
  const VhostId vhost = catalog.find_vhost("/")->id;
  broker::ExchangeDefinition exchange;
  exchange.vhost = vhost;
  exchange.name = "topics";
  exchange.type = "topic";
  apply_command(catalog, broker::DeclareExchange{exchange});
  for (std::size_t i = 0; i < kQueues; ++i) {
    broker::QueueDefinition queue;
    queue.vhost = vhost;
    queue.name = fmt::format("q{}", i);
    apply_command(catalog, broker::DeclareQueue{queue});
  }
  for (std::size_t i = 0; i < bindings; ++i) apply_command(catalog, topic_binding(vhost, i));
}

double measure_keys(broker::Router& router, const broker::Exchange& exchange, const std::vector<std::string>& keys) {
  Rng rng(1);
  RoundTimes rounds;
  std::size_t found = 0;
  for (int round = 0; round < kRounds; ++round) {
    const double begin = thread_ns();
    for (const std::string& key : keys) found += whole_route(router, exchange, key, {}, rng).size();
    rounds.add(thread_ns() - begin, keys.size());
  }
  WARREN_CHECK(found != 0, "keys match bindings");
  return rounds.median();
}

Costs measure(std::size_t bindings) {
  broker::Catalog catalog;
  define_bindings(catalog, bindings);
  const broker::Exchange& exchange = *catalog.find_exchange(catalog.find_vhost("/")->id, "topics");
  broker::Router router(catalog);
  std::vector<std::string> repeated;
  std::vector<std::string> fresh;
  // Consecutive keys are far apart in the trie.
  constexpr std::size_t kStride = 7919;
  for (std::size_t i = 0; i < kRepeatedKeys; ++i)
    repeated.push_back(fmt::format("site.{}.{}.on", i * kStride % bindings, i));
  for (std::size_t i = 0; i < kFreshKeys; ++i) fresh.push_back(fmt::format("site.{}.{}.on", i * kStride % bindings, i));
  Costs costs;
  costs.cached_ns = measure_keys(router, exchange, repeated);
  costs.fresh_ns = measure_keys(router, exchange, fresh);
  return costs;
}

bool print_row(std::string_view what, double few, double many) {
  fmt::print("| {:<24} | {:>11.1f} | {:>15.1f} | {:>5.2f} |\n", what, few, many, many / few);
  return many / few <= kRatioMax;
}

}  // namespace
}  // namespace warren::bench

int main() {
  using namespace warren::bench;
  const Costs few = measure(kFewBindings);
  const Costs many = measure(kManyBindings);
  fmt::print("| topic routing, ns        | {} bindings | {} bindings | ratio |\n", kFewBindings, kManyBindings);
  fmt::print("| ------------------------ | ----------: | --------------: | ----: |\n");
  const bool cached = print_row("key seen before", few.cached_ns, many.cached_ns);
  const bool fresh = print_row("key never seen", few.fresh_ns, many.fresh_ns);
  return cached && fresh ? 0 : 1;
}
