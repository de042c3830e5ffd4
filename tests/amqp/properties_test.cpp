#include "amqp/properties.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/amqp/octets.hpp"

namespace warren::properties_test {

using namespace warren::amqp;
using warren::ByteBuffer;

namespace {

Properties all_properties() {
  Properties properties;
  properties.content_type = "text/plain";
  properties.content_encoding = "utf-8";
  properties.has_headers = true;
  properties.headers.set("x", Value(std::int32_t{7}));
  properties.delivery_mode = std::uint8_t{2};
  properties.priority = std::uint8_t{9};
  properties.correlation_id = "corr";
  properties.reply_to = "amq.rabbitmq.reply-to";
  properties.expiration = "1000";
  properties.message_id = "mid";
  properties.timestamp = 1'700'000'000u;
  properties.type = "kind";
  properties.user_id = "guest";
  properties.app_id = "app";
  properties.cluster_id = "cluster";
  return properties;
}

std::string encoded(const Properties& properties) {
  ByteBuffer out;
  encode_properties(properties, out);
  return std::string(out.view());
}

bool is_valid(const std::string& raw) {
  PropertiesView view;
  return scan_properties(raw, view);
}

}  // namespace

TEST_CASE("A scan finds every property, and encoding gives the same bytes") {
  const std::string raw = encoded(all_properties());
  PropertiesView view;
  REQUIRE(scan_properties(raw, view));
  CHECK(view.flags == 0xFFFC);
  CHECK(view.content_type == "text/plain");
  CHECK(view.content_encoding == "utf-8");
  CHECK(view.headers == octets({1, 'x', 'I', 0, 0, 0, 7}));
  CHECK(view.delivery_mode == 2);
  CHECK(view.persistent());
  CHECK(view.priority == 9);
  CHECK(view.correlation_id == "corr");
  CHECK(view.reply_to == "amq.rabbitmq.reply-to");
  CHECK(view.expiration == "1000");
  CHECK(view.message_id == "mid");
  CHECK(view.timestamp == 1'700'000'000u);
  CHECK(view.type == "kind");
  CHECK(view.user_id == "guest");
  CHECK(view.app_id == "app");
  CHECK(view.cluster_id == "cluster");
  const auto owned = decode_properties(raw);
  REQUIRE(owned.ok());
  CHECK(encoded(*owned) == raw);
}

TEST_CASE("The fast path scans messages without properties or with only a delivery mode") {
  PropertiesView view = {};
  view.content_type = "left over";
  REQUIRE(scan_properties(kNoProperties, view));
  CHECK(view.flags == 0);
  CHECK(view.content_type.empty());
  REQUIRE(scan_properties(octets({0x10, 0, 2}), view));
  CHECK(view.has(Property::delivery_mode));
  CHECK(view.persistent());
  REQUIRE(scan_properties(octets({0x10, 0, 1}), view));
  CHECK(!view.persistent());
}

TEST_CASE("Truncated properties do not decode") {
  const std::string raw = encoded(all_properties());
  for (std::size_t size = 0; size < raw.size(); ++size) {
    CHECK(!is_valid(raw.substr(0, size)));
    CHECK(!decode_properties(raw.substr(0, size)).ok());
  }
}

TEST_CASE("Bytes after the last property do not decode") {
  CHECK(!is_valid(encoded(all_properties()) + "x"));
  CHECK(!is_valid(octets({0, 0, 0})));
  CHECK(!is_valid(octets({0x10, 0, 2, 0})));
  const auto owned = decode_properties(octets({0, 0, 0}));
  REQUIRE(!owned.ok());
  CHECK(owned.error() == DecodeError::trailing);
}

TEST_CASE("Reserved bits are ignored and cleared") {
  for (int bits : {1, 2, 3}) {
    CHECK(is_valid(octets({0, bits})));
    PropertiesView view;
    REQUIRE(scan_properties(octets({0x10, bits, 2}), view));
    CHECK(view.flags == 0x1000);
    CHECK(encoded(*decode_properties(octets({0x10, bits, 2}))) == octets({0x10, 0, 2}));
  }
  CHECK(!is_valid(octets({0, 1, 0, 0})));
}

TEST_CASE("Properties with an invalid headers table do not decode") {
  const std::string flags = octets({0x20, 0});
  CHECK(is_valid(flags + long_string(octets({1, 'a', 'V'}))));
  CHECK(!is_valid(flags + long_string(octets({1, 'a', 'Z'}))));
  CHECK(!is_valid(flags + long_string(octets({1, 'a', 'I', 0}))));
  CHECK(!is_valid(flags + long_string(octets({5, 'a'}))));
  CHECK(!is_valid(flags + octets({0, 0, 0, 9, 1, 'a', 'V'})));
}

TEST_CASE("Empty headers stay present") {
  const std::string raw = octets({0x20, 0, 0, 0, 0, 0});
  const auto owned = decode_properties(raw);
  REQUIRE(owned.ok());
  CHECK(owned->has_headers);
  CHECK(encoded(*owned) == raw);
  PropertiesView view;
  REQUIRE(scan_properties(raw, view));
  CHECK(view.has(Property::headers));
}

TEST_CASE("String properties may contain any bytes") {
  const std::string raw = octets({0x80, 0}) + short_string(octets({0xFF, 0, 0xC0}));
  PropertiesView view;
  REQUIRE(scan_properties(raw, view));
  CHECK(view.content_type == octets({0xFF, 0, 0xC0}));
  CHECK(encoded(*decode_properties(raw)) == raw);
}

TEST_CASE("New properties are empty") { CHECK(encoded(Properties{}) == kNoProperties); }

TEST_CASE("a copy with a header replaces that header and keeps all other properties") {
  Properties forged = all_properties();
  forged.headers.entries.insert(forged.headers.entries.begin(), 2, {"count", "forged"});
  for (Properties properties : {Properties{}, Properties{.delivery_mode = 2}, all_properties(), forged}) {
    ByteBuffer raw, copy, expected;
    encode_properties(properties, raw);
    copy_with_header(raw.view(), "count", 7, copy);
    properties.has_headers = true;
    properties.headers.erase("count");
    properties.headers.set("count", std::int64_t{7});
    encode_properties(properties, expected);
    CHECK(copy.view() == expected.view());
  }
}

}  // namespace warren::properties_test
