#include "manage/http/steps/client_steps.hpp"

#include <doctest/doctest.h>

#include "tests/manage/service/ask.hpp"

namespace warren::manage::testing {
namespace {

ApiRequest request_for(std::string_view target) {
  auto request = find_route(routes(), "GET", target);
  REQUIRE(request.ok());
  request->caller = {"guest", {"administrator"}, true};
  return *std::move(request);
}

}  // namespace

TEST_CASE("a channel is looked up in its connection, and then its consumers") {
  const AdminFixture rig;
  const ApiRequest request = request_for("/api/channels/1.2.3.4:5%20-%3E%201.2.3.4:6%20(7)");
  const RequestStep first = first_step(request, admin_context(rig));
  const auto* channels = std::get_if<ShardQueryStep>(&first);
  REQUIRE(channels != nullptr);
  CHECK(channels->query.kind == QueryKind::channels);
  CHECK(channels->query.name == "1.2.3.4:5 -> 1.2.3.4:6");
  const std::string name = "1.2.3.4:5 -> 1.2.3.4:6 (7)";
  const RequestStep second =
      next_step(*channels, {{"a", {{"name", "other"}}}, {"b", {{"name", name}}}}, admin_context(rig));
  const auto* consumers = std::get_if<ShardQueryStep>(&second);
  REQUIRE(consumers != nullptr);
  CHECK(consumers->query.kind == QueryKind::consumers);
  const RequestStep third = next_step(*consumers,
                                      {{"a", {{"consumer_tag", "x"}, {"channel_name", name}}},
                                       {"b", {{"consumer_tag", "y"}, {"channel_name", "other"}}}},
                                      admin_context(rig));
  const auto* result = std::get_if<AdminResult>(&third);
  REQUIRE(result != nullptr);
  const auto object = read_json(respond(request, *result).body);
  REQUIRE(object.ok());
  const JsonList& details = list_of(*object->if_object(), "consumer_details");
  REQUIRE(details.size() == 1);
  CHECK(text_of(*details.front().if_object(), "consumer_tag") == "x");
}

TEST_CASE("a connection or channel that does not exist has status 404") {
  const AdminFixture rig;
  for (const char* target : {"/api/channels/a%20(1)", "/api/connections/a"}) {
    const ApiRequest request = request_for(target);
    const RequestStep first = first_step(request, admin_context(rig));
    const RequestStep second = next_step(std::get<ShardQueryStep>(first), Rows(), admin_context(rig));
    CHECK(respond(request, std::get<AdminResult>(second)).status == 404);
  }
}

}  // namespace warren::manage::testing
