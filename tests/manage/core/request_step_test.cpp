#include "manage/core/request_step.hpp"

#include <doctest/doctest.h>

#include "manage/protocol/limits.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

RequestStep first(const AdminFixture& fixture, std::string operation, JsonMap arguments = {}, bool app_running = true) {
  return first_step({std::move(operation), std::move(arguments)}, admin_context(fixture, app_running));
}

AdminError error_of(const RequestStep& step) {
  const AdminResult* result = std::get_if<AdminResult>(&step);
  REQUIRE(result != nullptr);
  REQUIRE_FALSE(result->ok());
  return result->error();
}

JsonValue result_of(const RequestStep& step) {
  const AdminResult* result = std::get_if<AdminResult>(&step);
  REQUIRE(result != nullptr);
  REQUIRE(result->ok());
  return **result;
}

// The last step of a request whose first one is a query.
RequestStep finish(const AdminFixture& fixture, const RequestStep& query, Rows rows) {
  REQUIRE(std::holds_alternative<ShardQueryStep>(query));
  return next_step(std::get<ShardQueryStep>(query), std::move(rows), admin_context(fixture));
}

// The result of a request whose first step is a node command.
RequestStep finish(const RequestStep& command, NodeReply reply) {
  REQUIRE(std::holds_alternative<NodeCommandStep>(command));
  return next_step(std::get<NodeCommandStep>(command), std::move(reply));
}

Row row(std::string name) { return {"/ " + name, JsonMap{{"name", name}}}; }

JsonMap name_column() { return JsonMap{{"columns", JsonList{"name"}}}; }

}  // namespace

TEST_CASE("an invalid request is answered at once") {
  const AdminFixture fixture;
  CHECK(error_of(first(fixture, "make_coffee")).message == "unknown operation 'make_coffee'");
  CHECK(error_of(first(fixture, "add_vhost")).code == kUsage);
  CHECK(error_of(first(fixture, "shutdown")).kind == "not_of_a_node");
  CHECK(error_of(first(fixture, "list_queues", JsonMap{{"columns", JsonList{"bogus"}}})).message ==
        "Info key(s) bogus are not supported");
}

TEST_CASE("an operation can require a running broker, a stopped one, or neither") {
  const AdminFixture fixture;
  CHECK(error_of(first(fixture, "list_users", {}, false)).kind == "app_not_running");
  CHECK(error_of(first(fixture, "reset", {}, true)).kind == "app_running");
  CHECK(result_of(first(fixture, "ping", {}, false)) == JsonValue("Ping succeeded"));
}

TEST_CASE("a listing has the default columns if the request names none") {
  const AdminFixture fixture;
  const auto columns = [&](JsonMap arguments) {
    return std::get<ShardQueryStep>(first(fixture, "list_queues", std::move(arguments))).query.columns;
  };
  CHECK(columns({}) == std::vector<std::string>{"name", "messages"});
  CHECK(columns(JsonMap{{"columns", JsonList{}}}) == std::vector<std::string>{"name", "messages"});
  CHECK(columns(JsonMap{{"columns", JsonList{"state"}}}) == std::vector<std::string>{"state"});
}

TEST_CASE("rows of all shards are sorted, and queues whose node is down are added") {
  AdminFixture fixture;
  const RequestStep query = first(fixture, "list_queues", name_column());
  CHECK(to_json(result_of(finish(fixture, query, {row("c"), row("a"), row("b")}))) ==
        R"([{"name":"a"},{"name":"b"},{"name":"c"}])");
  fixture.declare_on(NodeId(2), "b");
  CHECK(to_json(result_of(finish(fixture, query, {row("c"), row("a")}))) ==
        R"([{"name":"a"},{"name":"b"},{"name":"c"}])");
}

TEST_CASE("a listing that is too large for a response is rejected") {
  const AdminFixture fixture;
  const Row large{"x", JsonMap{{"name", std::string(limits::kResponseBytesMax / 4, 'x')}}};
  CHECK(error_of(finish(fixture, first(fixture, "list_connections"), Rows(5, large))).kind == "too_long");
}

TEST_CASE("the reply to a node command becomes the result") {
  const AdminFixture fixture;
  const RequestStep vhost = first(fixture, "add_vhost", JsonMap{{"name", "v"}});
  CHECK(result_of(finish(vhost, Done{})).is_null());
  const RequestStep user = first(fixture, "add_user", JsonMap{{"username", "bob"}, {"password", "pw"}});
  CHECK(result_of(finish(user, Done{})).if_string()->starts_with("Done. Don't forget to grant the user"));
  const RequestStep join = first(fixture, "join_cluster", JsonMap{{"member", "b@h"}});
  CHECK(result_of(finish(join, std::string("already a member"))) == JsonValue("already a member"));
}

TEST_CASE("errors of a node command are passed on unchanged") {
  const AdminFixture fixture;
  CHECK(error_of(
            finish(first(fixture, "reset", {}, false), admin_error(cluster::queues_would_be_lost("a@h", {{"/", "q"}}))))
            .kind == "would_lose");
  const RequestStep vhost = first(fixture, "add_vhost", JsonMap{{"name", "v"}});
  CHECK(error_of(finish(vhost, broker::ClientError{amqp::ReplyCode::precondition_failed, "no"})).message == "no");
}

TEST_CASE("cluster and process status become values") {
  const AdminFixture fixture;
  ClusterStatus facts;
  facts.cluster_name = "prod";
  const JsonValue cluster = result_of(finish(first(fixture, "cluster_status"), facts));
  CHECK(text_of(*cluster.if_object(), "cluster_name") == "prod");
  const JsonValue process = result_of(finish(first(fixture, "status"), ProcessStatus{}));
  CHECK(process.if_object()->if_contains("pid") != nullptr);
}

}  // namespace warren::manage::testing
