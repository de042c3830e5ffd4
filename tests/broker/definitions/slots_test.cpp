#include "broker/definitions/slots.hpp"

#include <doctest/doctest.h>

#include "amqp/properties.hpp"
#include "amqp/table.hpp"

namespace warren::broker {
namespace {

std::optional<Slot> slot_with_header(const amqp::Value& key) {
  amqp::Table headers;
  headers.set(std::string(kPartitionKeyHeader), key);
  ByteBuffer encoded;
  amqp::encode_table(headers, encoded);
  amqp::PropertiesView properties;
  properties.flags = static_cast<std::uint16_t>(amqp::Property::headers);
  properties.headers = encoded.view().substr(sizeof(std::uint32_t));
  return message_slot("q", "routing key", header_slot(&properties));
}

}  // namespace

// The numbers are answers of CLUSTER KEYSLOT in Redis 7.0.
TEST_CASE("a key has the slot that it has in Redis Cluster") {
  CHECK(key_slot("123456789") == 12739);
  CHECK(key_slot("") == 0);
  CHECK(key_slot("foo") == 12182);
  CHECK(key_slot("FOO") == 3028);
  CHECK(key_slot("hello") == 866);
  CHECK(key_slot("订单") == 4529);
  CHECK(key_slot(std::string_view("a\0b", 3)) == 8383);
  CHECK(key_slot("\xff\xfe") == 3374);
}

TEST_CASE("only the text between the first opening brace and the next closing one counts, if there is any") {
  CHECK(key_slot("{user1000}.following") == 3443);
  CHECK(key_slot("foo{bar}{zap}") == 5061);
  CHECK(key_slot("}{bar}") == 5061);
  CHECK(key_slot("foo{{bar}}zap") == 4015);
  CHECK(key_slot("{bar") == 4015);
  CHECK(key_slot("foo{}{bar}") == 8363);
  CHECK(key_slot("{}") == 15257);
  CHECK(key_slot("a}b{c") == 13587);
}

TEST_CASE("a routing key that is empty or the name of the queue is no key") {
  CHECK(message_slot("q", "foo", {}) == key_slot("foo"));
  CHECK_FALSE(message_slot("q", "", {}));
  CHECK_FALSE(message_slot("q", "q", {}));
}

TEST_CASE("the header overrides the routing key, and a number counts as its text") {
  CHECK(slot_with_header(amqp::Value(std::string("foo"))) == key_slot("foo"));
  CHECK(slot_with_header(amqp::Value(std::int32_t{42})) == key_slot("42"));
  CHECK(slot_with_header(amqp::Value(std::int64_t{42})) == key_slot("42"));
  CHECK(slot_with_header(amqp::Value()) == key_slot("routing key"));
}

}  // namespace warren::broker
