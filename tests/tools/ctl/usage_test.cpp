#include "tools/ctl/usage.hpp"

#include <doctest/doctest.h>

#include <sstream>

#include "tools/ctl/commands.hpp"

namespace warren::ctl {

TEST_CASE("a usage line shows required and optional arguments") {
  CHECK(usage_line("warrenctl", *find_command("warrenctl", "set_user_tags")) ==
        "warrenctl [--node <node>] [--longnames] [--quiet] set_user_tags <username> [<tags> ...]");
  CHECK(usage_line("rabbitmqctl", *find_command("warrenctl", "stop")) ==
        "rabbitmqctl [--node <node>] [--longnames] [--quiet] stop [--idempotent] [<pid_file>]");
}

TEST_CASE("the help of the tool lists every command") {
  const std::string text = usage("warrenctl");
  for (const manage::Operation& operation : node_commands())
    CHECK(text.find("  " + std::string(operation.name)) != std::string::npos);
}

TEST_CASE("the help of the tool fits two screens") {
  std::istringstream text(usage("warrenctl"));
  int lines = 0;
  for (std::string line; std::getline(text, line); ++lines) CHECK(line.size() <= 100);
  CHECK(lines <= 100);
}

TEST_CASE("the help of a subject says what its commands do") {
  CHECK(subject_usage("warrenctl", "users").find("Deletes a user") != std::string::npos);
  CHECK(subject_usage("warrenctl", "plugins").empty());
}

TEST_CASE("a small typo gets a suggestion, and a long word is not compared") {
  CHECK(unknown_command("warrenctl", "add_vhsot").find("Did you mean 'add_vhost'?") != std::string::npos);
  CHECK(unknown_command("warrenctl", std::string(100'000, 'x')).find("Usage") != std::string::npos);
}

}  // namespace warren::ctl
