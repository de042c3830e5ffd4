#include "server/settings/options.hpp"

#include <doctest/doctest.h>

#include "server/settings/settings.hpp"

namespace warren::options_test {

using namespace warren::server;

namespace {

Settings settings_with(const std::vector<std::string>& arguments) {
  const auto options = parse_options(arguments);
  REQUIRE(options.ok());
  Settings settings;
  REQUIRE(apply_options(*options, settings).ok());
  return settings;
}

std::string option_error(const std::vector<std::string>& arguments) {
  const auto options = parse_options(arguments);
  if (!options) return options.error();
  Settings settings;
  const auto applied = apply_options(*options, settings);
  REQUIRE_FALSE(applied.ok());
  return applied.error();
}

}  // namespace

TEST_CASE("options accept a blank or an equals sign before their value") {
  const Settings settings = settings_with({"--name", "w1@host", "--amqp-port=5673", "--data-dir", "/data"});
  CHECK(settings.name == "w1@host");
  CHECK(settings.amqp_port == 5673);
  CHECK(settings.data_dir == "/data");
}

TEST_CASE("an invalid argument causes a one-line error") {
  CHECK(option_error({"--nonsense"}) == "unknown option '--nonsense'");
  CHECK(option_error({"--name"}) == "option --name requires a value: NAME");
}

TEST_CASE("the error for an invalid option states the valid values") {
  CHECK(option_error({"--amqp-port", "x"}) ==
        "--amqp-port must be a port number from 1 to 65535, optionally preceded by an IP address and a colon, but is "
        "'x'");
  CHECK(option_error({"--cluster-port", "0"}) == "--cluster-port must be a port number from 1 to 65535, but is '0'");
  CHECK(option_error({"--shards", "0"}).starts_with("--shards must be an integer from 1 to "));
  CHECK(option_error({"--suspend-queue", "0"}) == "--suspend-queue must be an integer of at least 1, but is '0'");
  CHECK(option_error({"--compact", "true"}) == "--compact must be yes or no, but is 'true'");
  CHECK(option_error({"--port", "1"}) == "--port must be auto, but is '1'");
  CHECK(option_error({"--node-type", "x"}) == "--node-type must be disc, ram or witness, but is 'x'");
  CHECK(option_error({"--name", ""}) == "--name must be a non-empty string, but is ''");
  CHECK(option_error({"--join", ""}).starts_with("--join must be a node name"));
  CHECK(option_error({"--join", "a@h:1,@"}) ==
        "--join must be a node name such as warren@host or warren@host:25672, or a comma-separated list of them, but "
        "is 'a@h:1,@'");
}

TEST_CASE("seed nodes are separated by commas") {
  CHECK(settings_with({"--join", "a@h,b@h:7"}).cluster.seeds == std::vector<std::string>{"a@h", "b@h:7"});
}

TEST_CASE("the help lists every option") { CHECK(options_help().find("--check-config") != std::string::npos); }

}  // namespace warren::options_test
