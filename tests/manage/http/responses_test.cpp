#include "manage/http/responses.hpp"

#include <doctest/doctest.h>

#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

unsigned status(AdminError error) { return failure_response(error).status; }

ApiRequest request_for(std::string_view method, std::string_view target) {
  auto request = find_route(routes(), method, target);
  REQUIRE(request.ok());
  return *request;
}

}  // namespace

TEST_CASE("each error has its status") {
  CHECK(status({"no", kDataError, "no_such_vhost", {}}) == 404);
  CHECK(status({"no", kNoUser, {}, {}}) == 404);
  CHECK(status({"no", kDataError, "bad_argument", {}}) == 400);
  CHECK(status({"no", kUnavailable, "refused", {}}) == 400);
  CHECK(status({"no", kUnavailable, "no_majority", {}}) == 503);
  CHECK(status({"no", kTemporary, {}, {}}) == 503);
  CHECK(failure_response({"ACCESS_REFUSED - x", kUnavailable, "access_refused", {}}).body ==
        R"({"error":"not_authorised","reason":"Access refused."})");
  CHECK(failure_response({"PRECONDITION_FAILED - inequivalent arg", kUnavailable, "refused", {}}).body ==
        R"({"error":"bad_request","reason":"inequivalent arg"})");
}

TEST_CASE("a new binding has a location, whose key is encoded twice") {
  const ApiRequest request = request_for("POST", "/api/bindings/%2F/e/x/q/q%201");
  const HttpResponse response = respond_binding(request, JsonValue("a%2Fb~8I"));
  CHECK(response.status == 201);
  CHECK(response.location == "q%201/a%252Fb~8I");
}

TEST_CASE("a browser saves definitions, and returns to its page after an import") {
  const HttpResponse saved =
      respond_definitions(request_for("GET", "/api/definitions?download=a%22%0d%0ab.json"), JsonValue("{}"));
  CHECK(saved.body == "{}");
  CHECK(saved.file_name == "ab.json");
  ApiRequest request = request_for("POST", "/api/definitions");
  CHECK(respond_import(request, JsonValue()).status == 204);
  request.body["redirect"] = "../#/import";
  CHECK(respond_import(request, JsonValue()).status == 303);
  CHECK(respond_import(request, JsonValue()).location == "../#/import");
}

TEST_CASE("a failed health check gets status 503 with the reason") {
  const ApiRequest request = request_for("GET", "/api/health/checks/alarms");
  CHECK(respond_health(request, JsonValue("fine")).body == R"({"status":"ok"})");
  const HttpResponse failed = respond_health(request, AdminError{"why", kUnavailable, "alarms", {}});
  CHECK(failed.status == 503);
  CHECK(failed.body == R"({"status":"failed","reason":"why"})");
  const ApiRequest port = request_for("GET", "/api/health/checks/port-listener/5672");
  CHECK(respond_health(port, JsonValue("fine")).body == R"({"status":"ok","port":5672})");
  const AdminError missing{"long", kUnavailable, "no_listener", JsonMap{{"reason", "short"}, {"missing", 5672}}};
  CHECK(respond_health(port, missing).body == R"({"status":"failed","reason":"short","missing":5672})");
  CHECK(respond_health(port, AdminError{"why", kDataError, "bad_argument", {}}).status == 400);
  CHECK(respond_health(port, AdminError{"why", kUsage, "app_not_running", {}}).status == 503);
}

}  // namespace warren::manage
