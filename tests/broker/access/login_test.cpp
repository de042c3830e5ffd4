#include "broker/access/login.hpp"

#include <doctest/doctest.h>

#include "broker/access/private_address.hpp"
#include "broker/access/rights.hpp"
#include "broker/access/scopes.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::access::login_test {
namespace {

using Result = LoginResult::Status;
using Status = BackendReply::Status;

constexpr const char* kToken = "eyJh.eyJz.c2ln";

ChainEntry only(Backend backend) { return {{backend}, {backend}}; }

BackendReply accepted(std::string name, std::vector<std::string> tags = {}) {
  return {.status = Status::granted,
          .identity = {std::move(name), std::move(tags), kNever, std::make_shared<Scopes>()}};
}

struct Chain : broker::session::testing::SessionFixture {
  void start(std::string user, std::optional<Secret> password, bool is_loopback = true) {
    requests.clear();
    login.emplace(Credentials{std::move(user), std::move(password), "10.0.0.1", is_loopback},
                  Login::Options{.first_id = 7});
    login->start({catalog, rules, requests});
  }
  void reply(std::size_t request, const BackendReply& answer) {
    login->on_reply(requests.at(request).id, answer, {catalog, rules, requests});
  }
  const LoginResult& result() const {
    REQUIRE(login->result().has_value());
    return *login->result();
  }
  Verdict may_configure() {
    return Rights(result().user)
        .check(catalog, {catalog.find_vhost("/")->id, "/", Resource::queue, Permission::configure, "q"});
  }

  LoginRules rules;
  std::optional<Login> login;
  std::vector<BackendRequest> requests;
};

}  // namespace

TEST_CASE_FIXTURE(Chain, "a local user with a fast hash is decided at once") {
  start("guest", "guest");
  CHECK(result().user->account() == "guest");
  CHECK(may_configure() == Verdict::granted);
  CHECK(requests.empty());
}

TEST_CASE_FIXTURE(Chain, "a wrong password and an unknown user are refused in the same way") {
  for (const auto& [user, password] : {std::pair{"guest", "wrong"}, {"nobody", "guest"}, {"guest", ""}, {"", ""}}) {
    start(user, password);
    CHECK(result().status == Result::refused);
    CHECK(result().reason == fmt::format("user '{}' - invalid credentials", user));
    CHECK(result().is_guess);
  }
}

TEST_CASE_FIXTURE(Chain, "guest may connect only from localhost, unless the operator allows more") {
  start("guest", "guest", false);
  CHECK(result().status == Result::not_local);
  CHECK(result().user == nullptr);
  rules.loopback_users.clear();
  start("guest", "guest", false);
  CHECK(result().status == Result::accepted);
}

TEST_CASE_FIXTURE(Chain, "loopback_users covers every spelling that an LDAP directory accepts") {
  rules.loopback_users = {"ann", "Jo Strauß", "иван"};
  const auto from_other_host = [this](Backend backend, const std::string& name) {
    rules.chain = {only(backend)};
    start(name, "password", false);
    reply(0, accepted(name));
    return result().status;
  };
  for (const std::string name :
       {"ANN", " ann  ", "ann\t", "\uff41nn", "a\u00adn\u200dn\u00a0", "\u24d0nn", "änn", "EXAMPLE\\Ann",
        "ann@example.org", "UID = \\41nn ,o=example", "jo   STRAUSS", "ИВАН"}) {
    CAPTURE(name);
    CHECK(from_other_host(Backend::ldap, name) == Result::not_local);
    CHECK(from_other_host(Backend::http, name) == Result::accepted);
  }
  for (const char* name : {"anna", "an.n", "олег", "安", "\xff", "uid=bob,ou=ann", "ann\\bob", "=\\"})
    CHECK(from_other_host(Backend::ldap, name) == Result::accepted);
}

TEST_CASE_FIXTURE(Chain, "guesses at all spellings of an LDAP user are throttled together") {
  CHECK(throttled_name({"ANN ", "guess"}, rules) == "ANN ");
  rules.chain = {only(Backend::ldap)};
  CHECK(throttled_name({"ANN ", "guess"}, rules) == "ann");
}

TEST_CASE_FIXTURE(Chain, "the user in a certificate needs no password, but must exist") {
  start("guest", std::nullopt);
  CHECK(result().status == Result::accepted);
  start("CN=other", std::nullopt);
  CHECK(result().status == Result::refused);
}

TEST_CASE_FIXTURE(Chain, "backends are asked in order, and the refusal has the reason of each") {
  rules.chain = {only(Backend::ldap), only(Backend::oauth2), only(Backend::http), ChainEntry()};
  start("ann", "password");
  REQUIRE(requests.size() == 1);
  reply(0, BackendReply::refusal("no such entry"));
  REQUIRE(requests.size() == 2);
  CHECK(requests[1].to.backend == Backend::http);
  reply(1, BackendReply::failure("status 500"));
  CHECK(result().reason ==
        "user 'ann' - ldap: no such entry; oauth2: the password is not a signed token; http: status 500; internal: "
        "invalid credentials");
}

TEST_CASE_FIXTURE(Chain, "an external user with the name of a local one, or without a name, gets none of its rights") {
  rules.chain = {only(Backend::oauth2)};
  for (const char* name : {"guest", ""}) {
    start("", kToken);
    reply(0, accepted(name));
    const Principal& user = *result().user;
    CHECK(may_configure() == Verdict::refused);
    CHECK(user.tags(catalog).empty());
    CHECK_FALSE((user.is_operator() || user.is_in_catalog() || user.account().empty() || user.name().empty()));
    CHECK(catalog.find_user(user.account()) == nullptr);
    CHECK(name_in_account(user.account()) == name);
  }
}

TEST_CASE_FIXTURE(Chain, "with authn and authz, both must know the user, and their tags add up") {
  rules.chain = {{{Backend::ldap}, {Backend::internal}}};
  start("guest", "of the directory");
  reply(0, accepted("guest", {"monitoring"}));
  CHECK(result().user->tags(catalog) == std::vector<std::string>{"administrator", "monitoring"});
  CHECK(may_configure() == Verdict::granted);
  start("ann", "of the directory");
  reply(0, accepted("ann"));
  CHECK(result().reason == "user 'ann' - internal: there is no local user 'ann'");
}

TEST_CASE_FIXTURE(Chain, "a token's end holds when another backend has the permissions") {
  rules.chain = {{{Backend::oauth2}, {Backend::http}}};
  start("", kToken);
  BackendReply token = accepted("app");
  token.identity.ends_at_ms = 5000;
  reply(0, token);
  CHECK(std::get<UserQuestion>(requests.at(1).question).name == "app");
  reply(1, accepted("app"));
  CHECK(result().user->identity().ends_at_ms == 5000);
  CHECK(may_configure() == Verdict::unknown);
}

TEST_CASE_FIXTURE(Chain, "an overdue backend lets a local user in, and still decides for its own users") {
  rules.chain = {only(Backend::ldap), ChainEntry()};
  start("guest", "guest");
  CHECK_FALSE(login->result());
  reply(0, {Status::overdue});
  reply(0, accepted("guest"));
  CHECK(result().user->is_in_catalog());
  start("ann", "password");
  reply(0, {Status::overdue});
  CHECK_FALSE(login->result());
  reply(0, accepted("ann"));
  CHECK(result().user->has_remote_permissions());
}

TEST_CASE_FIXTURE(Chain, "a password that one remote backend refuses is a guess, also while another one fails") {
  rules.chain = {only(Backend::ldap), only(Backend::http)};
  start("ann", "wrong");
  reply(0, BackendReply::failure("silent"));
  reply(1, BackendReply::refusal("denied"));
  CHECK(result().is_guess);
}

TEST_CASE_FIXTURE(Chain, "an outage is no guess, unless a local password is wrong too") {
  rules.chain = {only(Backend::ldap), ChainEntry()};
  for (const char* user : {"ann", "guest"}) {
    start(user, "wrong");
    reply(0, BackendReply::failure("silent"));
    CHECK(result().is_guess == (user == std::string_view("guest")));
  }
}

TEST_CASE_FIXTURE(Chain, "a reply to another request, or a second one, accepts no login") {
  rules.chain = {only(Backend::http), only(Backend::ldap)};
  start("ann", "password");
  for (const RequestId id : {0u, 6u, 8u, 9u}) login->on_reply(id, accepted("ann"), {catalog, rules, requests});
  reply(0, BackendReply::refusal("deny"));
  reply(0, accepted("ann"));
  CHECK_FALSE(login->result());
}

TEST_CASE("failures with tokens count only for their address") {
  const LoginRules rules{{only(Backend::oauth2)}};
  CHECK_FALSE(throttled_name({"app", kToken}, rules));
  CHECK(throttled_name({"app", "password"}, rules) == "app");
  CHECK(throttled_name({"app", kToken}, LoginRules()) == "app");
}

TEST_CASE("private addresses end where their networks do") {
  for (const char* address : {"10.0.0.1", "127.0.0.1", "172.16.0.1", "172.31.255.255", "192.168.1.1", "169.254.0.1",
                              "100.127.0.1", "::1", "fd00::1", "fe80::1%eth0"})
    CHECK_MESSAGE(is_private_address(address), address);
  for (const char* address : {"11.0.0.1", "172.15.0.1", "172.32.0.1", "192.169.0.1", "100.128.0.1", "2001:db8::1",
                              "a00::1", "::", "10.example.com", ""})
    CHECK_FALSE_MESSAGE(is_private_address(address), address);
}

}  // namespace warren::access::login_test
