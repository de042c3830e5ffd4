#include "registry/node/access.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("a token holds on every node with the same key, until its time or its password ends") {
  Rig rig(Settings{.token_keys = {"key"}});
  const Credentials credentials{Access(rig.settings).issue("app", {}, rig.view).text};
  Access access(rig.settings);
  CHECK(*access.authenticate({.credentials = credentials}, rig.view) == "app");
  const Settings other{.token_keys = {"other"}};
  CHECK_FALSE(Access(other).authenticate({.credentials = credentials}, rig.view).ok());
  SUBCASE("time") { rig.view.now.wall_s += Access::kTokenLifetime_s; }
  SUBCASE("password") { rig.change(broker::SetPassword{"app", std::string(36, 'h')}); }
  SUBCASE("user") { rig.change(broker::DeleteUser{"app"}); }
  CHECK_FALSE(access.authenticate({.credentials = credentials}, rig.view).ok());
}

TEST_CASE("the first key signs a token, which holds until that key is removed") {
  Rig rig(Settings{.token_keys = {"old", "new"}});
  Access access(rig.settings);
  const Credentials before{access.issue("app", {}, rig.view).text};
  access.set_keys({"new", "old"});
  const Credentials after{access.issue("app", {}, rig.view).text};
  CHECK(access.authenticate({.credentials = before}, rig.view).ok());
  access.set_keys({"new"});
  CHECK_FALSE(access.authenticate({.credentials = before}, rig.view).ok());
  CHECK(access.authenticate({.credentials = after}, rig.view).ok());
}

TEST_CASE("a token with any changed character is refused") {
  Rig rig;
  Access access(rig.settings);
  const std::string token = access.issue("app", {}, rig.view).text;
  for (std::size_t i = 0; i < token.size(); ++i) {
    std::string forged = token;
    forged[i] ^= 1;
    CHECK_FALSE(access.authenticate({.credentials = {forged}}, rig.view).ok());
  }
}

TEST_CASE("the token of a user who may only log in locally counts only on the node's host") {
  Rig rig;
  rig.settings.logins.loopback_users = {"app"};
  Access access(rig.settings);
  const Credentials token{access.issue("app", {}, rig.view).text};
  CHECK(access.authenticate({.credentials = token, .address = "127.0.0.1"}, rig.view).ok());
  CHECK_FALSE(access.authenticate({.credentials = token, .address = "10.0.0.1"}, rig.view).ok());
}

TEST_CASE("a token is valid only while the chain has the backend that authenticated its user") {
  const access::ChainEntry internal;
  const access::ChainEntry split{.authn = {access::Backend::ldap}};
  const access::ChainEntry directory{{access::Backend::ldap}, {access::Backend::ldap}};
  const access::ChainEntry local_password{.authz = {access::Backend::ldap}};
  Rig rig;
  const auto is_valid = [&rig](const access::ChainEntry& issuer, const access::ChainEntry& configured) {
    rig.settings.logins.chain = {configured};
    Access access(rig.settings);
    const Token token = access.issue("app", {.user = access::Principal::of_login(issuer, {"app"}, {})}, rig.view);
    return access.authenticate({.credentials = {token.text}}, rig.view).ok();
  };
  CHECK(is_valid(split, split));
  CHECK_FALSE(is_valid(split, internal));
  for (const access::ChainEntry& configured : {split, directory, local_password})
    CHECK_FALSE(is_valid(internal, configured));
  rig.settings.anonymous_user = "app";
  CHECK(is_valid(internal, directory));
}

TEST_CASE("an external user does not get the permissions of a local user with the same name") {
  Rig rig;
  const access::BackendUse ldap{access::Backend::ldap};
  for (const access::ChainEntry& entry : {access::ChainEntry{ldap, ldap}, access::ChainEntry{.authz = ldap}})
    CHECK(rig.refusal(IssueToken{}, {.user = access::Principal::of_login(entry, {"app"}, {})}) == Status::forbidden);
}

TEST_CASE("a token does not outlast the credentials for which it is issued") {
  Rig rig;
  const Access access(rig.settings);
  const access::Identity user{.name = "app", .ends_at_ms = rig.view.now.wall_ms() + 60'000};
  const Token first = access.issue(
      "app", {.user = access::Principal::of_login({.authn = {access::Backend::oauth2}}, user, {})}, rig.view);
  CHECK(first.lifetime_s == 60);
  rig.view.now.wall_s += 10;
  CHECK(access.issue("app", {first.text}, rig.view).lifetime_s == 50);
}

TEST_CASE("a client without a login is the anonymous user, if there is one") {
  Rig rig;
  CHECK_FALSE(Access(rig.settings).authenticate({.credentials = {}}, rig.view).ok());
  rig.settings.anonymous_user = "app";
  CHECK(*Access(rig.settings).authenticate({.credentials = {}}, rig.view) == "app");
  CHECK_FALSE(Access(rig.settings).authenticate({.credentials = {"x"}}, rig.view).ok());
}

TEST_CASE("permissions match the kind, group and name in the vhost of the namespace") {
  Rig rig;
  rig.change(broker::SetPermission{"/", "app", "", "^service:G:shop$", "^config:"});
  CHECK_FALSE(rig.refusal(registration(1)));
  CHECK(rig.refusal(GetInstances{named("shop")}) == Status::forbidden);
  CHECK(rig.refusal(value_of("a")) == Status::forbidden);
  CHECK(rig.refusal(GetValue{named("app")}) == Status::not_found);
  CHECK(rig.refusal(GetValue{named("app", "other")}) == Status::forbidden);
}

TEST_CASE("a permission for a group does not cover a group whose name continues with a colon") {
  Rig rig;
  rig.change(broker::SetPermission{"/", "app", "", "", "^config:team:"});
  CHECK(rig.refusal(GetValue{{"/", "team", "admin:a"}}) == Status::not_found);
  CHECK(rig.refusal(GetValue{{"/", "team:admin", "a"}}) == Status::forbidden);
}

}  // namespace warren::registry::testing
