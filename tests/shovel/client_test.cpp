#include "shovel/client.hpp"

#include <doctest/doctest.h>

#include "amqp/frame_writer.hpp"
#include "amqp/properties.hpp"
#include "base/rng.hpp"
#include "shovel/relay.hpp"

namespace warren::shovel {
namespace {

struct OpenClient {
  explicit OpenClient(amqp::Table server_properties = {}) {
    receive(0, amqp::ConnectionStart{.server_properties = std::move(server_properties)});
    receive(0, amqp::ConnectionTune{.frame_max = 4096});
    receive(0, amqp::ConnectionOpenOk{});
    client.call(kDataChannel, amqp::BasicQos{});
    receive(kDataChannel, amqp::ChannelOpenOk{});
    client.take_output({});
  }
  void receive(ChannelNumber channel, const amqp::Method& method) {
    ByteBuffer frame;
    amqp::append_method_frame(frame, channel, method);
    client.on_bytes(frame.view());
  }

  // Begins a delivery whose body has this size.
  void announce(std::uint64_t body_bytes) {
    receive(kDataChannel, amqp::BasicDeliver{});
    ByteBuffer frame;
    amqp::append_content_header_frame(frame, kDataChannel, body_bytes, amqp::kNoProperties);
    client.on_bytes(frame.view());
  }
  void receive_body(std::string_view part) {
    ByteBuffer frame;
    amqp::append_body_frame(frame, kDataChannel, part);
    client.on_bytes(frame.view());
  }
  void on_event(const Received& event) {
    if (event.as<amqp::BasicDeliver>()) relay.add({event.message, 1, false, {}, event.dropped_body_bytes()});
    relay.on_event(event);
  }

  Now now;
  LinkSettings settings;
  Client client{*read_uri("amqp://host", "/"), "name", now, [this](const Received& event) { on_event(event); }};
  Relay relay{client, client, settings, now};
};

}  // namespace

TEST_CASE_FIXTURE(OpenClient, "a large body leaves in parts, and later methods wait for its end") {
  client.publish({}, amqp::kNoProperties,
                 broker::make_message({}, {}, {}, std::string(3 * Client::kWriteBytes, 'x'), {}));
  client.send(amqp::BasicCancel{"later"});
  for (const bool is_last : {false, false, true}) {
    CHECK_FALSE(client.can_publish());
    CHECK((client.take_output({}).view().find("later") != std::string_view::npos) == is_last);
  }
  CHECK(client.can_publish());
}

TEST_CASE_FIXTURE(OpenClient, "a call times out although the broker sends heartbeats") {
  for (; client.failure() == nullptr; client.tick()) {
    now.instant_ms += 1000;
    client.on_bytes(amqp::kHeartbeatFrame);
  }
  CHECK(now.instant_ms == Client::kReplyTimeout_ms);
}

TEST_CASE_FIXTURE(OpenClient, "silence is no failure while the socket is not read") {
  client.set_reading(false);
  now.instant_ms = 10 * Client::kReplyTimeout_ms;
  client.tick();
  client.set_reading(true);
  client.tick();
  CHECK(client.is_open());
}

TEST_CASE("damaged input leaves a connection open, or ends it with a reason") {
  ByteBuffer valid;
  amqp::append_method_frame(valid, kDataChannel, amqp::BasicReturn{});
  amqp::append_content_header_frame(valid, kDataChannel, 2, amqp::kNoProperties);
  amqp::append_body_frame(valid, kDataChannel, "ab");
  amqp::append_method_frame(valid, kDataChannel, amqp::BasicAck{1, true});
  amqp::append_method_frame(valid, kDataChannel, amqp::ChannelClose{});
  Rng rng(1);
  for (int round = 0; round < 2000; ++round) {
    OpenClient open;
    open.relay.add({broker::make_message({}, {}, amqp::kNoProperties, "ab", {}), 1});
    open.relay.flush();
    std::string bytes(valid.view());
    bytes[rng.below(bytes.size())] = static_cast<char>(rng.below(rng.one_in(2) ? 4 : 256));
    const std::size_t split = rng.below(bytes.size());
    open.client.on_bytes(bytes.substr(0, split));
    open.client.on_bytes(bytes.substr(split));
    REQUIRE((open.client.is_open() || !open.client.failure()->text.empty()));
  }
}

TEST_CASE_FIXTURE(OpenClient, "a body within the limit counts as partial until it is complete") {
  client.set_body_limit(4);
  announce(4);
  receive_body("abc");
  CHECK(client.partial_body_bytes() == 3);
  receive_body("d");
  CHECK(client.partial_body_bytes() == 0);
  relay.flush();
  CHECK(relay.has_unconfirmed());
}

TEST_CASE_FIXTURE(OpenClient,
                  "a body above the limit takes no memory, and its message is neither published nor acked") {
  client.set_body_limit(3);
  announce(4);
  receive_body("abc");
  CHECK(client.partial_body_bytes() == 0);
  receive_body("d");
  relay.flush();
  CHECK(client.is_open());
  CHECK(relay.refusal() == "a message of 4 bytes exceeds this node's max_message_size of 3");
  CHECK_FALSE(relay.has_unconfirmed());
  CHECK(relay.acked_tag() == 0);
}

TEST_CASE_FIXTURE(OpenClient, "an ack that is due when the source's channel closes is not sent on the next channel") {
  relay.skip(1);
  relay.reset_source();
  relay.flush();
  CHECK(client.take_output({}).view().empty());
}

TEST_CASE("a message that RabbitMQ's delayed exchange returns counts as routed") {
  const auto unroutable = [](std::string information, std::int32_t delay_ms) {
    amqp::Table server;
    server.set("information", amqp::LongStr{std::move(information)});
    OpenClient open(std::move(server));
    ByteBuffer properties;
    amqp::encode_properties({.has_headers = true, .headers = {{{"x-delay", delay_ms}}}}, properties);
    open.relay.set_address({.exchange = "delayed", .key = "k", .drops_unroutable = true});
    open.relay.add({broker::make_message({}, {}, properties.view(), std::string_view(), {}), 1});
    open.relay.flush();
    open.receive(kDataChannel, amqp::ConfirmSelectOk{});
    open.receive(kDataChannel, amqp::BasicReturn{.exchange = "delayed", .routing_key = "k"});
    ByteBuffer header;
    amqp::append_content_header_frame(header, kDataChannel, 0, properties.view());
    open.client.on_bytes(header.view());
    open.receive(kDataChannel, amqp::BasicAck{1, false});
    const Relay::Confirmed confirmed = open.relay.flush();
    REQUIRE(confirmed.routed + confirmed.unroutable == 1);
    return confirmed.unroutable == 1;
  };
  CHECK_FALSE(unroutable("Licensed under the MPL 2.0", 500));
  CHECK(unroutable("Licensed under the MPL 2.0", 0));
  CHECK(unroutable("Warren", 500));
}

TEST_CASE_FIXTURE(OpenClient, "a broker may return a published message that exceeds the limit") {
  client.set_body_limit(3);
  client.publish({}, amqp::kNoProperties, broker::make_message({}, {}, {}, "abcd", {}));
  CHECK(client.body_limit() == 4);
}

TEST_CASE_FIXTURE(OpenClient, "the failure for a body that no node accepts names its size and the limit") {
  client.set_body_limit(3);
  announce(std::uint64_t{2} << 30);
  REQUIRE(client.failure() != nullptr);
  CHECK(client.failure()->text == "the broker announced a message of 2147483648 bytes, but max_message_size is 3");
}

}  // namespace warren::shovel
