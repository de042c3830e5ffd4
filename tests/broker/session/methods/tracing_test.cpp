#include "broker/session/methods/tracing.hpp"

#include <doctest/doctest.h>

#include <array>

#include "amqp/properties.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::broker::session::testing {
namespace {

struct TracedSession : SessionFixture {
  TracedSession() {
    vhost = catalog.find_vhost("/")->id;
    session.self = kSelf;
    session.vhost = vhost;
    session.vhost_name = "/";
    session.rights = access::Rights(access::Principal::of_local_user("guest"));
    session.client.name = "client";
    declare_queue("copies");
    trace({.tracing = true});
  }

  void trace(const VhostMetadata& metadata) { apply(SetVhostMetadata{"/", metadata}); }
  void bind(const std::string& key) {
    apply(Bind{vhost, "amq.rabbitmq.trace", DestinationKind::queue, "copies", key, {}});
  }
  // The next copy and its headers.
  const Enqueue& copy() {
    REQUIRE(queue_commands.size() == 1);
    return std::get<Enqueue>(queue_commands.front().command);
  }
  amqp::Table headers() { return amqp::decode_properties(copy().message->properties())->headers; }

  VhostId vhost;
  SessionState session;
  Channel channel{ChannelRef{1, 7}};
  MethodContext ctx{session, channel, context};
};

MessageRef sample_message(std::string_view exchange) {
  amqp::Properties properties;
  properties.has_headers = true;
  properties.headers.set("CC", amqp::Array{amqp::Value("other")});
  properties.priority = 5;
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  return make_message(exchange, "key", encoded.view(), "body", {});
}

std::string text_in(const amqp::Table& table, std::string_view name) {
  const amqp::Value* value = table.find(name);
  REQUIRE(value != nullptr);
  REQUIRE(value->text() != nullptr);
  return *value->text();
}

}  // namespace

TEST_CASE("a vhost is traced only while its metadata say so") {
  TracedSession world;
  CHECK(is_traced(world.ctx));
  world.apply(AddVhost{"other"});
  world.apply(SetVhostMetadata{"other", {.tracing = true}});
  world.trace({});
  CHECK_FALSE(is_traced(world.ctx));
  CHECK(world.catalog.tenants().has_traced_vhost());
  world.apply(DeleteVhost{"other"});
  CHECK_FALSE(world.catalog.tenants().has_traced_vhost());
}

TEST_CASE("the copy of a publish names its keys and queues") {
  TracedSession world;
  const QueueRef queue = world.declare_queue("q");
  const MessageRef published = sample_message("amq.direct");
  trace_publish(world.ctx, *published, {}, std::array{queue});
  CHECK(world.queue_commands.empty());
  world.bind("publish.#");
  const std::string_view keys[] = {"other"};
  trace_publish(world.ctx, *published, keys, std::array{queue});
  const Enqueue& copy = world.copy();
  CHECK(copy.message->exchange() == "amq.rabbitmq.trace");
  CHECK(copy.message->routing_key() == "publish.amq.direct");
  CHECK(copy.message->body() == "body");
  CHECK(copy.sequence == 0);
  const amqp::Table headers = world.headers();
  CHECK(text_in(headers, "exchange_name") == "amq.direct");
  CHECK(text_in(headers, "vhost") == "/");
  CHECK(text_in(headers, "connection") == "client");
  CHECK(text_in(headers, "user") == "guest");
  CHECK(*headers.find("channel") == amqp::Value(std::int32_t{7}));
  CHECK(*headers.find("routing_keys") == amqp::Value(amqp::Array{amqp::Value("key"), amqp::Value("other")}));
  CHECK(*headers.find("routed_queues") == amqp::Value(amqp::Array{amqp::Value("q")}));
  CHECK(*headers.find("properties")->get<amqp::Table>()->find("priority") == amqp::Value(std::int32_t{5}));
  CHECK(headers.find("redelivered") == nullptr);
}

TEST_CASE("the copy of a delivery names its queue, and whether it is redelivered") {
  TracedSession world;
  const QueueRef queue = world.declare_queue("q");
  world.bind("deliver.q");
  trace_delivery(world.ctx, *sample_message(""), queue.id, true);
  CHECK(world.copy().message->routing_key() == "deliver.q");
  const amqp::Table headers = world.headers();
  CHECK(*headers.find("redelivered") == amqp::Value(std::int32_t{1}));
  world.queue_commands.clear();
  world.context.alarms = kMemoryAlarm;
  trace_delivery(world.ctx, *sample_message(""), queue.id, true);
  CHECK(world.queue_commands.empty());
  CHECK(*headers.find("routing_keys") == amqp::Value(amqp::Array{amqp::Value("key"), amqp::Value("other")}));
}

TEST_CASE("copies are not traced, and long names are cut") {
  TracedSession world;
  world.bind("#");
  trace_publish(world.ctx, *sample_message("amq.rabbitmq.trace"), {}, {});
  CHECK(world.queue_commands.empty());
  trace_publish(world.ctx, *sample_message(std::string(255, 'x')), {}, {});
  CHECK(world.copy().message->routing_key().size() == 255);
}

}  // namespace warren::broker::session::testing
