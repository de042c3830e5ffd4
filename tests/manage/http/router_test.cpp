#include "manage/http/routes.hpp"

#include <doctest/doctest.h>

namespace warren::manage {
namespace {

ApiRequest found(std::string_view method, std::string_view target) {
  CAPTURE(target);
  auto request = find_route(routes(), method, target);
  REQUIRE(request.ok());
  return *request;
}

HttpResponse refused(std::string_view method, std::string_view target) {
  CAPTURE(target);
  const auto request = find_route(routes(), method, target);
  REQUIRE_FALSE(request.ok());
  return request.error();
}

}  // namespace

TEST_CASE("a path names an operation and its arguments, which may contain slashes") {
  const ApiRequest request = found("PUT", "/api/permissions/%2F/a%2Fb?x=y");
  CHECK(request.route->operation == "set_permissions");
  CHECK(request.path == JsonMap{{"vhost", "/"}, {"username", "a/b"}});
  CHECK(request.query.at("x") == "y");
  CHECK(text_of(found("GET", "/api/exchanges/a+b/").path, "vhost") == "a+b");
  CHECK(found("HEAD", "/api/exchanges").route->method == "GET");
}

TEST_CASE("an unknown path gets status 404, and an unknown method 405 with those of the path") {
  for (const char* target : {"/api/nothing", "/api/exchanges/%2F/x/y", "/api/permissions//", "x"})
    CHECK(refused("GET", target).status == 404);
  const HttpResponse response = refused("POST", "/api/permissions/%2F/guest");
  CHECK(response.status == 405);
  CHECK(response.allow == "HEAD, GET, PUT, DELETE, OPTIONS");
  CHECK(refused("OPTIONS", "/api/exchanges").status == 200);
  CHECK(refused("GET", "/api/exchanges/%2").status == 400);
}

TEST_CASE("the operation of a route decides which tag a user needs") {
  CHECK(required_tag(*found("GET", "/api/exchanges").route) == RequiredTag::management);
  CHECK(required_tag(*found("PUT", "/api/permissions/v/u").route) == RequiredTag::administrator);
  CHECK(required_tag(*found("GET", "/api/nodes").route) == RequiredTag::monitoring);
}

}  // namespace warren::manage
