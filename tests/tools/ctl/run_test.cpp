#include "tools/ctl/run.hpp"

#include <doctest/doctest.h>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {

TEST_CASE("the help goes to standard error without a command, and to standard output with --help") {
  FakeNode node;
  const ToolOutput bare = run_line(node, "");
  CHECK(bare.code == 64);
  CHECK(bare.out.empty());
  CHECK(bare.err.find("list_queues") != std::string::npos);
  const ToolOutput asked = run_line(node, "--help");
  CHECK(asked.code == 0);
  CHECK(asked.out == bare.err);
  CHECK(run_line(node, "help").out == bare.err);
}

TEST_CASE("help for one command shows its usage and its columns") {
  FakeNode node;
  const ToolOutput help = run_line(node, "help list_queues");
  CHECK(help.code == 0);
  CHECK(help.out.find("warrenctl [--node <node>] [--longnames] [--quiet] list_queues [--vhost <vhost>] [--online] "
                      "[--offline] [--local] [--global] [<columns> ...]") != std::string::npos);
  CHECK(help.out.find("messages_unacknowledged") != std::string::npos);
  CHECK(run_line(node, "list_queues --help").out == help.out);
  CHECK(run_line(node, "help bogus_thing_that_is_far_off").code == 64);
}

TEST_CASE("the version of the tool needs no node") {
  FakeNode node;
  CHECK(run_line(node, "version").out == "0.1.0\n");
  CHECK(run_line(node, "--version").code == 0);
  CHECK(run_line(node, "help --list-commands").out.find("\nlist_queues\n") != std::string::npos);
  CHECK(node.requests.empty());
}

TEST_CASE("an unknown command is reported with a suggestion") {
  FakeNode node;
  const ToolOutput printed = run_line(node, "lst_queues");
  CHECK(printed.code == 64);
  CHECK(printed.err == "\nCommand 'lst_queues' not found. \nDid you mean 'list_queues'?\n");
  const ToolOutput far = run_line(node, "make_coffee_please");
  CHECK(far.code == 64);
  CHECK(far.err.find("Usage") != std::string::npos);
}

TEST_CASE("a node can be reached by URL, and an invalid URL is rejected") {
  FakeNode node;
  node.responses = {Response(manage::AdminResult(JsonValue("Ping succeeded")))};
  CHECK(run_line(node, "--url http://boss:x@far:81 ping").code == 0);
  CHECK(node.url == "boss at far:81");
  const ToolOutput printed = run_line(node, "ping --url=ftp://h");
  CHECK(printed.code == 64);
  CHECK(printed.err.find("--url takes http://USER:PASSWORD@HOST:PORT, not 'ftp://h'") != std::string::npos);
}

TEST_CASE("output can go to a file, and a dry run only says what it would do") {
  FakeNode node;
  node.responses = {Response(manage::AdminResult(JsonValue("Ping succeeded")))};
  const ToolOutput printed = run_line(node, "ping -q --printer file --file out.txt");
  CHECK(printed.code == 0);
  CHECK(printed.out.empty());
  CHECK(node.files["out.txt"] == "Ping succeeded\n");
  CHECK(run_line(node, "stop --dry-run").out == "Stopping and halting node a@h ...\n");
  CHECK(run_line(node, "delete_queue q --dry-run").err.starts_with("This was a dry run"));
  CHECK(node.requests.size() == 1);
}

TEST_CASE("an unknown queue is a usage error, as in rabbitmqctl") {
  FakeNode node;
  node.responses = {Response(AdminResult(AdminError{"No such queue was found", 69, "not_found", {}}))};
  const ToolOutput printed = run_line(node, "delete_queue q -q");
  CHECK(printed.code == 64);
  CHECK(printed.err == "Error: Queue not found\n");
}

TEST_CASE("an invalid node name is rejected") {
  FakeNode node;
  const ToolOutput printed = run_line(node, "-n ../etc ping");
  CHECK(printed.code == 65);
  CHECK(printed.err == "Error: invalid node name '../etc'\n");
  CHECK(node.requests.empty());
}

TEST_CASE("invalid arguments are reported before any request is sent") {
  FakeNode node;
  const ToolOutput printed = run_line(node, "list_queues bogus");
  CHECK(printed.code == 64);
  CHECK(printed.out.empty());
  CHECK(printed.err ==
        "Error (argument validation): Info key(s) bogus are not supported\nArguments given:\n\tlist_queues bogus\n");
  CHECK(node.requests.empty());
}

TEST_CASE("a node that the user may not reach is not reported as stopped") {
  FakeNode node;
  node.respond = [](const OperationRequest&) { return Response(ConnectError{ConnectError::Kind::denied, "denied\n"}); };
  for (const char* line : {"status -q", "ping -q", "stop --idempotent -q"}) {
    const ToolOutput printed = run_line(node, line);
    CHECK(printed.code == 69);
    CHECK(printed.out.empty());
    CHECK(printed.err == "denied\n");
  }
}

TEST_CASE("an error is an Erlang term only for that formatter, and under the names of RabbitMQ's tools") {
  FakeNode node;
  node.respond = [](const OperationRequest&) {
    return Response(AdminResult(AdminError{"{:some_tag, 'It\\'s wrong.'}", 69, "some_tag", {}}));
  };
  const std::string term = "Error:\n{:some_tag, 'It\\'s wrong.'}\n";
  CHECK(run_line(node, "reset").err == "Error:\nIt's wrong. (some_tag)\n");
  CHECK(run_line(node, "reset --formatter erlang").err == term);
  node.program = "rabbitmqctl";
  CHECK(run_line(node, "reset").err == term);
}

TEST_CASE("browse_queue shows properties as JSON, unless the formatter asks for Erlang terms") {
  FakeNode node;
  node.respond = [](const OperationRequest&) {
    return Response(AdminResult(*read_json(R"({"messages": [{"properties": {"headers": {"a": "b"}}}]})")));
  };
  CHECK(run_line(node, "browse_queue q -s").out == "{\"headers\":{\"a\":\"b\"}}\n");
  CHECK(run_line(node, "browse_queue q -s --formatter erlang").out == "[[{properties,[{headers,[{a,<<\"b\">>}]}]}]]\n");
}

TEST_CASE("the progress of a job is not part of the output, and --quiet hides it") {
  FakeNode node;
  node.respond = [&](const OperationRequest& request) {
    const char* state = node.now_ms < 3000 ? "running" : "finished";
    JsonValue job = JsonMap{{"id", 1}, {"state", state}, {"message", state}};
    if (request.operation != "list_message_jobs") return Response(AdminResult(std::move(job)));
    JsonList jobs;
    jobs.push_back(std::move(job));
    return Response(AdminResult(JsonValue(std::move(jobs))));
  };
  CHECK(run_line(node, "move_messages a b -q").out == "finished\n");
  CHECK(node.progress.empty());
  node.now_ms = 0;
  CHECK(run_line(node, "move_messages a b").out.find("running") == std::string::npos);
  REQUIRE_FALSE(node.progress.empty());
  CHECK(node.progress.back() == "running");
}

}  // namespace warren::ctl::testing
