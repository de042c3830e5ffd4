#include "manage/core/operation_table.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "manage/core/arguments.hpp"
#include "manage/protocol/limits.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

// The names in braces.
std::vector<std::string_view> placeholders_in(std::string_view text) {
  std::vector<std::string_view> names;
  while (text.find('{') != text.npos) {
    text.remove_prefix(text.find('{') + 1);
    names.push_back(text.substr(0, text.find('}')));
  }
  return names;
}

bool has_parameter(const Operation& operation, std::string_view name) {
  return std::ranges::count(parameters_of(operation), name, &Parameter::name) == 1;
}

std::string argument_error(std::string_view operation, const JsonMap& arguments) {
  const auto found = check_arguments(*find_operation(operation), arguments);
  return found ? found->message : std::string();
}

}  // namespace

TEST_CASE("every operation has a name of its own, and can be reached") {
  for (const Operation& operation : operations()) {
    CAPTURE(operation.name);
    CHECK(find_operation(operation.name) == &operation);
    CHECK((operation.is_command || !std::empty(operation.routes)));
    CHECK((operation.run != kRunByTool || std::empty(operation.routes)));
  }
}

TEST_CASE("every listing has distinct columns, among them those that it shows by default") {
  for (const Operation& operation : operations()) {
    CAPTURE(operation.name);
    const std::vector<std::string_view> columns = command_columns(operation);
    CHECK((operation.shape == ResultShape::rows) != columns.empty());
    for (const std::string_view column : columns) CHECK(std::ranges::count(columns, column) == 1);
    for (const std::string_view column : operation.shown) CHECK(std::ranges::count(columns, column) == 1);
  }
}

TEST_CASE("every placeholder of a banner is an argument or known to warrenctl") {
  const std::set<std::string_view> known{"node", "pid", "timeout", "timeout_s", "limit_in_words"};
  for (const Operation& operation : operations())
    for (const std::string_view name : placeholders_in(operation.banner))
      CHECK_MESSAGE((known.contains(name) || has_parameter(operation, name)), operation.name, ": ", name);
}

TEST_CASE("no route hides another one, and a path that changes something names only arguments") {
  for (const Route& route : routes()) {
    CAPTURE(route.path);
    CHECK(api_request(route.method, route.path).route == &route);
    // RabbitMQ's path names the node of a link, which its id implies here.
    if (route.method == "GET" || route.operation->name == "restart_federation_link") continue;
    for (const std::string_view name : placeholders_in(route.path))
      CHECK(((route.runs_on_node && name == "node") || has_parameter(*route.operation, name)));
  }
}

TEST_CASE("an operation that only the HTTP API has is no command") {
  const AdminFixture fixture;
  CHECK(request_error(fixture, "whoami", {}).kind == "unknown_operation");
}

TEST_CASE("arguments are checked by name, type and presence") {
  CHECK(argument_error("add_vhost", JsonMap{{"name", "v"}}).empty());
  CHECK(argument_error("add_vhost", {}) == "not enough arguments.");
  CHECK(argument_error("add_vhost", JsonMap{{"name", 7}}) ==
        "invalid argument 'name' for add_vhost: unknown name or wrong type");
  CHECK_FALSE(argument_error("add_vhost", JsonMap{{"name", "v"}, {"bogus", "x"}}).empty());
  CHECK_FALSE(argument_error("add_vhost", JsonMap{{"name", "v"}, {"vhost", "/"}}).empty());
  CHECK(argument_error("list_exchanges", JsonMap{{"vhost", "v"}}).empty());
  CHECK(argument_error("reset", JsonMap{{"accept_loss", true}}).empty());
  CHECK_FALSE(argument_error("reset", JsonMap{{"accept_loss", "yes"}}).empty());
  CHECK(argument_error("set_user_tags", JsonMap{{"username", "u"}, {"tags", JsonList{"a"}}}).empty());
  CHECK_FALSE(argument_error("set_user_tags", JsonMap{{"username", "u"}, {"tags", JsonList{1}}}).empty());
  CHECK(argument_error("stop", {}).empty());
}

TEST_CASE("the error for missing columns has their names") {
  CHECK(argument_error("list_queues", {{"columns", JsonList(100, JsonValue("name"))}}) ==
        "too many columns: at most " + std::to_string(limits::kColumnsMax) + " are allowed");
  CHECK(argument_error("list_queues", JsonMap{{"columns", JsonList{"bogus"}}}) ==
        "Info key(s) bogus are not supported");
}

}  // namespace warren::manage::testing
