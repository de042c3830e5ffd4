#include "manage/topology/binding_keys.hpp"

#include <doctest/doctest.h>

namespace warren::manage {

TEST_CASE("a binding without arguments is identified by its quoted routing key") {
  CHECK(properties_key("", {}) == "~");
  CHECK(properties_key("a.b", {}) == "a.b");
  CHECK(properties_key("a/b", {}) == "a%2Fb");
  CHECK(properties_key("a b+c=d&e#*~(x)", {}) == "a+b%2Bc%3Dd%26e%23%2A%7E%28x%29");
}

TEST_CASE("arguments add a hash that does not depend on their order") {
  amqp::Table one;
  one.set("a", 1);
  one.set("b", "x");
  amqp::Table other;
  other.set("b", "x");
  other.set("a", 1);
  CHECK(properties_key("k", one) == properties_key("k", other));
  CHECK(properties_key("k", one).starts_with("k~"));
  other.set("a", 2);
  CHECK(properties_key("k", one) != properties_key("k", other));
}

TEST_CASE("a key is found also if a client encoded it once too little") {
  CHECK(is_same_key("a%2Fb", "a%2Fb"));
  CHECK(is_same_key("a%2Fb", "a/b"));
  CHECK_FALSE(is_same_key("a%2Fb", "a"));
  CHECK(is_same_key("a+b%2F", "a%20b%2F"));
  CHECK_FALSE(is_same_key("%7E", "~"));
}

}  // namespace warren::manage
