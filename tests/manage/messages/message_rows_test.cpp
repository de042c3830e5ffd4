#include "manage/messages/message_rows.hpp"

#include <doctest/doctest.h>

namespace warren::manage {
namespace {

AmqpReply reply_with(std::string body, const amqp::Properties& properties = {}) {
  ByteBuffer arguments;
  amqp::encode(amqp::BasicGetOk{.delivery_tag = 1, .exchange = "x", .routing_key = "k", .message_count = 3}, arguments);
  ByteBuffer raw;
  amqp::encode_properties(properties, raw);
  return {amqp::BasicGetOk::id, std::string(amqp::method_arguments(arguments.view())),
          broker::make_message("x", "k", raw.view(), body, {}), body.size()};
}

auto properties_in(std::string_view json) { return read_properties(read_json(json)->as_object()); }

}  // namespace

TEST_CASE("all properties survive the way from JSON to JSON") {
  const std::string text =
      R"({"content_type":"a","content_encoding":"b","correlation_id":"c","reply_to":"d","expiration":"5","message_id":"e",)"
      R"("type":"f","user_id":"g","app_id":"h","cluster_id":"i","delivery_mode":2,"priority":3,"timestamp":4,"headers":{"n":{"m":1}}})";
  const auto properties = properties_in(text);
  REQUIRE(properties.ok());
  CHECK(to_json(*message_cells(reply_with("x", *properties), false).if_contains("properties")) == text);
}

TEST_CASE("properties of a wrong type are rejected with their name") {
  CHECK(properties_in(R"({"priority":"x"})").error() == "not_int: priority");
  CHECK(properties_in(R"({"priority":256})").error() == "not_int: priority");
  CHECK(properties_in(R"({"expiration":1})").error() == "not_string: expiration");
  CHECK_FALSE(properties_in(R"({"headers":[1]})").ok());
  CHECK(properties_in(R"({"headers":[]})").ok());
  CHECK(properties_in(R"({"unknown":1})").ok());
}

TEST_CASE("a payload that is no text is encoded, and a long one is cut") {
  AmqpReply cut = reply_with("he");
  cut.body_bytes = 5;
  const JsonMap text = message_cells(cut, false);
  CHECK(text.at("payload") == "he");
  CHECK(text.at("payload_bytes") == 5);
  CHECK(text.at("payload_encoding") == "string");
  CHECK(text.at("message_count") == 3);
  CHECK(message_cells(reply_with("\xff"), false).at("payload_encoding") == "base64");
  CHECK(message_cells(reply_with("a"), true).at("payload") == "YQ==");
}

}  // namespace warren::manage
