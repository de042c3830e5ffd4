#include "tools/ctl/plugins.hpp"

#include <doctest/doctest.h>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

ToolOutput run_plugins(FakeNode& node, std::string_view line) {
  node.program = "rabbitmq-plugins";
  return run_line(node, line);
}

const char* environment_with_file(const char* name) {
  return std::string_view(name) == "RABBITMQ_ENABLED_PLUGINS_FILE" ? "/x/plugins" : nullptr;
}

}  // namespace

TEST_CASE("enabled plugins are recorded and listed") {
  FakeNode node;
  CHECK(run_plugins(node, "list -E -m").out.empty());
  CHECK(run_plugins(node, "enable --online rabbitmq_management").code == 0);
  CHECK(node.files["plugins"] == "[rabbitmq_management].\n");
  CHECK(run_plugins(node, "list -E -m").out == "rabbitmq_management\n");
  CHECK(run_plugins(node, "enable rabbitmq_prometheus -q").out.empty());
  CHECK(run_plugins(node, "disable --offline rabbitmq_management").code == 0);
  CHECK(run_plugins(node, "list -E -m").out == "rabbitmq_prometheus\n");
  CHECK(run_plugins(node, "set rabbitmq_management").code == 0);
  CHECK(node.files["plugins"] == "[rabbitmq_management].\n");
  CHECK(run_plugins(node, "list management$").out.find("[E*] rabbitmq_management ") != std::string::npos);
  CHECK(node.requests.empty());
}

TEST_CASE("a plugin whose feature Warren does not have cannot be enabled") {
  FakeNode node;
  const ToolOutput printed = run_plugins(node, "enable rabbitmq_mqtt");
  CHECK(printed.code == 65);
  CHECK(printed.err == "Error:\nWarren does not support these plugins: rabbitmq_mqtt\n");
  CHECK(node.files.empty());
  CHECK(run_plugins(node, "is_enabled rabbitmq_mqtt").code == 69);
  CHECK(run_plugins(node, "is_enabled rabbitmq_management rabbitmq_management_agent").code == 0);
  CHECK(run_plugins(node, "enable").code == 64);
}

TEST_CASE("the file with the enabled plugins can be named") {
  CHECK(plugins_file(environment_with_file) == "/x/plugins");
  CHECK(plugins_file([](const char*) -> const char* { return nullptr; }).find("plugins") != std::string::npos);
}

}  // namespace warren::ctl::testing
