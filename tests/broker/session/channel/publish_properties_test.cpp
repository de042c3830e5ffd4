#include "broker/session/channel/publish_properties.hpp"

#include <doctest/doctest.h>

#include <string>

#include "amqp/properties.hpp"
#include "broker/session/context.hpp"

namespace warren::publish_properties_test {

using namespace warren::broker;
using namespace warren::broker::session;

namespace {

// Prepares properties as a client sends them.
struct PreparedPublish {
  explicit PreparedPublish(const amqp::Properties& properties, const PropertyRules& rules = {"guest", false, {}}) {
    amqp::encode_properties(properties, sent);
    result = prepare_properties(sent.view(), rules, scratch);
  }
  bool is_unchanged() const { return result.raw.data() == sent.data(); }
  amqp::Properties decoded() const { return *amqp::decode_properties(result.raw); }
  std::string error_text() const { return result.extras && result.extras->error ? result.extras->error->text : ""; }

  ByteBuffer sent;
  ByteBuffer scratch;
  PreparedProperties result;
};

amqp::Properties with_expiration(std::string text) {
  amqp::Properties properties;
  properties.expiration = std::move(text);
  return properties;
}

}  // namespace

TEST_CASE("ordinary properties are stored unchanged") {
  amqp::Properties properties;
  properties.content_type = "text/plain";
  properties.delivery_mode = 2;
  properties.priority = 7;
  const PreparedPublish prepared(properties);
  CHECK(prepared.is_unchanged());
  CHECK(prepared.result.extras == nullptr);
  CHECK(prepared.result.traits.persistent);
  CHECK(prepared.result.traits.priority == 7);
  CHECK(prepared.result.traits.expiration_ms == MessageTraits::kNoExpiration);
}

TEST_CASE("an expiration is parsed as a number of milliseconds") {
  CHECK(PreparedPublish(with_expiration("60000")).result.traits.expiration_ms == 60000);
  CHECK(PreparedPublish(with_expiration("+5")).result.traits.expiration_ms == 5);
  CHECK(PreparedPublish(with_expiration("007")).result.traits.expiration_ms == 7);
  CHECK(*PreparedPublish(with_expiration("007")).decoded().expiration == "7");
  CHECK(PreparedPublish(with_expiration("0")).result.traits.expiration_ms == 0);
}

TEST_CASE("an invalid expiration is refused with RabbitMQ's text") {
  CHECK(PreparedPublish(with_expiration("soon")).error_text() == "invalid expiration 'soon': no_integer");
  CHECK(PreparedPublish(with_expiration("")).error_text() == "invalid expiration '': no_integer");
  CHECK(PreparedPublish(with_expiration("10s")).error_text() == "invalid expiration '10s': {leftover_string,\"s\"}");
  CHECK(PreparedPublish(with_expiration("-1")).error_text() == "invalid expiration '-1': {value_negative,-1}");
  CHECK(PreparedPublish(with_expiration("315360000001")).error_text() ==
        "invalid expiration '315360000001': {value_too_large,315360000001}");
  CHECK(PreparedPublish(with_expiration("99999999999999999999")).error_text() ==
        "invalid expiration '99999999999999999999': {value_too_large,99999999999999999999}");
}

TEST_CASE("a user-id must be the client's own, unless the client may impersonate") {
  amqp::Properties properties;
  properties.user_id = "other";
  CHECK(PreparedPublish(properties).error_text() ==
        "user_id property set to 'other' but authenticated user was 'guest'");
  CHECK(PreparedPublish(properties, {"guest", true, {}}).error_text().empty());
  CHECK(PreparedPublish(properties, {"other", false, {}}).error_text().empty());
}

TEST_CASE("CC and BCC are further routing keys, and BCC is removed") {
  amqp::Properties properties;
  amqp::Table headers;
  headers.set("CC", amqp::Array{"one", "two"});
  headers.set("BCC", amqp::Array{"three"});
  properties.has_headers = true;
  properties.headers = headers;
  const PreparedPublish prepared(properties);
  REQUIRE(prepared.result.extras != nullptr);
  CHECK(prepared.result.extras->extra_keys == std::vector<std::string>{"one", "two", "three"});
  const amqp::Properties stored = prepared.decoded();
  CHECK(stored.headers.find("CC") != nullptr);
  CHECK(stored.headers.find("BCC") == nullptr);
}

TEST_CASE("a CC header that is no list is refused") {
  amqp::Properties properties;
  amqp::Table headers;
  headers.set("CC", "one");
  properties.has_headers = true;
  properties.headers = headers;
  CHECK(PreparedPublish(properties).error_text() == "invalid message: {unacceptable_type_in_header,\"CC\",longstr}");
}

TEST_CASE("the reply queue's name is replaced by the address of the channel's own consumer") {
  amqp::Properties properties;
  properties.reply_to = "amq.rabbitmq.reply-to";
  CHECK(*PreparedPublish(properties, {"guest", false, "amq.rabbitmq.reply-to.x"}).decoded().reply_to ==
        "amq.rabbitmq.reply-to.x");
  CHECK(PreparedPublish(properties).error_text() == "fast reply consumer does not exist");
}

TEST_CASE("properties that cannot be decoded are reported") {
  ByteBuffer scratch;
  const PreparedProperties truncated = prepare_properties(std::string_view("\x80\x00\x09text", 7), {}, scratch);
  REQUIRE(truncated.extras != nullptr);
  CHECK(truncated.extras->is_undecodable);
}

TEST_CASE("the time and node of arrival replace those of the publisher only if the setting says so") {
  using Mode = ArrivalHeaders::Mode;
  SessionSettings settings;
  settings.arrival_headers = {.timestamp = Mode::unless_present};
  const PropertyRules rules{.user = "guest", .reply_address = {}, .adds_headers = &settings, .now_ms = 7500};
  const amqp::Properties versioned = PreparedPublish({}, rules).decoded();
  CHECK(versioned.timestamp == 7);
  CHECK(*versioned.headers.find("timestamp_in_ms") == amqp::Value(std::int64_t{7500}));
  CHECK(versioned.headers.size() == 1);
  CHECK(PreparedPublish({.timestamp = 1}, rules).decoded().timestamp == 1);
  settings.arrival_headers = {Mode::overwrite, Mode::overwrite};
  const amqp::Properties replaced = PreparedPublish({.timestamp = 1}, rules).decoded();
  CHECK(replaced.timestamp == 7);
  CHECK(*replaced.headers.find("x-routed-by")->text() == settings.node_name);
}

}  // namespace warren::publish_properties_test
