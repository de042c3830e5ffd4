#include "manage/core/rules.hpp"
#include "manage/nodes/cluster_report.hpp"
#include "manage/replication/member_rows.hpp"
#include "manage/replication/member_rules.hpp"
#include "manage/replication/member_state.hpp"
#include "tests/broker/catalog/peer_states.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing::members_test {

// Three running nodes.
struct MemberFixture : AdminFixture {
  MemberFixture() {
    apply(broker::AddNode{"c@h", broker::NodeKind::disc, "h", 3, 0, kFeatureLevel});
    for (const std::uint16_t id : {2, 3}) apply(broker::NodeUp{NodeId(id), 8, "h", id, {}, kFeatureLevel});
  }

  const broker::QueueDefinition& declare_quorum(const std::string& name, std::uint8_t size) {
    broker::QueueDefinition declared;
    declared.vhost = catalog.find_vhost("/")->id;
    declared.name = name;
    declared.durable = true;
    declared.owner = NodeId(1);
    declared.type = broker::QueueType::quorum;
    declared.group.edit().wanted_size = size;
    apply(broker::DeclareQueue{declared});
    return queue(name);
  }

  // Applies what the operation proposes, and returns its result.
  JsonValue run(std::string_view operation, const JsonMap& arguments) {
    RequestStep step = request_step(*this, operation, arguments);
    while (auto* command = std::get_if<NodeCommandStep>(&step)) {
      JsonList errors;
      for (const broker::Command& one : std::get<ChangeCatalogTogether>(command->command).commands) {
        const auto outcome = catalog.apply(one);
        errors.emplace_back(outcome ? "" : outcome.error().text);
      }
      step = command->resume(JsonValue(errors), admin_context(*this));
    }
    return *std::get<AdminResult>(step);
  }

  std::string rules_for(const broker::QueueDefinition& examined) const {
    ProblemList problems;
    MemberOutages outages;
    outages.examine(catalog, examined);
    outages.report(problems);
    find_member_problems(catalog, examined, 0, problems);
    const JsonMap report = problems.report([](std::string_view) { return true; });
    std::string rules;
    for (const JsonValue& problem : list_of(report, "problems")) rules += text_of(problem.as_object(), "rule");
    return rules;
  }
};

TEST_CASE("a member that is online but not in sync does not make another one spare") {
  MemberFixture fixture;
  const broker::QueueDefinition& queue = fixture.declare_quorum("q", 3);
  CHECK(value(fixture, "check_if_node_is_quorum_critical", {}).is_string());
  CHECK(fixture.rules_for(queue).empty());
  fixture.apply(broker::SetInSync{queue.ref.id, queue.ref.epoch, queue.mirrors_version, NodeId(3), false});
  CHECK(request_error(fixture, "check_if_node_is_quorum_critical", {}).message ==
        "queue 'q' in vhost '/' would lose quorum if node a@h is stopped");
  CHECK_FALSE(is_quorum_critical(fixture.catalog, queue, NodeId(3)));
  CHECK(count_node_queues(fixture.catalog).at(NodeId(2)).needed_members == 1);
  CHECK(fixture.rules_for(queue) == "member_catching_up");
}

TEST_CASE("vacant seats are reported, and count for the majority") {
  MemberFixture fixture;
  broker::QueueDefinition queue = fixture.declare_quorum("q", 3);
  queue.group.edit().vacant_seats = 2;
  CHECK(fixture.rules_for(queue) == "vacant_seats");
  CHECK(is_quorum_critical(fixture.catalog, queue, NodeId(1)));
}

TEST_CASE("a joining node that is in sync does not make a member spare") {
  MemberFixture fixture;
  broker::QueueDefinition queue = fixture.declare_quorum("q", 3);
  queue.group.edit().joining = {NodeId(3)};
  CHECK(is_quorum_critical(fixture.catalog, queue, NodeId(1)));
}

TEST_CASE("a queue is in the minority when too few of its members are reachable") {
  MemberFixture fixture;
  const QueueListing listing{fixture.catalog, fixture.declare_quorum("q", 3), nullptr};
  fixture.catalog.set_peers(broker::testing::unresponsive({NodeId(2)}));
  CHECK_FALSE(is_in_minority(listing));
  CHECK(fixture.rules_for(listing.definition).empty());
  CHECK(cells_text(queue_row(query_for(QueryKind::queues, {"copies_wanted", "copies_missing"}), listing)) ==
        R"({"copies_wanted":3,"copies_missing":1})");
  fixture.catalog.set_peers(broker::testing::unresponsive({NodeId(2), NodeId(3)}));
  CHECK(cells_text(queue_row(query_for(QueryKind::queues, {"state", "members", "online"}), listing)) ==
        R"({"state":"minority","members":["a@h","b@h","c@h"],"online":["a@h"]})");
  CHECK(fixture.rules_for(listing.definition) == "queue_without_majority");
}

TEST_CASE("queues that wait for the same nodes are one problem") {
  MemberFixture fixture;
  for (const char* name : {"q1", "q2", "q3"}) fixture.declare_quorum(name, 3);
  fixture.catalog.set_peers(broker::testing::unresponsive({NodeId(2), NodeId(3)}));
  MemberOutages outages;
  for (const char* name : {"q1", "q2", "q3"}) outages.examine(fixture.catalog, fixture.queue(name));
  ProblemList problems;
  outages.report(problems);
  const JsonMap report = problems.report([](std::string_view) { return true; });
  REQUIRE(list_of(report, "problems").size() == 1);
  CHECK(text_of(list_of(report, "problems").front().as_object(), "text") ==
        "3 queues can neither confirm nor deliver without b@h, c@h.");
}

TEST_CASE("grow changes more queues than one batch has, and only those that lack the node") {
  MemberFixture fixture;
  constexpr std::size_t kQueues = ChangeCatalogTogether::kCommandsMax + 1;
  for (std::size_t i = 0; i < kQueues; ++i) fixture.declare_quorum(std::to_string(i), 1);
  fixture.declare_quorum("complete", 3);
  CHECK(fixture.run("grow", {{"member", "b@h"}, {"strategy", "even"}}).as_array().empty());
  CHECK(fixture.run("grow", {{"member", "b@h"}, {"strategy", "all"}}).as_array().size() == kQueues);
  CHECK(to_json(value(fixture, "list_members", {{"queue", "0"}}).at(1)) ==
        R"({"node":"b@h","role":"mirror","membership":"joining","state":"catching up"})");
}

TEST_CASE("shrink reports a last member and a change that must wait, and continues") {
  MemberFixture fixture;
  fixture.declare_quorum("alone", 1);
  fixture.declare_quorum("fine", 3);
  const broker::QueueDefinition& weak = fixture.declare_quorum("weak", 3);
  fixture.apply(broker::SetInSync{weak.ref.id, weak.ref.epoch, weak.mirrors_version, NodeId(3), false});
  CHECK(to_json(fixture.run("shrink", {{"member", "a@h"}, {"errors_only", true}})) ==
        R"([{"vhost":"/","name":"alone","size":1,"result":"error: the last node cannot be removed"},)"
        R"({"vhost":"/","name":"weak","size":2,"result":"pending: too few of the other members are in sync"}])");
  CHECK(planned_members(fixture.queue("fine")) == 2);
}

TEST_CASE("a refused change of members has RabbitMQ's word and a reason") {
  MemberFixture fixture;
  fixture.declare_quorum("q", 1);
  const AdminError unknown = request_error(fixture, "add_member", {{"queue", "q"}, {"member", "x@h"}});
  CHECK(unknown.kind == "node_not_running");
  CHECK(unknown.message.starts_with("node_not_running: the cluster has no node with this name"));
  CHECK(request_error(fixture, "list_members", {{"queue", "none"}}).message ==
        "not_found: no queue 'none' in vhost '/'");
}

}  // namespace warren::manage::testing::members_test
