#include <doctest/doctest.h>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

Response log_part(std::string lines, int offset) {
  return AdminResult(JsonValue(JsonMap{{"message", std::move(lines)}, {"offset", offset}}));
}

Response cluster(int running, int missing) {
  return AdminResult(JsonValue(JsonMap{{"running_nodes", JsonList(static_cast<std::size_t>(running), "x")},
                                       {"missing_nodes", JsonList(static_cast<std::size_t>(missing), "x")}}));
}

}  // namespace

TEST_CASE("memory, version and log file come from the status") {
  FakeNode node;
  node.respond = [](const OperationRequest&) {
    return Response(AdminResult(JsonValue(
        JsonMap{{"rabbitmq_version", "3.13.7"},
                {"log_files", JsonList{"/var/log/a.log"}},
                {"memory", JsonMap{{"rss", 4'000'000}, {"messages", 1'000'000}, {"mapped_files", 400'000}}}})));
  };
  CHECK(run_line(node, "server_version -q").out == "3.13.7\n");
  CHECK(run_line(node, "is_booting -q").out == "RabbitMQ on node a@h is not booting\n");
  CHECK(run_line(node, "log_location -q").out == "/var/log/a.log\n");
  CHECK(run_line(node, "memory_breakdown -q --unit mb").out ==
        "definitions_clients_and_unused: 2.6000 mb (65.00%)\nmessages: 1.0000 mb (25.00%)\n"
        "code_and_mapped_files: 0.4000 mb (10.00%)\n");
  CHECK(run_line(node, "memory_breakdown --unit pb").code == 65);
}

TEST_CASE("the log is followed from its end for the requested time") {
  FakeNode node;
  node.responses = {log_part("old", 4), log_part("", 4), log_part("new\nnewer", 14), log_part("", 14)};
  node.respond = [&node](const OperationRequest&) {
    Response next = node.responses.front();
    if (node.responses.size() > 1) node.responses.pop_front();
    return next;
  };
  const ToolOutput printed = run_line(node, "log_tail_stream -q --duration 1");
  CHECK(printed.code == 0);
  CHECK(printed.out == "new\nnewer\n");
  CHECK(node.requests[2].arguments == JsonMap{{"offset", "4"}});
}

TEST_CASE("a node is spare if the cluster and its queues have a majority without it") {
  FakeNode node;
  const AdminResult critical = manage::AdminError{"q", manage::kUnavailable, "quorum_critical", {}};
  const AdminResult spare = JsonValue("none");
  node.responses = {cluster(2, 1), cluster(3, 0), critical, spare};
  CHECK(run_line(node, "await_online_quorum_plus_one").code == 0);
  CHECK(node.requests.size() == 4);
  node.responses = {cluster(1, 1), spare};
  CHECK(run_line(node, "await_online_quorum_plus_one").code == 0);
  node.respond = [](const OperationRequest&) { return cluster(2, 1); };
  CHECK(run_line(node, "await_online_quorum_plus_one -t 1").code == 69);
  node.respond = [](const OperationRequest&) { return AdminResult(JsonValue(JsonMap{{"needed_for_majority", true}})); };
  CHECK(run_line(node, "await_online_quorum_plus_one -t 1").code == 69);
}

TEST_CASE("a report has the status and the listings of all virtual hosts") {
  FakeNode node;
  node.respond = [](const OperationRequest&) { return Response(AdminResult(JsonValue(JsonList{}))); };
  const ToolOutput printed = run_line(node, "report");
  CHECK(printed.code == 0);
  CHECK(printed.out.find("Status of node a@h ...\n") != std::string::npos);
  CHECK(printed.out.find("Listing queues for vhost (all) ...\n") != std::string::npos);
  node.respond = nullptr;
  CHECK(run_line(node, "report").code == 69);
}

}  // namespace warren::ctl::testing
