#include "tools/ctl/command.hpp"

#include <doctest/doctest.h>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

FakeNode node_returning(JsonValue value) {
  FakeNode node;
  node.responses.emplace_back(AdminResult(std::move(value)));
  return node;
}

FakeNode node_returning(AdminError failure) {
  FakeNode node;
  node.responses.emplace_back(AdminResult(std::move(failure)));
  return node;
}

const JsonList kQueues{JsonMap{{"name", "orders"}, {"messages", 3}}, JsonMap{{"name", "mail"}, {"messages", 0}}};

}  // namespace

TEST_CASE("a listing has a banner, a header and a line per row, separated by tabs") {
  FakeNode node = node_returning(kQueues);
  const ToolOutput printed = run_line(node, "list_queues -p v name messages");
  CHECK(printed.code == 0);
  CHECK(printed.out ==
        "Timeout: 60.0 seconds ...\nListing queues for vhost v ...\nname\tmessages\norders\t3\nmail\t0\n");
  REQUIRE(node.requests.size() == 1);
  CHECK(node.requests[0].operation == "list_queues");
  CHECK(node.requests[0].arguments == JsonMap{{"vhost", "v"}, {"columns", JsonList{"name", "messages"}}});
}

TEST_CASE("--quiet drops the banner, --silent the header too, and --no-table-headers only the header") {
  FakeNode quiet = node_returning(kQueues);
  CHECK(run_line(quiet, "-q list_queues").out == "name\tmessages\norders\t3\nmail\t0\n");
  FakeNode silent = node_returning(kQueues);
  CHECK(run_line(silent, "list_queues --silent").out == "orders\t3\nmail\t0\n");
  FakeNode bare = node_returning(kQueues);
  CHECK(run_line(bare, "list_users --no-table-headers").out == "Listing users ...\norders\t3\nmail\t0\n");
}

TEST_CASE("an empty list prints only its banner") {
  FakeNode node = node_returning(JsonList{});
  CHECK(run_line(node, "list_exchanges -p nowhere").out == "Listing exchanges for vhost nowhere ...\n");
}

TEST_CASE("JSON output has no banner, and reports ok for an operation without a result") {
  FakeNode list = node_returning(kQueues);
  CHECK(run_line(list, "list_queues --formatter json").out ==
        "[\n{\"name\":\"orders\",\"messages\":3}\n,{\"name\":\"mail\",\"messages\":0}\n]\n");
  FakeNode done = node_returning(JsonValue());
  CHECK(run_line(done, "add_vhost v --formatter=json").out == "{\"result\":\"ok\"}\n");
  FakeNode facts = node_returning(JsonMap{{"cluster_name", "prod"}});
  CHECK(run_line(facts, "cluster_status --formatter json").out == "{\"cluster_name\":\"prod\"}\n");
}

TEST_CASE("a text result is printed unchanged") {
  FakeNode node = node_returning("Ping succeeded");
  CHECK(run_line(node, "ping").out ==
        "Will ping a@h. This only checks if the OS process is running. Timeout: 60000 ms.\nPing succeeded\n");
}

TEST_CASE("of a result with a message only the message is printed, and JSON has everything") {
  const JsonValue result = JsonMap{{"messages", 3}, {"message", "Queue 'q' has one copy"}};
  FakeNode node = node_returning(result);
  CHECK(run_line(node, "-q verify_queue q").out == "Queue 'q' has one copy\n");
  FakeNode machine = node_returning(result);
  CHECK(run_line(machine, "verify_queue q --within 60 --formatter json").out ==
        "{\"messages\":3,\"message\":\"Queue 'q' has one copy\"}\n");
  CHECK(machine.requests.at(0).arguments.if_contains("within") != nullptr);
}

TEST_CASE("an error of the node goes to standard error, and the exit code is the node's") {
  FakeNode node = node_returning(AdminError{"User \"x\" does not exist", 67, "no_such_user", {}});
  const ToolOutput printed = run_line(node, "clear_password x -q");
  CHECK(printed.code == 67);
  CHECK(printed.out.empty());
  CHECK(printed.err == "Error:\nUser \"x\" does not exist\n");
}

TEST_CASE("a listing that a node did not answer has the other rows, and a warning with its name") {
  FakeNode node = node_returning(manage::mark_incomplete(JsonValue(kQueues), {"b@h"}).error());
  const ToolOutput printed = run_line(node, "list_queues -s");
  CHECK(printed.code == 0);
  CHECK(printed.out == "orders\t3\nmail\t0\n");
  CHECK(printed.err == "Warning: the listing is incomplete: no response from b@h\n");
}

TEST_CASE("an unreachable node is reported with diagnostics") {
  FakeNode node;
  const ToolOutput printed = run_line(node, "-n b@h list_users");
  CHECK(printed.code == 69);
  CHECK(printed.out == "Listing users ...\n");
  CHECK(printed.err == "DIAGNOSTICS\n");
  const ToolOutput ping = run_line(node, "ping -t 5");
  CHECK(ping.code == 69);
  CHECK(ping.err == "Error:\nFailed to connect and authenticate to b@h in 5000 ms\n");
}

TEST_CASE("a timeout is reported, and with a timeout of 0 no request is sent") {
  FakeNode node;
  node.responses.emplace_back(ConnectError{ConnectError::Kind::timed_out, {}});
  const ToolOutput printed = run_line(node, "list_queues");
  CHECK(printed.code == 75);
  CHECK(printed.err == "Error: operation list_queues on node a@h timed out. Timeout value used: 60000\n");
  const ToolOutput none = run_line(node, "list_users -t 0");
  CHECK(none.code == 75);
  CHECK(node.requests.size() == 1);
}

TEST_CASE("a connection that breaks before the response is an error") {
  FakeNode node;
  node.responses.emplace_back(ConnectError{ConnectError::Kind::broken, "it broke"});
  const ToolOutput printed = run_line(node, "add_vhost v");
  CHECK(printed.code == 69);
  CHECK(printed.err == "Error:\nit broke\n");
}

TEST_CASE("joining a cluster twice succeeds with a message") {
  FakeNode node = node_returning("The node is already a member of this cluster");
  const ToolOutput printed = run_line(node, "join_cluster --ram b@h");
  CHECK(printed.code == 0);
  CHECK(printed.out == "Clustering node a@h with b@h\nThe node is already a member of this cluster\n");
  CHECK(node.requests[0].arguments == JsonMap{{"ram", true}, {"member", "b@h"}});
}

}  // namespace warren::ctl::testing
