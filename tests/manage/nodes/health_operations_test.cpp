#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

ClusterStatus cluster(std::vector<std::string> here, std::vector<std::string> there) {
  ClusterStatus facts;
  facts.node = "a@h";
  facts.members.resize(2);
  facts.members[0].name = "a@h";
  facts.members[0].alarms = std::move(here);
  facts.members[1].name = "b@h";
  facts.members[1].alarms = std::move(there);
  return facts;
}

AdminResult read(std::string_view operation, const ClusterStatus& facts, const JsonMap& arguments = {}) {
  const AdminFixture fixture;
  const RequestStep needed = request_step(fixture, operation, arguments);
  const auto& command = std::get<NodeCommandStep>(needed);
  REQUIRE(std::holds_alternative<GetClusterStatus>(command.command));
  REQUIRE((command.select_result != nullptr));
  return command.select_result(facts, command.arguments);
}

}  // namespace

TEST_CASE("without alarms the checks pass") {
  CHECK(*read("alarms", cluster({}, {})) == JsonValue("Node a@h reported no alarms, local or clusterwide"));
  CHECK(*read("check_alarms", cluster({}, {})) == JsonValue("Node a@h reported no alarms, local or clusterwide"));
  CHECK(*read("check_local_alarms", cluster({}, {"memory"})) == JsonValue("Node a@h reported no local alarms"));
}

TEST_CASE("an alarm of any node fails check_alarms, and only an own alarm fails check_local_alarms") {
  const AdminResult everywhere = read("check_alarms", cluster({"disk"}, {"memory"}));
  REQUIRE_FALSE(everywhere.ok());
  CHECK(everywhere.error().code == kUnavailable);
  CHECK(everywhere.error().message == "Free disk space alarm on node a@h\nMemory alarm on node b@h");
  CHECK(to_json(everywhere.error().details) ==
        R"({"reason":"There are alarms in effect in the cluster","alarms":[{"node":"a@h","resource":"disk"},)"
        R"({"node":"b@h","resource":"memory"}]})");
  const AdminResult here = read("check_local_alarms", cluster({"disk"}, {"memory"}));
  REQUIRE_FALSE(here.ok());
  CHECK(here.error().message == "Free disk space alarm on node a@h");
  CHECK(*read("alarms", cluster({}, {"memory"})) == JsonValue("Memory alarm on node b@h"));
}

TEST_CASE("is_running also answers while the broker is stopped") {
  const AdminFixture fixture;
  CHECK(value(fixture, "check_running", {}) == JsonValue("RabbitMQ on node a@h is fully booted and running"));
  CHECK(value(fixture, "is_running", {}) == JsonValue("RabbitMQ on node a@h is fully booted and running"));
  CHECK(request_error(fixture, "check_running", {}, false).code == kUnavailable);
  const RequestStep stopped = request_step(fixture, "is_running", {}, false);
  CHECK(std::get<AdminResult>(stopped).ok());
}

TEST_CASE("a node without a majority fails its checks and reports the missing members") {
  const AdminFixture fixture;
  CHECK(value(fixture, "check_majority", {}) == JsonValue("Node a@h can reach a majority of its cluster"));
  AdminContext facts = admin_context(fixture);
  facts.condition.no_majority = "1 of its 3 nodes can be reached; missing: b@h, c@h";
  for (const char* operation : {"check_majority", "check_running"}) {
    const RequestStep needed = first_step({operation, {}}, facts);
    const AdminResult& answer = std::get<AdminResult>(needed);
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().code == kUnavailable);
    CHECK(answer.error().message.ends_with(facts.condition.no_majority));
  }
}

TEST_CASE("the listeners are those of the responding node") {
  ClusterStatus facts = cluster({}, {});
  facts.members[0].listeners = {{"[::]", 5672, "amqp", "AMQP 0-9-1"}, {"[::]", 25672, "clustering", "nodes"}};
  facts.members[1].listeners = {{"[::]", 5673, "amqp", "AMQP 0-9-1"}};
  CHECK(*read("listeners", facts) == JsonValue("Interface: [::], port: 5672, protocol: amqp, purpose: AMQP 0-9-1\n"
                                               "Interface: [::], port: 25672, protocol: clustering, purpose: nodes"));
  CHECK(*read("check_port_listener", facts, JsonMap{{"port", "5672"}}) ==
        JsonValue("A listener for port 5672 is running on node a@h."));
  CHECK(read("check_port_listener", facts, JsonMap{{"port", "5673"}}).error().message ==
        "No listener for port 5673 is active on node a@h. Found listeners that use the following ports: 5672, 25672");
  CHECK(read("check_protocol_listener", facts, JsonMap{{"protocol", "amqp"}}).ok());
  const AdminResult none = read("check_protocol_listener", facts, JsonMap{{"protocol", "mqtt"}});
  CHECK(none.error().code == kUnavailable);
  CHECK(to_json(none.error().details) ==
        R"({"reason":"No active listener","missing":"mqtt","protocols":["amqp","clustering"]})");
  CHECK(read("check_protocol_listener", facts, JsonMap{{"protocol", "amqp091"}}).ok());
  CHECK(read("check_port_listener", facts, JsonMap{{"port", "70000"}}).error().code == kDataError);
}

TEST_CASE("resource limits are changed as settings of the node") {
  const AdminFixture fixture;
  const auto part = node_command<SetSetting>(fixture, "set_vm_memory_high_watermark", JsonMap{{"limit", "0.4"}});
  CHECK(part.name == "vm_memory_high_watermark.relative");
  CHECK(part.value == "0.4");
  const auto bytes = node_command<SetSetting>(fixture, "set_vm_memory_high_watermark",
                                              JsonMap{{"limit", "absolute"}, {"amount", "1GB"}});
  CHECK(bytes.name == "vm_memory_high_watermark.absolute");
  CHECK(bytes.value == "1GB");
  CHECK(node_command<SetSetting>(fixture, "set_disk_free_limit", JsonMap{{"limit", "2GB"}}).name ==
        "disk_free_limit.absolute");
  CHECK(node_command<SetSetting>(fixture, "set_disk_free_limit", JsonMap{{"limit", "mem_relative"}, {"amount", "1.5"}})
            .name == "disk_free_limit.relative");
  CHECK(request_error(fixture, "set_disk_free_limit", JsonMap{{"limit", "1GB"}, {"amount", "1"}}).code == kUsage);
  CHECK(request_error(fixture, "set_vm_memory_high_watermark", JsonMap{{"limit", "absolute"}}).code == kUsage);
}

}  // namespace warren::manage::testing
