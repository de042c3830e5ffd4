#include "manage/http/steps/api_steps.hpp"

#include <doctest/doctest.h>

#include "base/password.hpp"
#include "manage/http/http_format.hpp"
#include "manage/listings/node_cells.hpp"
#include "tests/manage/service/ask.hpp"

namespace warren::manage::testing {
namespace {

RequestStep step_of(const AdminFixture& rig, std::string_view method, std::string_view target,
                    std::string_view body = "") {
  auto request = find_route(routes(), method, target);
  REQUIRE(request.ok());
  request->body = *parse_body(body);
  request->caller = {"guest", {"administrator"}, true};
  return first_step(*request, admin_context(rig));
}

std::string message_of(const RequestStep& step) {
  const AdminResult* result = std::get_if<AdminResult>(&step);
  REQUIRE(result != nullptr);
  REQUIRE_FALSE(result->ok());
  return result->error().message;
}

ClusterStatus status_of_cluster() {
  ClusterStatus status;
  status.node = "a@h";
  return status;
}

}  // namespace

TEST_CASE("a user is put with a password or a hash, and with tags") {
  const AdminFixture rig;
  const RequestStep step = step_of(rig, "PUT", "/api/users/bob", R"({"password":"pw","tags":"a,b"})");
  const auto* command = std::get_if<NodeCommandStep>(&step);
  REQUIRE(command != nullptr);
  const auto& user = std::get<broker::PutUser>(std::get<ChangeCatalog>(command->command).command).user;
  CHECK(user.name == "bob");
  CHECK(user.tags == std::vector<std::string>{"a", "b"});
  CHECK(password_matches(user.password_hash, "pw"));
  CHECK(message_of(step_of(rig, "PUT", "/api/users/bob", "{}")) == "tags_not_present");
  CHECK(message_of(step_of(rig, "PUT", "/api/users/bob", R"({"tags":"","password_hash":"!"})")) == "not_base64: !");
  CHECK(message_of(step_of(rig, "PUT", "/api/users/bob", R"({"tags":"","password_hash":"","password":""})")) ==
        "both_password_and_password_hash_are_provided");
}

TEST_CASE("a new user may come with limits and permissions") {
  const AdminFixture rig;
  const RequestStep step =
      step_of(rig, "PUT", "/api/users/bob", R"({"password":"pw","tags":"a","limits":{"max-channels":3},
      "permissions":{"/":{"configure":"","write":"","read":".*"}}})");
  const std::string file = std::get<ImportFile>(std::get<NodeCommandStep>(step).command).json;
  CHECK(file.find(R"("limits":{"max-channels":3})") != std::string::npos);
  CHECK(file.find(R"("read":".*","user":"bob","vhost":"/")") != std::string::npos);
}

TEST_CASE("whoami names the user and the tags") {
  const AdminFixture rig;
  const RequestStep step = step_of(rig, "GET", "/api/whoami");
  CHECK(to_json(**std::get_if<AdminResult>(&step)) == R"({"name":"guest","tags":["administrator"]})");
}

TEST_CASE("the overview adds up the totals of all shards") {
  const AdminFixture rig;
  const RequestStep first = step_of(rig, "GET", "/api/overview");
  const auto* query = std::get_if<ShardQueryStep>(&first);
  REQUIRE(query != nullptr);
  const Rows rows{{"", {{"messages", 2}, {"messages_ready", 2}, {"connections", 1}}},
                  {"", {{"messages", 4}, {"messages_ready", 3}, {"messages_unacknowledged", 1}}}};
  const RequestStep second = next_step(*query, rows, admin_context(rig));
  const auto* status = std::get_if<NodeCommandStep>(&second);
  REQUIRE(status != nullptr);
  const AdminResult result = next_step(*status, status_of_cluster());
  REQUIRE(result.ok());
  CHECK(to_json(map_of(*result->if_object(), "queue_totals")) ==
        R"({"messages":6,"messages_ready":5,"messages_unacknowledged":1})");
  CHECK(text_of(*result->if_object(), "node") == "a@h");
}

TEST_CASE("warrenctl names the operation in the body") {
  const AdminFixture rig;
  const RequestStep step = step_of(rig, "POST", kOperationsPath, R"({"operation":"ping","arguments":{}})");
  CHECK(**std::get_if<AdminResult>(&step) == "Ping succeeded");
  CHECK(message_of(step_of(rig, "POST", kOperationsPath, R"({"operation":"x"})")) == "unknown operation 'x'");
}

TEST_CASE("the memory of a node has its parts in bytes or as percentages; a stopped node has none") {
  const AdminFixture rig;
  ProcessStatus process;
  process.memory_used_bytes = 30;
  process.memory_resident_bytes = 200;
  const Rows rows{{"a@h", node_cells(process)}};
  const auto memory_of = [&](std::string_view target, const Rows& found) {
    const RequestStep first = step_of(rig, "GET", target);
    const RequestStep second = next_step(std::get<ShardQueryStep>(first), found, admin_context(rig));
    return **std::get_if<AdminResult>(&second);
  };
  CHECK(map_of(*memory_of("/api/nodes/a@h/memory", rows).if_object(), "memory").at("other_proc") == 30);
  CHECK(map_of(*memory_of("/api/nodes/a@h/memory/relative", rows).if_object(), "memory").at("other_proc") == 15);
  CHECK(to_json(memory_of("/api/nodes/a@h/memory", {})) == R"({"memory":"not_available"})");
  CHECK(message_of(step_of(rig, "GET", "/api/nodes/x/memory")) == "unknown node 'x'");
}

TEST_CASE("the logins at a node are added up over its shards") {
  const AdminFixture rig;
  const RequestStep first = step_of(rig, "GET", "/api/auth/attempts/a@h");
  const Rows rows{{"", {{"node", "a@h"}, {"auth_attempts_succeeded", 2}, {"auth_attempts_failed", 1}}},
                  {"", {{"node", "a@h"}, {"auth_attempts_succeeded", 3}, {"auth_attempts_failed", 0}}},
                  {"", {{"node", "b@h"}, {"auth_attempts_succeeded", 9}, {"auth_attempts_failed", 9}}}};
  const RequestStep second = next_step(std::get<ShardQueryStep>(first), rows, admin_context(rig));
  CHECK(to_json(**std::get_if<AdminResult>(&second)) ==
        R"([{"protocol":"amqp091","auth_attempts":6,"auth_attempts_failed":1,"auth_attempts_succeeded":5}])");
}

}  // namespace warren::manage::testing
