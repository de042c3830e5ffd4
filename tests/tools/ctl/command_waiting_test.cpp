#include <doctest/doctest.h>

#include <tuple>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

Response running_nodes(int count) {
  JsonList names;
  for (int node = 0; node < count; ++node) names.emplace_back("n" + std::to_string(node));
  return AdminResult(JsonValue(JsonMap{{"running_nodes", std::move(names)}}));
}

Response status_response(bool running) { return AdminResult(JsonValue(JsonMap{{"app_running", running}})); }

}  // namespace

TEST_CASE("add_member waits while the node catches up, but not for a node that is down") {
  FakeNode node;
  std::string_view state = "catching up";
  node.respond = [&](const OperationRequest&) -> Response {
    const char* membership = node.now_ms < 60'000 ? "joining" : "member";
    return AdminResult(JsonValue(JsonList{JsonMap{{"node", "b@h"}, {"membership", membership}, {"state", state}}}));
  };
  CHECK(run_line(node, "add_member q b@h").code == 0);
  CHECK(node.now_ms >= 60'000);
  node.now_ms = 0;
  state = "down";
  CHECK(run_line(node, "add_member q b@h").code == manage::kTemporary);
}

TEST_CASE("shutdown waits for the process to end") {
  FakeNode node;
  node.responses.emplace_back(AdminResult(JsonValue()));
  node.exits_at_ms = 1000;
  const ToolOutput printed = run_line(node, "shutdown");
  CHECK(printed.code == 0);
  CHECK(printed.out ==
        "Shutting down RabbitMQ node a@h running at PID 4242\nWaiting for PID 4242 to terminate\n"
        "RabbitMQ node a@h running at PID 4242 successfully shut down\n");
  CHECK(node.requests[0].operation == "stop");
  CHECK(node.now_ms >= 1000);
}

TEST_CASE("shutdown can skip the wait and has a timeout") {
  FakeNode node;
  node.responses.emplace_back(AdminResult(JsonValue()));
  node.responses.emplace_back(AdminResult(JsonValue()));
  node.exits_at_ms = 1'000'000;
  CHECK(run_line(node, "shutdown --no-wait").code == 0);
  CHECK(node.now_ms == 0);
  CHECK(run_line(node, "shutdown -t 3").code == 75);
}

TEST_CASE("a connection that closes before the response counts as a successful stop") {
  FakeNode node;
  node.responses.emplace_back(ConnectError{ConnectError::Kind::broken, "it closed it"});
  const ToolOutput printed = run_line(node, "stop");
  CHECK(printed.code == 0);
  CHECK(printed.out == "Stopping and halting node a@h ...\n");
}

TEST_CASE("stop waits for the process of a pid file") {
  FakeNode node;
  node.responses.emplace_back(AdminResult(JsonValue()));
  node.exits_at_ms = 500;
  CHECK(run_line(node, "stop good.pid").code == 0);
  CHECK(node.now_ms >= 500);
  CHECK(node.requests[0].arguments.empty());
}

TEST_CASE("stopping a node that does not run is an error, except with --idempotent") {
  FakeNode node;
  CHECK(run_line(node, "stop").code == 69);
  const ToolOutput printed = run_line(node, "stop --idempotent");
  CHECK(printed.code == 0);
  CHECK(printed.out == "Stopping and halting node a@h ...\nNode a@h is not running\n");
}

TEST_CASE("await_startup waits silently until the broker runs") {
  FakeNode node;
  node.responses = {status_response(false), status_response(false), status_response(true)};
  const ToolOutput printed = run_line(node, "await_startup");
  CHECK(printed.code == 0);
  CHECK(printed.out.empty());
  CHECK(node.requests.size() == 3);
  node.respond = [](const OperationRequest&) { return status_response(false); };
  CHECK(run_line(node, "await_startup -t 2").code == 75);
  node.respond = nullptr;
  CHECK(run_line(node, "await_startup").code == 69);
}

TEST_CASE("wait waits for the broker of a pid file's process, and reports its progress") {
  FakeNode node;
  node.exits_at_ms = 100'000;
  node.responses.emplace_back(ConnectError{ConnectError::Kind::unreachable, "DIAGNOSTICS\n"});
  node.responses.push_back(status_response(false));
  node.responses.push_back(status_response(true));
  const ToolOutput printed = run_line(node, "wait good.pid");
  CHECK(printed.code == 0);
  CHECK(printed.out ==
        "Waiting for pid file 'good.pid' to appear\npid is 4242\n"
        "Waiting for node 'a@h' to answer while OS process '4242' is running\n"
        "Waiting for applications 'rabbit_and_plugins' to start on node 'a@h'\n"
        "Applications 'rabbit_and_plugins' are running on node 'a@h'\n");
  node.responses.push_back(status_response(true));
  const ToolOutput quiet = run_line(node, "wait --pid 7 -q");
  CHECK(quiet.code == 0);
  CHECK(quiet.out.empty());
}

TEST_CASE("wait ends with the process, and at its timeout") {
  FakeNode node;
  node.exits_at_ms = 1000;
  const ToolOutput ended = run_line(node, "wait -P 7 -q");
  CHECK(ended.code == 70);
  CHECK(ended.err == "Error: process is not running.\n");
  CHECK(node.now_ms >= 1000);
  node.exits_at_ms = 1'000'000;
  CHECK(run_line(node, "wait -P 7 -q").code == 75);
  const ToolOutput no_file = run_line(node, "wait bad.pid -t 2");
  CHECK(no_file.code == 75);
  CHECK(no_file.err == "Error: operation wait on node a@h timed out. Timeout value used: 2000\n");
}

TEST_CASE("wait needs either a pid file or a pid") {
  FakeNode node;
  for (const auto& [line, code, words] : {std::tuple{"wait", 64, "No pid or pidfile specified"},
                                          {"wait a.pid b.pid", 64, "too many arguments."},
                                          {"wait a.pid --pid 5", 64, "Cannot specify both pid and pidfile"},
                                          {"wait --pid x", 65, "positive integer"}}) {
    const ToolOutput printed = run_line(node, line);
    CHECK(printed.code == code);
    CHECK(printed.err.find(words) != std::string::npos);
  }
}

TEST_CASE("await_online_nodes waits until there are enough nodes") {
  FakeNode node;
  node.responses = {running_nodes(1), Response(AdminResult(AdminError{"the broker does not run", 64, {}, {}})),
                    running_nodes(3)};
  const ToolOutput printed = run_line(node, "await_online_nodes 3");
  CHECK(printed.code == 0);
  CHECK(printed.out == "Will wait for at least 3 nodes to join the cluster of a@h. Timeout: 300 seconds.\n");
  node.respond = [](const OperationRequest&) { return running_nodes(2); };
  const ToolOutput late = run_line(node, "await_online_nodes 3 -t 5");
  CHECK(late.code == 70);
  CHECK(late.err == "Error: timed out while waiting. Not enough nodes joined a@h's cluster.\n");
}

TEST_CASE("await_online_nodes needs a number") {
  FakeNode node;
  for (const char* line : {"await_online_nodes many", "await_online_nodes 0", "await_online_nodes 1x"}) {
    const ToolOutput printed = run_line(node, line);
    CHECK(printed.code == 65);
    CHECK(printed.err.find("Argument must be a positive integer") != std::string::npos);
  }
}

TEST_CASE("sync_queue waits until every mirror is in sync") {
  const auto state = [](int synchronised, bool syncing) {
    return Response(AdminResult(
        JsonValue(JsonList{JsonMap{{"mirrors", 2}, {"synchronised", synchronised}, {"syncing", syncing}}})));
  };
  const Response begun(AdminResult(JsonValue{}));
  FakeNode node;
  node.responses = {begun, state(0, true), state(1, true), state(2, false)};
  const ToolOutput printed = run_line(node, "sync_queue q -p v");
  CHECK(printed.code == 0);
  CHECK(printed.out == "Synchronising queue 'q' in vhost 'v' ...\n");
  CHECK(node.requests.size() == 4);
  CHECK(node.requests[1].arguments == JsonMap{{"queue", "q"}, {"vhost", "v"}});
  node.responses = {begun, state(0, true), state(0, false)};
  CHECK(run_line(node, "sync_queue q").code == 69);
  node.responses = {begun};
  CHECK(run_line(node, "sync_queue q --no-wait").code == 0);
  node.responses = {Response(AdminResult(AdminError{"not_mirrored", 69, "not_mirrored", {}}))};
  const ToolOutput refused = run_line(node, "sync_queue q");
  CHECK(refused.code == 69);
  CHECK(refused.err == "Error:\nthe queue is not mirrored (not_mirrored)\n");
  node.responses = {begun};
  for (int i = 0; i < 30; ++i) node.responses.push_back(state(0, true));
  CHECK(run_line(node, "sync_queue q -t 3").code == 75);
}

TEST_CASE("await_online_synchronized_mirror waits until the node is no longer critical") {
  const Response critical(AdminResult(AdminError{"queue 'q' ...", 69, "mirror_sync_critical", {}}));
  FakeNode node;
  node.responses = {critical, critical, Response(AdminResult(JsonValue("fine")))};
  const ToolOutput printed = run_line(node, "await_online_synchronized_mirror -t 60");
  CHECK(printed.code == 0);
  CHECK(printed.out ==
        "Will wait for a synchronised mirror be online for all classic mirrored queues, timeout: 60 seconds...\n");
  node.respond = [&](const OperationRequest&) { return critical; };
  const ToolOutput late = run_line(node, "await_online_synchronized_mirror -t 2");
  CHECK(late.code == 69);
  CHECK(late.err.find("time is up") != std::string::npos);
}

}  // namespace warren::ctl::testing
