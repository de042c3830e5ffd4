#include "tools/ctl/restore/plan.hpp"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace warren::ctl::restore_plan_test {
namespace {

JsonMap saved() {
  return read_json(R"({
    "policies": [{"name": "ha"}],
    "queues": [{"name": "a", "durable": true}, {"name": "b", "durable": true}, {"name": "transient"},
               {"name": "amq.gen-1", "durable": true}],
    "exchanges": [{"name": "x", "durable": true}, {"name": "y", "durable": true}, {"name": "transient"}],
    "bindings": [{"source": "x", "destination": "a", "destination_type": "queue"},
                 {"source": "transient", "destination": "a", "destination_type": "queue"},
                 {"source": "amq.topic", "destination": "b", "destination_type": "queue"},
                 {"source": "y", "destination": "x", "destination_type": "exchange"}]})")
      ->as_object();
}

// The names of the planned policies, queues and exchanges, and the sources of the bindings.
std::string summary(const RestorePlan& plan) {
  std::string text;
  for (const std::string_view list : {"policies", "queues", "exchanges", "bindings"}) {
    for (const JsonValue& one : list_of(plan.definitions, list))
      text.append(text_of(one.as_object(), list == "bindings" ? "source" : "name")).append(" ");
    text += "| ";
  }
  return text;
}

}  // namespace

TEST_CASE("a vhost that is missing is restored with its policies and all durable objects") {
  const RestorePlan plan = plan_restore(saved(), std::nullopt, std::nullopt);
  CHECK(summary(plan) == "ha | a b | x y | x amq.topic y | ");
  CHECK(plan.reserved_names.size() == 1);
}

TEST_CASE("a restore declares nothing that exists, and gives an existing vhost no policies") {
  const JsonMap present = read_json(R"({"queues": [{"name": "a"}], "exchanges": [{"name": "x"}]})")->as_object();
  const RestorePlan plan = plan_restore(saved(), present, std::nullopt);
  CHECK(summary(plan) == "| b | y | x amq.topic y | ");
  CHECK_FALSE(plan.queues.at(0).is_new);
}

TEST_CASE("a restored queue gets its bindings only under its own name") {
  CHECK(summary(plan_restore(saved(), JsonMap(), RestoredQueue{"a", "a"})) == "| a | x | x | ");
  CHECK(summary(plan_restore(saved(), JsonMap(), RestoredQueue{"a", "copy"})) == "| copy | | | ");
}

}  // namespace warren::ctl::restore_plan_test
