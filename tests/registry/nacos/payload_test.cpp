#include "registry/nacos/payload.hpp"

#include <doctest/doctest.h>

namespace warren::registry::nacos {

TEST_CASE("a payload has the bytes that Nacos accepts") {
  const Text text = write_payload("ServerCheckRequest", {"{", std::make_shared<const std::string>("}")});
  const std::string bytes = text.head + std::string(text.middle());
  CHECK(bytes == "\x12\x14\x1a\x12ServerCheckRequest\x1a\x04\x12\x02{}");
  CHECK(read_payload(bytes).value().type == "ServerCheckRequest");
  CHECK(read_payload(bytes).value().json == "{}");
  CHECK_FALSE(read_payload(bytes.substr(0, bytes.size() - 1)));
}

TEST_CASE("the token of a payload is in its headers") {
  CHECK(read_payload("\x12\x12\x3a\x10\x0a\x0b"
                     "accessToken\x12\x01t")
            .value()
            .token == "t");
}

}  // namespace warren::registry::nacos
