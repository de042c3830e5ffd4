#include "server/settings/environment.hpp"

#include <doctest/doctest.h>

#include "server/settings/credential_variables.hpp"
#include "server/settings/settings.hpp"
#include "tests/server/settings/fake_host.hpp"

namespace warren::environment_test {

using namespace warren::server;

namespace {

const SettingsSource nothing;
using Texts = std::vector<std::string>;

// The variables of a file, applied as before and after configuration files.
Settings settings_of(std::string_view file) {
  Environment environment(nothing);
  Settings settings;
  settings.name = "warren@host1";
  REQUIRE(environment.read_file(file, "env", settings.notices).ok());
  CHECK(environment.apply_defaults(settings) == "");
  CHECK(environment.apply_overrides(settings) == "");
  CHECK(apply_credentials(environment, settings) == "");
  return settings;
}

}  // namespace

TEST_CASE("a file of variables has the syntax of a shell") {
  Environment environment(nothing);
  std::vector<std::string> notices;
  REQUIRE(environment
              .read_file("# NODE_PORT=1\n\nNODENAME=rabbit@a # first\n export RABBITMQ_LOG_BASE=\"/var/my "
                         "log\"\nDEFAULT_PASS='$x'\n",
                         "env", notices)
              .ok());
  CHECK(environment.value("NODENAME") == "rabbit@a");
  CHECK(environment.value("LOG_BASE") == "/var/my log");
  CHECK(environment.value("DEFAULT_PASS") == "$x");
  CHECK(environment.value("NODE_PORT").empty());
  CHECK(notices.empty());
}

TEST_CASE("text that a shell would have to evaluate has no effect, and causes a notice") {
  const Settings settings = settings_of("NODENAME=rabbit@$(hostname)\nMNESIA_BASE=\"$HOME/x\"");
  CHECK(settings.name == "warren@host1");
  CHECK(settings.data_dir == "./var");
  REQUIRE(settings.notices.size() == 2);
  CHECK(settings.notices[0] == "env:1: NODENAME has no effect: Warren does not run shell commands");
  CHECK(settings.notices[1] == "env:2: MNESIA_BASE has no effect: the variable HOME is not set");
}

TEST_CASE("a value may have variables, escapes and several lines") {
  const FakeHost host{{}, {{"HOST", "h"}}};
  Environment environment(host.source());
  Texts notices;
  REQUIRE(environment
              .read_file(R"(A=r@$HOST; B="${A}.x ${NONE:-y} \"q\" \d"
ARGS="$ARGS one \
two"
export A
export ARGS="$ARGS"' $three'
)",
                         "env", notices)
              .ok());
  CHECK(environment.value("B") == R"(r@h.x y "q" \d)");
  CHECK(environment.value("ARGS") == " one two $three");
  CHECK(notices.empty());
}

TEST_CASE("every statement that is not an assignment causes a notice without its value") {
  const Settings settings = settings_of("ulimit -n 9\nLOG_BASE=my logs\nX=`a\nb`\n. /x\nDEFAULT_USER=ann");
  CHECK(settings.first_user.name == "ann");
  CHECK(settings.log.file.empty());
  Texts beginnings;
  for (const std::string& notice : settings.notices) beginnings.push_back(notice.substr(0, notice.find(" has no")));
  CHECK(beginnings == Texts{"env:1: ulimit", "env:2: LOG_BASE", "env:3: X", "env:5: this line"});
}

TEST_CASE("every variable that nothing reads causes a notice") {
  const FakeHost host{{{"/c/rabbitmq.conf", "default_user = $(RABBITMQ_USER)"},
                       {"/c/rabbitmq-env.conf", "BASE=/b\nPID_FILE=$BASE/pid\nIO_THREAD_POOL_SIZE=9"}},
                      {{"RABBITMQ_USER", "ann"},
                       {"RABBITMQ_QUEUE", "orders"},
                       {"RABBITMQ_EMPTY", ""},
                       {"RABBITMQ_PORT", "tcp://10.0.0.1:5672"},
                       {"RABBITMQ_PORT_5672_TCP_ADDR", "10.0.0.1"},
                       {"RABBITMQ_SERVICE_HOST", "10.0.0.1"},
                       {"PATH", "/bin"}}};
  CHECK(host.settings().pid_file == "/b/pid");
  CHECK(host.settings().notices ==
        Texts{"RABBITMQ_QUEUE has no effect: Warren does not read this variable",
              "/c/rabbitmq-env.conf:3: IO_THREAD_POOL_SIZE has no effect: Warren does not read this variable"});
}

TEST_CASE("a node name gets the domain of its host only with long names") {
  FakeHost host{{}, {{"RABBITMQ_NODENAME", "r"}}};
  const auto read = [&host] { return *read_settings({}, host.source(), "warren@a.example"); };
  CHECK(read().name == "r@a");
  CHECK(read().former_name == "r@a.example");
  host.variables["RABBITMQ_USE_LONGNAME"] = "true";
  CHECK(read().name == "r@a.example");
  CHECK(read().former_name.empty());
}

TEST_CASE("the variables of Bitnami's image describe a member of a cluster") {
  const Settings settings = settings_of(
      "NODENAME=rabbit\nNODE_NAME=rabbit@b\nNODE_TYPE=queue-ram\nCLUSTER_NODE_NAME=rabbit@a\nVM_MEMORY_HIGH_WATERMARK="
      "25%");
  CHECK(settings.name == "rabbit@b");
  CHECK(settings.cluster.kind == broker::NodeKind::ram);
  CHECK(settings.cluster.seeds == Texts{"rabbit@a"});
  CHECK(settings.memory_watermark_relative == 0.25);
}

TEST_CASE("the environment takes precedence over the file") {
  const FakeHost host{{}, {{"RABBITMQ_NODENAME", "a@env"}}};
  Environment environment(host.source());
  std::vector<std::string> notices;
  REQUIRE(environment.read_file("NODENAME=a@file\nNODE_PORT=1", "env", notices).ok());
  CHECK(environment.value("NODENAME") == "a@env");
  CHECK(environment.value("NODE_PORT") == "1");
}

TEST_CASE("a node name without a host gets this host") {
  CHECK(settings_of("NODENAME=rabbit").name == "rabbit@host1");
  CHECK(settings_of("NODENAME=rabbit@b").name == "rabbit@b");
}

TEST_CASE("variables set ports, directories, the first user and the log") {
  const Settings settings = settings_of(
      "NODENAME=r@h\nNODE_PORT=5700\nNODE_IP_ADDRESS=127.0.0.1\nDIST_PORT=25700\nMNESIA_BASE=/data\nLOG_BASE=/log\n"
      "DEFAULT_USER=ann\nDEFAULT_PASS=secret\nDEFAULT_VHOST=v\nLOG=debug,connection=error\n");
  CHECK(settings.amqp_port == 5700);
  CHECK(settings.listen_address == "127.0.0.1");
  CHECK(settings.cluster.port == 25700);
  CHECK(settings.data_dir == "/data/r@h");
  CHECK(settings.log.file == "/log/");
  CHECK(settings.first_user.name == "ann");
  CHECK(settings.first_user.password.reveal() == "secret");
  CHECK(settings.first_user.vhost == "v");
  CHECK(settings.log.categories.at("default") == LogLevel::debug);
  CHECK(settings.log.categories.at("connection") == LogLevel::error);
}

TEST_CASE("a hyphen writes the log to the console only") {
  CHECK(settings_of("LOG_BASE=/log\nLOGS=-").log.file.empty());
  CHECK(settings_of("LOGS=/log/a.log").log.file == "/log/a.log");
}

TEST_CASE("an invalid variable is reported") {
  Environment environment(nothing);
  Settings settings;
  REQUIRE(environment.read_file("NODE_PORT=amqp", "env", settings.notices).ok());
  CHECK(environment.apply_defaults(settings) ==
        "RABBITMQ_NODE_PORT must be a port number from 1 to 65535, but is 'amqp'");
}

TEST_CASE("the flags of RABBITMQ_LOG select JSON, or cause a notice") {
  const Settings settings = settings_of("LOG=debug,+color,+json");
  CHECK(settings.log.categories.at("default") == LogLevel::debug);
  CHECK(settings.log.console_format == LogFormat::json);
  REQUIRE(settings.notices.size() == 1);
  CHECK(settings.notices.front().starts_with("RABBITMQ_LOG: +color has no effect"));
}

TEST_CASE("the error for a variable that stands for a setting states the valid values of that setting") {
  const FakeHost host{{}, {{"RABBITMQ_DISK_FREE_RELATIVE_LIMIT", "x"}}};
  CHECK(host.read({}).error() == "RABBITMQ_DISK_FREE_RELATIVE_LIMIT must be a number from 0 to 1000, but is 'x'");
}

}  // namespace warren::environment_test
