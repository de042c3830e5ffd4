// Operations that only the HTTP API has.
#include <doctest/doctest.h>

#include "manage/nodes/node_cells.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

struct StepFixture : AdminFixture {
  RequestStep step(std::string_view method, std::string_view target, std::string_view body = "") {
    AdminContext caller = admin_context(*this);
    caller.user = user.empty() ? caller.user : local_user(user);
    return first_step(api_request(method, target, body), caller);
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

  std::string user = "guest";
};

HttpResponse check_response(const std::string& check, const ProcessStatus& status) {
  const AdminFixture fixture;
  const ApiRequest request = api_request("GET", "/api/health/checks/" + check);
  return respond(request, next_step(std::get<NodeCommandStep>(first_step(request, admin_context(fixture))), status));
}

ProcessStatus serving_node() {
  ProcessStatus status;
  status.app_running = true;
  status.connections = 2;
  status.listeners = {{"[::]", 5672, "amqp", ""}};
  return status;
}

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

TEST_CASE_FIXTURE(StepFixture, "users without permissions are listed") {
  apply(broker::PutUser{{"eve", "", {}}});
  const RequestStep found = step("GET", "/api/users/without-permissions");
  const JsonList& users = std::get<AdminResult>(found)->get_array();
  REQUIRE(users.size() == 1);
  CHECK(text_of(users.front().get_object(), "user") == "eve");
}

TEST_CASE_FIXTURE(StepFixture, "users close only their own connections") {
  apply(broker::PutUser{{"bob", "", {"management"}}});
  user = "bob";
  const RequestStep own = step("DELETE", "/api/connections/username/bob");
  CHECK(std::get<ShardQueryStep>(own).query.user == "bob");
  CHECK(error("DELETE", "/api/connections/username/eve") == "User not authorised to access object");
}

TEST_CASE_FIXTURE(StepFixture, "a vhost runs on the running members only") {
  CHECK(std::get<AdminResult>(step("POST", "/api/vhosts/%2F/start/a@h")).ok());
  CHECK(error("POST", "/api/vhosts/%2F/start/b@h").find("not a running member") != std::string::npos);
}

TEST_CASE_FIXTURE(StepFixture, "a new user may come with limits and permissions") {
  const RequestStep put = step("PUT", "/api/users/bob", R"({"password":"pw","tags":"a","limits":{"max-channels":3},
      "permissions":{"/":{"configure":"","write":"","read":".*"}}})");
  const std::string file = std::get<ImportFile>(std::get<NodeCommandStep>(put).command).json;
  CHECK(file.find(R"("limits":{"max-channels":3})") != std::string::npos);
  CHECK(file.find(R"("read":".*","user":"bob","vhost":"/")") != std::string::npos);
}

TEST_CASE_FIXTURE(StepFixture, "the overview adds up the totals of all shards") {
  const RequestStep first = step("GET", "/api/overview");
  const auto* query = std::get_if<ShardQueryStep>(&first);
  REQUIRE(query != nullptr);
  const Rows rows{{"", {{"messages", 2}, {"messages_ready", 2}, {"connections", 1}}},
                  {"", {{"messages", 4}, {"messages_ready", 3}, {"messages_unacknowledged", 1}}}};
  const RequestStep second = next_step(*query, rows, admin_context(*this));
  const auto* status = std::get_if<NodeCommandStep>(&second);
  REQUIRE(status != nullptr);
  const AdminResult result = next_step(*status, ClusterStatus());
  REQUIRE(result.ok());
  CHECK(to_json(map_of(*result->if_object(), "queue_totals")) ==
        R"({"messages":6,"messages_ready":5,"messages_unacknowledged":1})");
}

TEST_CASE_FIXTURE(StepFixture,
                  "the memory of a node has its parts in bytes or as percentages; a stopped node has none") {
  ProcessStatus process;
  process.memory_used_bytes = 30;
  process.memory_resident_bytes = 200;
  const Rows rows{{"a@h", node_cells(process)}};
  const auto memory_of = [&](std::string_view target, const Rows& found) {
    const RequestStep first = step("GET", target);
    const RequestStep second = next_step(std::get<ShardQueryStep>(first), found, admin_context(*this));
    return **std::get_if<AdminResult>(&second);
  };
  CHECK(map_of(*memory_of("/api/nodes/a@h/memory", rows).if_object(), "memory").at("other_proc") == 30);
  CHECK(map_of(*memory_of("/api/nodes/a@h/memory/relative", rows).if_object(), "memory").at("other_proc") == 15);
  CHECK(to_json(memory_of("/api/nodes/a@h/memory", {})) == R"({"memory":"not_available"})");
  CHECK(error("GET", "/api/nodes/x/memory") == "unknown node 'x'");
}

TEST_CASE_FIXTURE(StepFixture, "authentication attempts at a node are added up over its shards") {
  const RequestStep first = step("GET", "/api/auth/attempts/a@h");
  const Rows rows{{"", {{"node", "a@h"}, {"auth_attempts_succeeded", 2}, {"auth_attempts_failed", 1}}},
                  {"", {{"node", "a@h"}, {"auth_attempts_succeeded", 3}, {"auth_attempts_failed", 0}}},
                  {"", {{"node", "b@h"}, {"auth_attempts_succeeded", 9}, {"auth_attempts_failed", 9}}}};
  const RequestStep second = next_step(std::get<ShardQueryStep>(first), rows, admin_context(*this));
  CHECK(to_json(**std::get_if<AdminResult>(&second)) ==
        R"([{"protocol":"amqp091","auth_attempts":6,"auth_attempts_failed":1,"auth_attempts_succeeded":5}])");
}

TEST_CASE("a channel is looked up in its connection, and then its consumers") {
  const AdminFixture fixture;
  const ApiRequest request = api_request("GET", "/api/channels/1.2.3.4:5%20-%3E%201.2.3.4:6%20(7)");
  const RequestStep first = first_step(request, admin_context(fixture));
  const auto* channels = std::get_if<ShardQueryStep>(&first);
  REQUIRE(channels != nullptr);
  CHECK(channels->query.kind == QueryKind::channels);
  CHECK(channels->query.name == "1.2.3.4:5 -> 1.2.3.4:6");
  const std::string name = "1.2.3.4:5 -> 1.2.3.4:6 (7)";
  const RequestStep second =
      next_step(*channels, {{"a", {{"name", "other"}}}, {"b", {{"name", name}}}}, admin_context(fixture));
  const auto* consumers = std::get_if<ShardQueryStep>(&second);
  REQUIRE(consumers != nullptr);
  CHECK(consumers->query.kind == QueryKind::consumers);
  const RequestStep third = next_step(*consumers,
                                      {{"a", {{"consumer_tag", "x"}, {"channel_name", name}}},
                                       {"b", {{"consumer_tag", "y"}, {"channel_name", "other"}}}},
                                      admin_context(fixture));
  const auto* result = std::get_if<AdminResult>(&third);
  REQUIRE(result != nullptr);
  const auto object = read_json(respond(request, *result).body);
  REQUIRE(object.ok());
  const JsonList& details = list_of(*object->if_object(), "consumer_details");
  REQUIRE(details.size() == 1);
  CHECK(text_of(*details.front().if_object(), "consumer_tag") == "x");
}

TEST_CASE("a node at its connection limit is not ready for clients") {
  ProcessStatus status = serving_node();
  CHECK(check_response("below-node-connection-limit", status).body ==
        R"({"status":"ok","limit":"infinity","connections":2})");
  status.connection_limit = 2;
  CHECK(check_response("ready-to-serve-clients", status).body ==
        R"({"status":"failed","reason":"node connection limit is reached","limit":2,"connections":2})");
  status.connection_limit = 3;
  CHECK(check_response("ready-to-serve-clients", status).status == 200);
  status.listeners.clear();
  CHECK(check_response("ready-to-serve-clients", status).status == 503);
}

TEST_CASE("as many nodes must run as the operator expects") {
  ProcessStatus status = serving_node();
  CHECK(check_response("reached-target-cluster-size", status).body == R"({"status":"ok"})");
  status.target_cluster_size = 2;
  CHECK(
      check_response("reached-target-cluster-size", status).body ==
      R"({"status":"failed","reason":"target cluster size not reached: 1 of 2 nodes are online","online":1,"target":2})");
}

}  // namespace warren::manage::testing
