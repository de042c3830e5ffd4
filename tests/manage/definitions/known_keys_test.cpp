#include "manage/definitions/known_keys.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/policies/policy_checks.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::manage::known_keys_test {
namespace {

// Values that a user may enter for the row.
std::vector<amqp::Value> offered_values(const JsonMap& row) {
  std::vector<amqp::Value> values;
  for (const JsonValue& choice : row.at("choices").get_array())
    values.emplace_back(std::string_view(choice.get_string()));
  if (!values.empty()) return values;
  if (text_of(row, "value") == "boolean") return {true};
  if (text_of(row, "value") == "text") return {amqp::Value("7D")};
  return {text_of(row, "name").ends_with("queue-version") ? 2 : 16};
}

}  // namespace

TEST_CASE("queues of the listed types accept the offered values of each argument") {
  const amqp::Table companions{{{"x-dead-letter-exchange", "x"}, {"x-delayed-retry-min", 1}}};
  for (const JsonMap all = known_keys(); const JsonValue& value : all.at("queue").get_array()) {
    const JsonMap& row = value.get_object();
    CAPTURE(text_of(row, "name"));
    for (const JsonValue& type : row.at("types").get_array())
      for (const auto& spec : broker::queue_type_info(broker::queue_type_named(type.get_string())).arguments)
        if (spec.name == text_of(row, "name"))
          for (const amqp::Value& one : offered_values(row)) CHECK_FALSE(spec.check(one, companions).has_value());
  }
}

TEST_CASE("policies accept the offered values of each key, which applies to some type") {
  for (const JsonMap all = known_keys(); const JsonValue& value : all.at("policies").get_array()) {
    const JsonMap& row = value.get_object();
    CAPTURE(text_of(row, "name"));
    CHECK_FALSE(row.at("types").get_array().empty());
    for (const amqp::Value& one : offered_values(row)) {
      broker::PolicyDefinition policy;
      policy.name = "p";
      policy.definition = {{{"ha-mode", "exactly"}, {"ha-params", 2}}};
      if (text_of(row, "name").starts_with("delayed-retry"))
        policy.definition = {{{"delayed-retry-type", "all"}, {"delayed-retry-min", 1}}};
      if (text_of(row, "name") != "ha-mode") policy.definition.set(text_of(row, "name"), one);
      CHECK_FALSE(broker::check_policy(policy).has_value());
    }
  }
}

}  // namespace warren::manage::known_keys_test
