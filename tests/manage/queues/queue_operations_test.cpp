#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

ShardQueryStep rows(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments) {
  const RequestStep needed = request_step(fixture, operation, arguments);
  const auto* found = std::get_if<ShardQueryStep>(&needed);
  REQUIRE(found != nullptr);
  return *found;
}

}  // namespace

TEST_CASE("list_queues queries one vhost with the requested columns") {
  const AdminFixture fixture;
  const ShardQueryStep needed = rows(fixture, "list_queues", JsonMap{{"columns", JsonList{"name", "state"}}});
  CHECK(needed.query.kind == QueryKind::queues);
  CHECK(needed.query.vhost == "/");
  CHECK(needed.query.columns == std::vector<std::string>{"name", "state"});
  CHECK_FALSE(needed.local_only);
  CHECK(needed.include_down);
}

TEST_CASE("list_queues selects queues of running nodes, of this node, or of nodes that are down") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "here");
  fixture.declare_on(NodeId(2), "away");
  CHECK_FALSE(rows(fixture, "list_queues", JsonMap{{"online", true}}).include_down);
  CHECK(rows(fixture, "list_queues", JsonMap{{"online", true}, {"offline", true}}).include_down);
  const ShardQueryStep local = rows(fixture, "list_queues", JsonMap{{"local", true}});
  CHECK(local.local_only);
  CHECK_FALSE(local.include_down);
  CHECK(to_json(value(fixture, "list_queues", JsonMap{{"offline", true}})) == R"([{"name":"away","messages":null}])");
}

TEST_CASE("queues of a running but unreachable node are listed as unreachable") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  AdminContext facts = admin_context(fixture);
  const ShardQuery question = query_for(QueryKind::queues, {"name", "state"});
  const auto listed = [&] { return to_json(*std::get<AdminResult>(list_down_queues(question, {}, facts))); };
  CHECK(listed() == "[]");
  facts.condition.unreachable = {NodeId(1)};
  CHECK(listed() == R"([{"name":"q","state":"unreachable"}])");
}

TEST_CASE("a replicated queue that no node reports, because its owner is just changing, is listed all the same") {
  AdminFixture fixture;
  REQUIRE(fixture.catalog.apply(broker::NodeUp{NodeId(2), 8, "h", 2, {}, kFeatureLevel}).ok());
  broker::QueueDefinition queue;
  queue.vhost = fixture.catalog.find_vhost("/")->id;
  queue.name = "q";
  queue.durable = true;
  queue.type = broker::QueueType::quorum;
  queue.arguments.set("x-queue-type", "quorum");
  queue.owner = NodeId(1);
  REQUIRE(fixture.catalog.apply(broker::DeclareQueue{queue}).ok());
  const auto listed = [&](Rows answers) {
    return to_json(*std::get<AdminResult>(
        next_step(rows(fixture, "list_queues", {}), std::move(answers), admin_context(fixture))));
  };
  CHECK(listed({}) == R"([{"name":"q","messages":null}])");
  CHECK(listed({Row{"/ q", JsonMap{{"name", "q"}, {"messages", 3}}}}) == R"([{"name":"q","messages":3}])");
}

TEST_CASE("a missing vhost has no rows") {
  const AdminFixture fixture;
  for (const char* operation : {"list_queues", "list_exchanges", "list_bindings", "list_consumers"})
    CHECK(to_json(value(fixture, operation, JsonMap{{"vhost", "v"}})) == "[]");
}

TEST_CASE("the queue says which consumer is active, if only one may be") {
  const AdminFixture fixture;
  const ShardQueryStep first = rows(fixture, "list_consumers", {});
  const Rows consumers{{"c1", {{"active", nullptr}, {"activity_status", nullptr}, {"single_active_queue", 5}}},
                       {"c2", {{"active", nullptr}, {"activity_status", nullptr}, {"single_active_queue", 5}}},
                       {"c3", {{"active", true}, {"activity_status", "up"}, {"single_active_queue", nullptr}}}};
  const RequestStep second = next_step(first, consumers, admin_context(fixture));
  const auto* queues = std::get_if<ShardQueryStep>(&second);
  REQUIRE(queues != nullptr);
  CHECK(queues->query.kind == QueryKind::queues);
  CHECK(queues->query.only == std::vector<QueueId>{QueueId(5)});
  const RequestStep third = next_step(*queues, {{"5", {{"active_consumer", "c2"}}}}, admin_context(fixture));
  CHECK(to_json(**std::get_if<AdminResult>(&third)) ==
        R"([{"active":false,"activity_status":"waiting"},{"active":true,"activity_status":"single_active"},)"
        R"({"active":true,"activity_status":"up"}])");
}

}  // namespace warren::manage::testing
