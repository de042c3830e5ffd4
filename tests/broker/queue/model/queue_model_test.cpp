// Compares thousands of short random runs of a queue with the model.
#include <doctest/doctest.h>

#include "tests/broker/queue/model/random_queue.hpp"

namespace warren::queue_model_test {

using namespace warren::broker::testing;

namespace {

constexpr std::uint64_t kRuns = 1200;
constexpr int kShortRunSteps = 120;
constexpr int kLongRunSteps = 800;

void run_random_commands(std::uint64_t lives, QueueStorageMode kind) {
  for (std::uint64_t seed = 1; seed <= lives; ++seed) {
    const std::string wrong = RandomQueueRun(seed, kind).run(seed % 8 == 0 ? kLongRunSteps : kShortRunSteps);
    INFO("seed " << seed);
    REQUIRE(wrong == "");
  }
}

}  // namespace

TEST_CASE("random runs of a queue match the model") { run_random_commands(kRuns, QueueStorageMode::in_memory); }

TEST_CASE("random runs with paged-out messages match the model" * doctest::test_suite("long")) {
  run_random_commands(kRuns, QueueStorageMode::paged);
}

TEST_CASE("random runs of durable queues match the model, and persistent messages are confirmed when they are durable" *
          doctest::test_suite("long")) {
  run_random_commands(kRuns, QueueStorageMode::durable);
}

}  // namespace warren::queue_model_test
