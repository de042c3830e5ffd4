#include "tools/ctl/invocation.hpp"

#include <doctest/doctest.h>

#include "tools/ctl/commands.hpp"

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

Result<Invocation, UsageError> read(std::string_view line, std::optional<std::string> password = std::nullopt) {
  const std::vector<std::string> words = split(line);
  const manage::Operation* operation = find_command("warrenctl", command_of(words));
  REQUIRE(operation != nullptr);
  return read_invocation("warrenctl", *operation, words, [&] { return password; });
}

JsonMap arguments(std::string_view line) {
  auto invocation = read(line);
  CAPTURE(line);
  REQUIRE(invocation.ok());
  return invocation->arguments;
}

UsageError usage_error(std::string_view line) {
  auto invocation = read(line);
  CAPTURE(line);
  REQUIRE_FALSE(invocation.ok());
  return invocation.error();
}

}  // namespace

TEST_CASE("the command is found after options and their values") {
  CHECK(command_of({"-n", "a@h", "--timeout", "5", "list_users"}) == "list_users");
  CHECK(command_of({"--node=a@h", "-q", "list_users", "x"}) == "list_users");
  CHECK(command_of({"-p", "v", "list_queues"}) == "list_queues");
  CHECK(command_of({"-q"}).empty());
  CHECK(command_of({}).empty());
}

TEST_CASE("options may stand anywhere and are not arguments") {
  const JsonMap wanted = JsonMap{{"name", "v"}};
  CHECK(arguments("add_vhost v -q") == wanted);
  CHECK(arguments("-n a@h add_vhost --timeout 5 v") == wanted);
  CHECK(arguments("-t=5 add_vhost v --node=b") == wanted);
}

TEST_CASE("after two dashes nothing is an option") {
  CHECK(arguments("add_vhost -- -v") == JsonMap{{"name", "-v"}});
  CHECK(arguments("add_vhost -") == JsonMap{{"name", "-"}});
}

TEST_CASE("options of all commands are parsed") {
  auto invocation = read("list_users -n a@h -t 1.5 -s --formatter csv -l --script-name x");
  REQUIRE(invocation.ok());
  CHECK(invocation->common.node == "a@h");
  CHECK(*invocation->common.timeout_s == 1.5);
  CHECK(invocation->common.quiet);
  CHECK_FALSE(invocation->common.headers);
  CHECK(invocation->common.format == Format::csv);
}

TEST_CASE("unknown options and missing values are rejected with the usage") {
  CHECK(usage_error("list_users --bogus").text ==
        "Error (argument validation): Invalid options for this command: --bogus\nArguments given:\n\tlist_users "
        "--bogus\n\nUsage\n\nwarrenctl [--node <node>] [--longnames] [--quiet] list_users\n");
  CHECK(usage_error("list_users -n").text.find("-n needs a value") != std::string::npos);
  CHECK(usage_error("list_users --quiet=yes").text.find("takes no value") != std::string::npos);
  CHECK(usage_error("list_users -t soon").text.find("number of seconds") != std::string::npos);
  CHECK(usage_error("list_users --formatter yaml").text.find("pretty_table") != std::string::npos);
  for (const char* line : {"list_users --bogus", "list_users -n", "list_users -t -1", "list_users --formatter x"})
    CHECK(usage_error(line).code == 64);
}

TEST_CASE("a wrong number of arguments is rejected with the usage") {
  CHECK(usage_error("join_cluster").text ==
        "Error (argument validation): not enough arguments.\nArguments given:\n\tjoin_cluster\n\nUsage\n\nwarrenctl "
        "[--node <node>] [--longnames] [--quiet] join_cluster [--disc] [--ram] [--accept-loss] <member>\n");
  CHECK(usage_error("list_users x").text.find("too many arguments.") != std::string::npos);
  CHECK(usage_error("list_users x").code == 64);
}

TEST_CASE("errors do not repeat passwords") {
  for (const char* line : {"add_user bob secret more", "add_user bob --password=secret", "add_user --bogus bob secret",
                           "--url http://bob:secret@host list_users more"}) {
    CAPTURE(line);
    const UsageError error = usage_error(line);
    CHECK(error.text.find("Arguments given:") != std::string::npos);
    CHECK(error.text.find("secret") == std::string::npos);
  }
}

TEST_CASE("a vhost is used by commands that have one, and ignored by others") {
  CHECK(arguments("list_queues -p v") == JsonMap{{"vhost", "v"}});
  CHECK(arguments("list_queues --vhost=v") == JsonMap{{"vhost", "v"}});
  CHECK(arguments("list_users -p v").empty());
  CHECK(arguments("list_queues").empty());
}

TEST_CASE("the last argument can be a list, and columns may be separated by commas") {
  CHECK(arguments("list_queues name,messages state") == JsonMap{{"columns", JsonList{"name", "messages", "state"}}});
  CHECK(arguments("set_user_tags u a,b c") == JsonMap{{"username", "u"}, {"tags", JsonList{"a,b", "c"}}});
  CHECK(arguments("set_user_tags u") == JsonMap{{"username", "u"}});
}

TEST_CASE("a missing password is read from the input") {
  auto invocation = read("add_user bob", "secret");
  REQUIRE(invocation.ok());
  CHECK(invocation->arguments == JsonMap{{"username", "bob"}, {"password", "secret"}});
  CHECK(usage_error("add_user bob").text.find("the password is missing") != std::string::npos);
  CHECK(arguments("add_user bob pw") == JsonMap{{"username", "bob"}, {"password", "pw"}});
}

TEST_CASE("a node is disc or ram, not both") {
  for (const char* line : {"join_cluster --ram --disc a@h", "change_cluster_node_type tape"}) {
    CHECK(usage_error(line).code == 65);
    CHECK(usage_error(line).text.starts_with(
        "Error (argument validation): Bad argument: The node type must be either disc or ram.\n"));
  }
  CHECK(arguments("change_cluster_node_type disk") == JsonMap{{"kind", "disk"}});
}

TEST_CASE("dashes and underscores are equal in option names") {
  CHECK(arguments("reset --accept-loss") == JsonMap{{"accept_loss", true}});
  CHECK(arguments("reset --accept_loss") == JsonMap{{"accept_loss", true}});
}

}  // namespace warren::ctl::testing
