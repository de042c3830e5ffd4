#include "manage/http/routes.hpp"

#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

HttpResponse response_without_route(std::string_view method, std::string_view target) {
  const auto request = find_route(routes(), method, target);
  REQUIRE_FALSE(request.ok());
  return request.error();
}

}  // namespace

TEST_CASE("a path names an operation and its arguments, which may contain slashes") {
  const ApiRequest request = api_request("PUT", "/api/permissions/%2F/a%2Fb?x=y");
  CHECK(request.route->operation->name == "set_permissions");
  CHECK(request.path == JsonMap{{"vhost", "/"}, {"username", "a/b"}});
  CHECK(request.query.at("x") == "y");
  CHECK(text_of(api_request("GET", "/api/exchanges/a+b/").path, "vhost") == "a+b");
  CHECK(api_request("HEAD", "/api/exchanges").route->method == "GET");
}

TEST_CASE("an unknown path gets status 404, and an unknown method 405 with those of the path") {
  for (const char* target : {"/api/nothing", "/api/exchanges/%2F/x/y", "/api/permissions//", "x"})
    CHECK(response_without_route("GET", target).status == 404);
  const HttpResponse response = response_without_route("POST", "/api/permissions/%2F/guest");
  CHECK(response.status == 405);
  CHECK(response.allow == "HEAD, GET, PUT, DELETE, OPTIONS");
  CHECK(response_without_route("OPTIONS", "/api/exchanges").status == 200);
  CHECK(response_without_route("GET", "/api/exchanges/%2").status == 400);
}

TEST_CASE("a fixed segment wins over a name") {
  CHECK(api_request("GET", "/api/users/without-permissions").path.empty());
  CHECK(api_request("GET", "/api/connections/username/channels").path == JsonMap{{"user", "channels"}});
}

TEST_CASE("the management UI is served beside the routes of the API, and beside no others") {
  CHECK(response_without_route("GET", "/").content_type.starts_with("text/html"));
  CHECK(find_route({}, "GET", "/").error().status == 404);
}

TEST_CASE("a response names the nodes that did not answer: in a header, and for warrenctl in the body") {
  const AdminResult rows = JsonValue(JsonList{});
  const HttpResponse listing = respond(api_request("GET", "/api/connections"), rows, {"b@h", "c@h"});
  CHECK(listing.status == 200);
  CHECK(listing.unanswered == "b@h, c@h");
  const HttpResponse command = respond(api_request("POST", "/api/operations"), rows, {"b@h"});
  CHECK(to_json(decode_result(command.body)->error().details) == R"({"nodes":["b@h"],"rows":[]})");
}

TEST_CASE("the names of vhosts are listed without asking the shards for counters") {
  const AdminFixture fixture;
  const auto asks_shards = [&](const char* target) {
    return std::holds_alternative<ShardQueryStep>(first_step(api_request("GET", target), admin_context(fixture)));
  };
  CHECK_FALSE(asks_shards("/api/vhosts?columns=name"));
  CHECK(asks_shards("/api/vhosts?columns=name&sort=messages"));
  CHECK(asks_shards("/api/vhosts?columns=name,messages"));
}

TEST_CASE("the counters of an exchange are added up over all shards, and others have counters of 0") {
  const AdminFixture fixture;
  const RequestStep step = first_step(api_request("GET", "/api/exchanges"), admin_context(fixture));
  const auto* query = std::get_if<ShardQueryStep>(&step);
  REQUIRE(query != nullptr);
  CHECK(query->query.kind == QueryKind::exchange_counts);
  const auto counted = [](JsonMap cells, int messages) {
    cells["message_stats"] = JsonMap{{"publish_in", messages}};
    return Row{{}, std::move(cells)};
  };
  const Rows rows{counted({}, 0), counted({{"vhost", "/"}, {"name", "amq.fanout"}}, 2), counted({}, 0),
                  counted({{"vhost", "/"}, {"name", "amq.fanout"}}, 3)};
  const RequestStep last = next_step(*query, rows, admin_context(fixture));
  const auto* result = std::get_if<AdminResult>(&last);
  REQUIRE(result != nullptr);
  REQUIRE(result->ok());
  int with_messages = 0;
  for (const JsonValue& exchange : *(*result)->if_array()) {
    const JsonMap& object = *exchange.if_object();
    const auto messages = integer_of(map_of(object, "message_stats"), "publish_in");
    CHECK(messages == (text_of(object, "name") == "amq.fanout" ? 5 : 0));
    with_messages += *messages != 0 ? 1 : 0;
  }
  CHECK(with_messages == 1);
}

}  // namespace warren::manage::testing
