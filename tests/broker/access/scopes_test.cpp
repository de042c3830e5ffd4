#include "broker/access/scopes.hpp"

#include <doctest/doctest.h>

namespace warren::access::scopes_test {
namespace {

std::optional<std::string_view> find_claim(std::string_view name) {
  if (name == "sub") return "a*%41";
  if (name == "empty") return "";
  return std::nullopt;
}

bool matches(std::string_view pattern, std::string_view name) {
  return Wildcard::parse(pattern, find_claim)->matches(name, "v*");
}

Scopes scopes_of(std::initializer_list<std::string_view> texts) {
  Scopes scopes;
  for (const std::string_view text : texts) REQUIRE(scopes.add(text, find_claim));
  return scopes;
}

}  // namespace

TEST_CASE("a wildcard matches the whole name, and only '*' is special in it") {
  CHECK(matches("*", ""));
  CHECK(matches("a.*-z", "a.1-z-z"));
  CHECK(matches("*a*b", "xxaxbab"));
  CHECK(matches("%2Fx%2a", "/x*"));
  for (const char* name : {"ax1-z", "a.1-zz", "xa.1-z", ""}) CHECK_FALSE(matches("a.*-z", name));
  CHECK_FALSE(matches("x%2A", "xy"));
  CHECK_FALSE(matches("", "x"));
}

TEST_CASE("a claim or a vhost in a wildcard matches only itself") {
  CHECK(matches("u.{sub}.*", "u.a*%41.1"));
  CHECK_FALSE(matches("u.{sub}.*", "u.abA.1"));
  CHECK(matches("*-{vhost}", "x-v-v*"));
  CHECK_FALSE(matches("{vhost}", "vv"));
  CHECK(matches("%7Babsent}", "{absent}"));
}

TEST_CASE("a scope that refers to an empty or missing claim grants nothing") {
  Scopes scopes;
  for (const char* text : {"configure:*/{empty}*", "configure:{empty}*/*", "write:*/*/{empty}*", "read:*/{absent}*"})
    CHECK_FALSE(scopes.add(text, find_claim));
  CHECK_FALSE(scopes.allow({{}, "/"}));
}

TEST_CASE("a scope that is no permission adds nothing") {
  Scopes scopes;
  for (const char* text :
       {"", "read", "read:", "read:*", "Read:*/*", "admin:*/*", "read:*/*/*/*", "read:%/*", "read:*/%2", "*/*"})
    CHECK_FALSE(scopes.add(text, find_claim));
  CHECK_FALSE(scopes.add("read:*/" + std::string(600, 'x'), find_claim));
  CHECK_FALSE(scopes.allow({{}, "/"}));
}

TEST_CASE("scopes add up, each opens its vhosts, and a topic needs a third part") {
  const Scopes scopes = scopes_of({"read:shop/q*", "write:%2F/x", "write:%2F/topic/a.*"});
  CHECK((scopes.allow({{}, "shop"}) && scopes.allow({{}, "/"}) && !scopes.allow({{}, "other"})));
  CHECK(scopes.allow({{}, "shop", Resource::queue, Permission::read, "q1"}));
  CHECK_FALSE(scopes.allow({{}, "shop", Resource::queue, Permission::write, "q1"}));
  CHECK_FALSE(scopes.allow({{}, "/", Resource::queue, Permission::read, "q1"}));
  CHECK(scopes.allow({{}, "/", Resource::exchange, Permission::write, "topic"}));
  CHECK(scopes.allow({{}, "/", Resource::topic, Permission::write, "topic", "a.b"}));
  CHECK_FALSE(scopes.allow({{}, "/", Resource::topic, Permission::write, "topic", "b.b"}));
  CHECK_FALSE(scopes.allow({{}, "/", Resource::topic, Permission::write, "x", "a.b"}));
}

}  // namespace warren::access::scopes_test
