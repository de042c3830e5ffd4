#include "manage/http/steps/admin_steps.hpp"

#include <doctest/doctest.h>

#include "base/password.hpp"
#include "tests/manage/service/ask.hpp"

namespace warren::manage::testing {
namespace {

struct StepFixture : AdminFixture {
  RequestStep step(std::string_view method, std::string_view target, std::string_view body = "") {
    auto request = find_route(routes(), method, target);
    REQUIRE(request.ok());
    request->body = *parse_body(body);
    request->caller = {"bob", {"management"}};
    return first_step(*request, admin_context(*this));
  }
  std::string error(std::string_view method, std::string_view target, std::string_view body = "") {
    const RequestStep found = step(method, target, body);
    const auto* result = std::get_if<AdminResult>(&found);
    REQUIRE(result != nullptr);
    REQUIRE_FALSE(result->ok());
    return result->error().message;
  }
  template <class Command>
  Command command(std::string_view method, std::string_view target, std::string_view body = "") {
    const RequestStep found = step(method, target, body);
    return std::get<Command>(std::get<ChangeCatalog>(std::get<NodeCommandStep>(found).command).command);
  }
};

}  // namespace

TEST_CASE_FIXTURE(StepFixture, "one limit changes, and the other one stays") {
  apply(broker::SetVhostLimits{"/", {5, 6}});
  const auto set = command<broker::SetVhostLimits>("PUT", "/api/vhost-limits/%2F/max-queues", R"({"value":7})");
  CHECK(set.limits == broker::VhostLimits{5, 7});
  const auto none = command<broker::SetVhostLimits>("PUT", "/api/vhost-limits/%2F/max-queues", R"({"value":-1})");
  CHECK(none.limits == broker::VhostLimits{5, {}});
  CHECK(command<broker::SetVhostLimits>("DELETE", "/api/vhost-limits/%2F/max-connections").limits ==
        broker::VhostLimits{{}, 6});
  CHECK(command<broker::SetUserLimits>("PUT", "/api/user-limits/guest/max-channels", R"({"value":"3"})").limits ==
        broker::UserLimits{{}, 3});
}

TEST_CASE_FIXTURE(StepFixture, "invalid limits are rejected with a reason") {
  CHECK(error("PUT", "/api/vhost-limits/%2F/max", R"({"value":7})") ==
        "unknown limit 'max': use max-connections or max-queues");
  CHECK(error("PUT", "/api/user-limits/guest/max-channels", "{}") == "[{key_missing,value}]");
  CHECK(error("PUT", "/api/user-limits/guest/max-channels", R"({"value":[1]})") == "not_integer: [1]");
  CHECK(error("PUT", "/api/user-limits/nobody/max-channels", R"({"value":1})").find("nobody") != std::string::npos);
}

TEST_CASE_FIXTURE(StepFixture, "several users are deleted together, or none") {
  apply(broker::PutUser{{"eve", "", {}}});
  const RequestStep found = step("POST", "/api/users/bulk-delete", R"({"users":["eve","guest"]})");
  CHECK(std::get<ImportDefinitions>(std::get<NodeCommandStep>(found).command).commands.size() == 2);
  CHECK(error("POST", "/api/users/bulk-delete", R"({"users":["eve","x"]})") == "no_such_user: x");
  CHECK(error("POST", "/api/users/bulk-delete", "{}") == "[{key_missing,users}]");
}

TEST_CASE_FIXTURE(StepFixture, "users without permissions are listed") {
  apply(broker::PutUser{{"eve", "", {}}});
  const RequestStep found = step("GET", "/api/users/without-permissions");
  const JsonList& users = std::get<AdminResult>(found)->get_array();
  REQUIRE(users.size() == 1);
  CHECK(text_of(users.front().get_object(), "user") == "eve");
}

TEST_CASE_FIXTURE(StepFixture, "a password is hashed for later use") {
  const RequestStep found = step("GET", "/api/auth/hash_password/a%2Fb");
  CHECK(password_matches(text_of(std::get<AdminResult>(found)->get_object(), "ok"), "a/b"));
}

TEST_CASE_FIXTURE(StepFixture, "users close only their own connections") {
  const RequestStep own = step("DELETE", "/api/connections/username/bob");
  CHECK(std::get<ShardQueryStep>(own).query.user == "bob");
  CHECK(error("DELETE", "/api/connections/username/eve") == "User not authorised to access object");
}

TEST_CASE_FIXTURE(StepFixture, "a vhost runs on the running members only") {
  CHECK(std::get<AdminResult>(step("POST", "/api/vhosts/%2F/start/a@h")).ok());
  CHECK(error("POST", "/api/vhosts/%2F/start/b@h").find("not a running member") != std::string::npos);
}

TEST_CASE_FIXTURE(StepFixture, "only known actions on queues are accepted") {
  CHECK(error("POST", "/api/queues/%2F/q/actions", R"({"action":"x"})") ==
        "unknown action 'x': use sync or cancel_sync");
}

}  // namespace warren::manage::testing
