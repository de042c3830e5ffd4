#include "server/settings/credential_variables.hpp"

#include <doctest/doctest.h>

#include "tests/server/settings/fake_host.hpp"

namespace warren::credential_variables_test {

using namespace warren::server;

namespace {

FakeHost host_with(const FakeHost::Texts& variables, const std::string& settings = "") {
  FakeHost host{{{"/c/rabbitmq.conf", settings}, {"/run/secret", "from a file\n"}, {"/run/empty", "\n"}}};
  for (const auto& [name, value] : variables) host.variables["RABBITMQ_" + name] = value;
  return host;
}

std::string login_with(const FakeHost::Texts& variables, const std::string& settings = "") {
  const broker::FirstUser user = host_with(variables, settings).settings().first_user;
  return user.name + ":" + std::string(user.password.reveal());
}

// Adds a variable that only Bitnami's image reads.
FakeHost::Texts as_bitnami(FakeHost::Texts variables) {
  variables["MANAGEMENT_ALLOW_WEB_ACCESS"] = "true";
  return variables;
}

}  // namespace

TEST_CASE("a password that was set replaces guest, under each of its names") {
  CHECK(login_with({{"DEFAULT_USER", "ann"}, {"DEFAULT_PASS_FILE", "/run/secret"}}) == "ann:from a file");
  CHECK(login_with({{"DEFAULT_USER", "ann"}, {"DEFAULT_PASSWORD", "p"}}) == "ann:p");
  CHECK(login_with(as_bitnami({{"USERNAME", "ann"}, {"PASSWORD", "p"}})) == "ann:p");
  CHECK(login_with(as_bitnami({{"PASSWORD_FILE", "/run/secret"}})) == "user:from a file");
  CHECK(login_with(as_bitnami({{"PASSWORD", "guest"}})) == "guest:guest");
  CHECK(login_with(as_bitnami({{"PASSWORD", "guest"}, {"PASS", "p"}})) == "user:p");
}

TEST_CASE("the variables of an application do not replace a user that has a password") {
  CHECK(login_with(as_bitnami({{"USER", "app"}, {"PASSWORD", "p"}, {"DEFAULT_PASS", "own"}})) == "guest:own");
  CHECK(login_with(as_bitnami({{"USER", "app"}, {"PASSWORD", "p"}}), "default_pass = own") == "guest:own");
}

TEST_CASE("the variables of a start script do not create an administrator, even all together") {
  const FakeHost::Texts variables = {{"USER", "app"},
                                     {"USERNAME", "app"},
                                     {"PASSWORD", "p"},
                                     {"PASS_FILE", "/run/missing"},
                                     {"VHOST", "shop"},
                                     {"ERLANG_COOKIE", "c"},
                                     {"NODE_TYPE", "disc"},
                                     {"ERL_COOKIE", ""},
                                     {"VM_MEMORY_HIGH_WATERMARK", "0.5"}};
  CHECK(login_with(variables) == "guest:guest");
  CHECK(host_with(variables).settings().first_user.vhost == "/");
  CHECK(login_with({{"DEFAULT_USER", "ann"}, {"PASSWORD", "p"}}) == "ann:guest");
  CHECK(login_with({{"USER", "app"}, {"DEFAULT_PASSWORD", "p"}}) == "guest:p");
}

TEST_CASE("Bitnami's volume or one of its specific variables makes its names for the first user apply") {
  FakeHost host = host_with({{"USERNAME", "ann"}, {"PASSWORD", "p"}, {"VHOST", "shop"}});
  SUBCASE("the volume") { host.files["/bitnami"] = ""; }
  SUBCASE("a variable") { host.variables["RABBITMQ_ERL_COOKIE"] = "c"; }
  SUBCASE("a node type") { host.variables["RABBITMQ_NODE_TYPE"] = "stats"; }
  const Settings settings = host.settings();
  CHECK(settings.first_user.name == "ann");
  CHECK(settings.first_user.password.reveal() == "p");
  CHECK(settings.first_user.vhost == "shop");
  CHECK(settings.notices.empty());
}

TEST_CASE("ignored credentials cause one warning that names the fix, but not their values") {
  const auto notices = host_with({{"USERNAME", "ann"}, {"PASSWORD", "canary"}}).settings().notices;
  REQUIRE(notices.size() == 1);
  CHECK(notices[0].starts_with("ignoring RABBITMQ_USERNAME, RABBITMQ_PASSWORD,"));
  CHECK(notices[0].find("RABBITMQ_DEFAULT_PASS") != std::string::npos);
  CHECK(notices[0].find("canary") == std::string::npos);
}

TEST_CASE("the warning about the default password appears only if the first user has it") {
  CHECK(host_with({{"PASSWORD", "p"}}, "default_pass = $(RABBITMQ_PASSWORD)").settings().notices.empty());
  CHECK(host_with({{"PASSWORD", "p"}, {"DEFAULT_PASS", "own"}}).settings().notices ==
        std::vector<std::string>{"RABBITMQ_PASSWORD has no effect: Warren does not read this variable"});
}

TEST_CASE("the cookie is the cluster secret, in each of its places") {
  for (const FakeHost::Texts& variables : {FakeHost::Texts{{"ERLANG_COOKIE", "c"}},
                                           {{"ERL_COOKIE", "c"}},
                                           {{"SERVER_ADDITIONAL_ERL_ARGS", "+S 1 -setcookie 'c'"}}})
    CHECK(host_with(variables).settings().cluster.given_secrets == std::vector<Secret>{"c"});
  const auto twice = host_with({{"ERLANG_COOKIE", "c"}}).read({"--cluster-secret-file", "/s"});
  CHECK((!twice && twice.error().starts_with("the cluster secret is given twice")));
}

TEST_CASE("a protection that the node would not have stops its start") {
  const FakeHost::Texts refused = {{"DEFAULT_PASS_FILE", "/run/missing"},
                                   {"PASSWORD_FILE", "/run/empty"},
                                   {"ERL_COOKIE_FILE", "/run/missing"},
                                   {"SSL_CERTFILE", "/cert"},
                                   {"SSL_VERIFY", "verify_peer"},
                                   {"MANAGEMENT_SSL_KEYFILE", "/key"},
                                   {"SECURE_PASSWORD", "yes"},
                                   {"ENABLE_LDAP", "yes"}};
  for (const auto& variable : refused)
    CHECK(host_with(as_bitnami({variable})).error().starts_with("RABBITMQ_" + variable.first));
  CHECK(host_with({{"SERVER_ERL_ARGS", "-proto_dist inet_tls"}})
            .error()
            .ends_with("in Warren requires cluster.ssl_options"));
  CHECK(host_with({{"DEFAULT_PASS", "guest"}, {"DEFAULT_PASS_FILE", "/run/secret"}}).error().ends_with("are both set"));
  FakeHost with_command = host_with({});
  with_command.files["/c/rabbitmq-env.conf"] = "DEFAULT_PASS=$(cat /run/secret)";
  CHECK(with_command.error().starts_with("/c/rabbitmq-env.conf:1: DEFAULT_PASS cannot be applied"));
  host_with({{"SSL_CERTFILE", "/cert"}}, "ssl_options.certfile = $(RABBITMQ_SSL_CERTFILE)").settings();
}

}  // namespace warren::credential_variables_test
