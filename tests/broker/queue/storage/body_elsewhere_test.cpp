// Encoded messages with a shared body.
#include <doctest/doctest.h>

#include <string>

#include "base/limits.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "tests/broker/queue/storage/recorded.hpp"

namespace warren::body_elsewhere_test {

using namespace warren::broker;

namespace {

std::string encoded_message(BodyId shared_body) {
  const MessageTraits traits{.expiration_ms = 300, .priority = 7, .persistent = true};
  ByteBuffer out;
  append_message(out, *make_message("ex", "key", std::string_view("\0\0", 2), std::string(5000, 'b'), traits),
                 shared_body);
  return std::string(out.view());
}

}  // namespace

TEST_CASE("a record can have the id of a shared body instead of the body") {
  const std::string bytes = encoded_message(BodyId(42));
  CHECK(bytes == std::string("\x0d\x07\xac\x02\x02\x88\x27\x2a\x02"
                             "ex\x03key\x00\x00",
                             17));
  VarintReader reader(bytes);
  MessageParts parts;
  REQUIRE(read_message_parts(reader, parts));
  CHECK(reader.at_end());
  CHECK(parts.shared_body == BodyId(42));
  CHECK(parts.body_bytes == 5000);
  CHECK(parts.body.empty());
  CHECK(parts.exchange == "ex");
  CHECK(parts.routing_key == "key");
  CHECK(parts.properties.size() == 2);
  CHECK(parts.traits.priority == 7);
  CHECK(parts.traits.expiration_ms == 300);
  CHECK(parts.traits.persistent);
}

TEST_CASE("a record with a shared body is invalid where a message must contain its body") {
  const std::string bytes = encoded_message(BodyId(42));
  VarintReader reader(bytes);
  CHECK_FALSE(broker::testing::read_message(reader));
  CHECK_FALSE(reader.ok());
  VarintReader other(bytes);
  MessageParts parts;
  CHECK_FALSE(read_message_head(other, parts));
  CHECK_FALSE(other.ok());
}

TEST_CASE("a shared body needs an id, and must not exceed the maximum size") {
  std::string nameless = encoded_message(BodyId(42));
  nameless[7] = 0;
  VarintReader reader(nameless);
  MessageParts parts;
  CHECK_FALSE(read_message_parts(reader, parts));
  ByteBuffer huge;
  huge.append(std::string_view("\x08\x00\x02", 3));
  append_varint(huge, limits::kBodyBytesCeiling + 1);
  huge.append(std::string_view("\x2a\x00\x00\x00\x00", 5));
  VarintReader too_much(huge.view());
  CHECK_FALSE(read_message_parts(too_much, parts));
}

TEST_CASE("a truncated record with a shared body is invalid") {
  const std::string bytes = encoded_message(BodyId(42));
  for (std::size_t length = 0; length < bytes.size(); ++length) {
    VarintReader reader(std::string_view(bytes).substr(0, length));
    MessageParts parts;
    CHECK_FALSE(read_message_parts(reader, parts));
    CHECK_FALSE(reader.ok());
  }
}

}  // namespace warren::body_elsewhere_test
