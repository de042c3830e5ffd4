#include "tools/ctl/help/candidates.hpp"

#include <doctest/doctest.h>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

std::string candidates_of(FakeNode& node, const char* line) {
  node.files["-"] = line;
  const ToolOutput printed = run_line(node, "autocomplete --line");
  CHECK(printed.code == 0);
  CHECK(printed.err.empty());
  return printed.out;
}

void respond_with_json(FakeNode& node, const char* json) {
  node.respond = [json](const OperationRequest&) { return Response(AdminResult(*read_json(json))); };
}

}  // namespace

TEST_CASE("a line is split at blanks outside of quotes") {
  const std::vector<std::string> expected{"a", "b c", "", "d e", "\"f\"", ""};
  CHECK(shell_words(" a  'b c' \"\" d\\ e '\"f\"' ") == expected);
}

TEST_CASE("commands, subjects, options and columns are completed without a node") {
  FakeNode node;
  CHECK(candidates_of(node, "warrenctl -n a@h list_que") == "list_queues\n");
  CHECK(candidates_of(node, "warrenctl help replic") == "replication\n");
  CHECK(candidates_of(node, "warrenctl purge_queue --vh") == "--vhost\n");
  CHECK(candidates_of(node, "warrenctl list_queues --formatter js") == "json\n");
  CHECK(candidates_of(node, "warrenctl list_queues name durab") == "durable\n");
  CHECK(candidates_of(node, "warrenctl purge_queue orders ").empty());
  CHECK(node.requests.empty());
}

TEST_CASE("a value is completed after the equals sign of its option") {
  FakeNode node;
  CHECK(candidates_of(node, "warrenctl --node=") == "--node=a@h\n");
  CHECK(candidates_of(node, "warrenctl list_queues --formatter=js") == "--formatter=json\n");
  CHECK(candidates_of(node, "warrenctl --quiet=list").empty());
}

TEST_CASE("queues are listed at the node and in the virtual host of the line") {
  FakeNode node;
  respond_with_json(node, R"([{"name": "orders"}, {"name": "or\nder"}, {"name": "parked"}])");
  CHECK(candidates_of(node, "warrenctl -n b@h purge_queue -p shop or") == "orders\n");
  CHECK(node.name == "b@h");
  REQUIRE(node.requests.size() == 1);
  CHECK(text_of(node.requests.front().arguments, "vhost") == "shop");
}

TEST_CASE("nodes are those of this machine and the members of the cluster") {
  FakeNode node;
  CHECK(candidates_of(node, "warrenctl -n ") == "a@h\n");
  respond_with_json(node, R"({"running_nodes": ["a@h", "b@h"], "missing_nodes": ["c@h"]})");
  CHECK(candidates_of(node, "warrenctl --node ") == "a@h\nb@h\nc@h\n");
  CHECK(candidates_of(node, "warrenctl transfer_queue orders b") == "b@h\n");
}

}  // namespace warren::ctl::testing
