#include "broker/queue/argument_table.hpp"

#include <doctest/doctest.h>

#include <set>

namespace warren::argument_table_test {

using namespace warren::broker;

namespace {

const ArgumentSpec& find_spec(std::string_view name) {
  static const std::vector<ArgumentSpec> specs = accepted_arguments(QueueType::classic);
  for (const ArgumentSpec& one : specs)
    if (one.name == name) return one;
  FAIL("no row " << name);
  return specs.front();
}

std::string error_of(std::string_view name, const amqp::Value& value) {
  amqp::Table all;
  all.set(name, value);
  return find_spec(name).check(value, all).value_or("fine");
}

}  // namespace

TEST_CASE("no name is listed twice") {
  std::set<std::string_view> names;
  for (const ArgumentSpec& one : accepted_arguments(QueueType::classic)) CHECK(names.insert(one.name).second);
  for (const std::string_view name : refused_arguments(QueueType::classic)) CHECK(names.insert(name).second);
}

TEST_CASE("integers of any width are accepted as integers, other types are not") {
  CHECK(error_of("x-max-length", std::int8_t{1}) == "fine");
  CHECK(error_of("x-max-length", std::uint8_t{1}) == "fine");
  CHECK(error_of("x-max-length", std::uint16_t{1}) == "fine");
  CHECK(error_of("x-max-length", std::uint32_t{1}) == "fine");
  CHECK(error_of("x-max-length", 1.0) == "\"expected integer, got double\"");
  CHECK(error_of("x-max-length", true) == "\"expected integer, got bool\"");
  CHECK(error_of("x-max-length", amqp::Decimal{0, 1}) == "\"expected integer, got decimal\"");
  CHECK(error_of("x-max-length", "1") == "\"expected integer, got longstr\"");
}

}  // namespace warren::argument_table_test
