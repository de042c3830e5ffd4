#include <doctest/doctest.h>

#include "manage/queues/queue_rows.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

template <class Kind>
Kind process_command(std::string_view operation, const JsonMap& arguments = {}) {
  const AdminFixture fixture;
  const auto command = node_command<ProcessCommand>(fixture, operation, arguments);
  const Kind* found = std::get_if<Kind>(&command);
  REQUIRE(found != nullptr);
  return *found;
}

}  // namespace

TEST_CASE("the log is read from its end, or from a position") {
  CHECK(process_command<ReadLog>("log_tail").lines == 50);
  CHECK(process_command<ReadLog>("log_tail", JsonMap{{"number", "7"}}).lines == 7);
  CHECK(process_command<ReadLog>("log_tail", JsonMap{{"offset", "12"}}).offset == 12u);
  const AdminFixture fixture;
  for (const char* number : {"0", "-1", "999999999"})
    CHECK(request_error(fixture, "log_tail", JsonMap{{"number", number}}).code == kDataError);
  CHECK(request_error(fixture, "log_tail", JsonMap{{"number", "x"}}).code == kUsage);
  CHECK(request_error(fixture, "log_tail", JsonMap{{"offset", "-1"}}).code == kDataError);
}

TEST_CASE("a log level is set for all categories or for one") {
  CHECK(process_command<SetLogLevel>("set_log_level", JsonMap{{"level", "debug"}}).category.empty());
  const auto one = process_command<SetLogLevel>("set_log_level", JsonMap{{"level", "connection=error"}});
  CHECK(one.category == "connection");
  CHECK(one.level == "error");
}

TEST_CASE("existing feature flags can be enabled, others cannot") {
  const AdminFixture fixture;
  CHECK(value(fixture, "enable_feature_flag", JsonMap{{"name", "all"}}).is_null());
  CHECK(value(fixture, "enable_feature_flag", JsonMap{{"name", "user_limits"}}).is_null());
  CHECK(request_error(fixture, "enable_feature_flag", JsonMap{{"name", "khepri_db"}}).code == kUnavailable);
  CHECK_FALSE(value(fixture, "list_feature_flags", {}).if_array()->empty());
  CHECK_FALSE(value(fixture, "list_deprecated_features", {}).if_array()->empty());
}

TEST_CASE("a queue of a running node is unresponsive if it has no row") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "fine");
  fixture.declare_on(NodeId(1), "stuck");
  fixture.declare_on(NodeId(2), "down");
  RequestStep step = request_step(fixture, "list_unresponsive_queues", {});
  auto& query = std::get<ShardQueryStep>(step);
  const Rows rows{queue_row(query.query, {fixture.catalog, fixture.queue("fine"), nullptr})};
  const RequestStep last = next_step(std::move(query), rows, admin_context(fixture));
  CHECK(**std::get_if<AdminResult>(&last) == JsonValue(JsonList{JsonMap{{"name", "stuck"}}}));
}

TEST_CASE("a request for another node is not run") {
  const AdminFixture fixture;
  const RequestStep step = first_step({"ping", {}, "far@h"}, admin_context(fixture));
  CHECK(std::get<AdminResult>(step).error().kind == kNotForwarded);
  const RequestStep own = first_step({"ping", {}, "a@h"}, admin_context(fixture));
  CHECK(std::get<AdminResult>(own).ok());
}

}  // namespace warren::manage::testing
