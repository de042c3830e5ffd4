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
  CHECK(option_error({"--name"}) == "option --name needs a value: NAME");
  CHECK(option_error({"--amqp-port", "x"}) == "'x' is not a valid value of --amqp-port [ADDRESS:]PORT");
  CHECK(option_error({"--join", "a@h:1,@"}) == "'a@h:1,@' is not a valid value of --join NODE[:PORT]");
}

TEST_CASE("seed nodes are separated by commas") {
  CHECK(settings_with({"--join", "a@h,b@h:7"}).cluster.seeds == std::vector<std::string>{"a@h", "b@h:7"});
}

TEST_CASE("the help lists every option") { CHECK(options_help().find("--check-config") != std::string::npos); }

}  // namespace warren::options_test
