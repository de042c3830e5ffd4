#include <doctest/doctest.h>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

FakeNode node_with(Response response) {
  FakeNode node;
  node.responses.push_back(std::move(response));
  return node;
}

}  // namespace

TEST_CASE("definitions are exported to a file, or to standard output without a banner") {
  FakeNode node = node_with(AdminResult(JsonValue("{}\n")));
  const ToolOutput printed = run_line(node, "export_definitions /tmp/d.json -p v");
  CHECK(printed.code == 0);
  CHECK(printed.out == "Exporting definitions in JSON to a file at \"/tmp/d.json\" ...\n");
  CHECK(node.files["/tmp/d.json"] == "{}\n");
  REQUIRE(node.requests.size() == 1);
  CHECK(node.requests.front().arguments == JsonMap{{"vhost", "v"}});
  for (const char* line : {"export_definitions -", "export_definitions"}) {
    FakeNode other = node_with(AdminResult(JsonValue("{}\n")));
    CHECK(run_line(other, line).out == "{}\n");
  }
}

TEST_CASE("a file that cannot be written or read is an error") {
  FakeNode node = node_with(AdminResult(JsonValue("{}")));
  const ToolOutput printed = run_line(node, "export_definitions /missing/d.json");
  CHECK(printed.code == 65);
  CHECK(printed.err == "Error:\ncannot write file '/missing/d.json'\n");
  FakeNode other;
  CHECK(run_line(other, "import_definitions gone.json").err == "Error:\ncannot read gone.json\n");
  CHECK(other.requests.empty());
}

TEST_CASE("definitions are imported from a file or from standard input") {
  for (const char* line : {"import_definitions d.json", "import_definitions -", "import_definitions"}) {
    FakeNode node = node_with(AdminResult(JsonValue()));
    node.files = {{"d.json", "{}"}, {"-", "{}"}};
    CHECK(run_line(node, line).code == 0);
    REQUIRE(node.requests.size() == 1);
    CHECK(node.requests.front().arguments == JsonMap{{"definitions", "{}"}});
  }
}

TEST_CASE("the node's reason for rejecting a file is printed") {
  FakeNode node = node_with(AdminResult(AdminError{"queue 'q': 'vhost' is missing", 65, "invalid_definitions", {}}));
  node.files = {{"d.json", "{}"}};
  const ToolOutput printed = run_line(node, "import_definitions d.json -q");
  CHECK(printed.code == 65);
  CHECK(printed.out.empty());
  CHECK(printed.err.find("queue 'q': 'vhost' is missing") != printed.err.npos);
}

}  // namespace warren::ctl::testing
