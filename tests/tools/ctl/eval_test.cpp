#include "tools/ctl/eval.hpp"

#include <doctest/doctest.h>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

Response failure_of_kind(std::string kind) {
  return AdminResult(AdminError{"no", manage::kUnavailable, std::move(kind), {}});
}

}  // namespace

TEST_CASE("eval prints the node's name as an atom, whatever white space the expression has") {
  FakeNode node;
  node.responses = {AdminResult(JsonValue(JsonMap{{"node", "rabbit@a-b"}}))};
  CHECK(run_arguments(node, {"eval", " node ( ) .\n"}).out == "'rabbit@a-b'\n");
}

TEST_CASE("eval checks a password in both notations of binaries") {
  FakeNode node;
  const std::string line = R"(rabbit_access_control:check_user_pass_login(list_to_binary("u"), <<"a \"b\\">>).)";
  node.responses = {AdminResult(JsonValue("Success")),
                    AdminResult(JsonList{JsonMap{{"user", "u"}, {"tags", JsonList{"monitoring"}}}}),
                    failure_of_kind("not_authenticated"), failure_of_kind("app_not_running")};
  CHECK(run_arguments(node, {"eval", line}).out.starts_with(R"({ok,{user,<<"u">>,[monitoring],)"));
  CHECK(text_of(node.requests.front().arguments, "password") == R"(a "b\)");
  CHECK(run_arguments(node, {"eval", line}).out.starts_with(R"({refused,<<"u">>,)"));
  CHECK(run_arguments(node, {"eval", line}).code == manage::kUnavailable);
}

TEST_CASE("eval prints false for a check that fails, and fails for a node that cannot be reached") {
  FakeNode node;
  node.responses = {failure_of_kind("check_failed")};
  CHECK(run_line(node, "eval rabbit_nodes:reached_target_cluster_size().").out == "false\n");
  const ToolOutput unreachable = run_line(node, "eval rabbit_nodes:reached_target_cluster_size().");
  CHECK(unreachable.code == manage::kUnavailable);
  CHECK(unreachable.err == "DIAGNOSTICS\n");
}

TEST_CASE("eval refuses other expressions, and lists the known ones") {
  FakeNode node;
  for (const char* expression : {"erlang:halt().", "node(), erlang:halt().", "node().\"secret", "",
                                 "rabbit_access_control:check_user_pass_login(Text,<<\"secret\">>)."}) {
    const ToolOutput printed = run_arguments(node, {"eval", expression});
    CHECK(printed.code == manage::kUnavailable);
    CHECK(printed.err.find("\n  node().\n") != std::string::npos);
    CHECK(printed.err.find("secret") == std::string::npos);
  }
  CHECK(node.requests.empty());
}

}  // namespace warren::ctl::testing
