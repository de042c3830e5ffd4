#include "server/admin/change_log.hpp"

#include <doctest/doctest.h>

#include "manage/http/routes.hpp"

namespace warren::server::change_log_test {
namespace {

std::string line_of_command(const manage::OperationRequest& request, bool has_succeeded = true) {
  return describe_change(change_of(request, kToolAuthor), has_succeeded).text;
}

std::string line_of_http(std::string_view method, std::string_view path, std::string body, const char* user = "guest") {
  auto request = manage::find_route(manage::routes(), method, path);
  REQUIRE(request.ok());
  REQUIRE_FALSE(manage::read_body(*request, {}, std::move(body)));
  request->caller.user = user;
  return describe_change(change_of(*request, "::1"), true).text;
}

}  // namespace

TEST_CASE("the log line of a change names its author and its object, and no secret") {
  CHECK(line_of_command({"add_user", {{"username", "bob"}, {"password", "hidden"}}}) ==
        "admin: add_user: username 'bob': done by warrenctl");
  CHECK(line_of_command({"purge_queue", {{"queue", "q"}}}) ==
        "admin: purge_queue: queue 'q', vhost '/': done by warrenctl");
  CHECK(line_of_command({"stop_app", {}}, false) == "admin: stop_app: failed, requested by warrenctl");
  CHECK(line_of_http("PUT", "/api/users/bob", R"({"password":"hidden","tags":["administrator"],"username":"x"})") ==
        R"(admin: put_user: username 'bob', tags ["administrator"]: done by user 'guest' from ::1)");
  CHECK(line_of_http("POST", "/api/users/bulk-delete", R"({"users":["a","b"]})") ==
        R"(admin: delete_users: users ["a","b"]: done by user 'guest' from ::1)");
}

TEST_CASE("a command over HTTP is logged as that command, by its user") {
  CHECK(line_of_http("POST", "/api/operations", R"({"operation":"delete_user","arguments":{"username":"bob"}})",
                     "warrenctl") == "admin: delete_user: username 'bob': done by user 'warrenctl' from ::1");
}

TEST_CASE("a name cannot pass for another author") {
  CHECK(line_of_http("DELETE", "/api/users/x':%20done%20by%20user%20'boss", "") ==
        R"(admin: delete_user: username 'x\': done by user \'boss': done by user 'guest' from ::1)");
}

TEST_CASE("exports and browsing are logged although they change nothing") {
  for (const char* operation : {"export_definitions", "export_configs", "browse_queue", "browse_delayed", "peek"})
    CHECK(change_of({operation, {}}, kToolAuthor).is_always_logged);
  CHECK_FALSE(change_of({"list_queues", {}}, kToolAuthor).is_always_logged);
}

}  // namespace warren::server::change_log_test
