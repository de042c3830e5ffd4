#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

// The frames that the operation sends to the broker.
std::string frames(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments) {
  const RequestStep step = request_step(fixture, operation, arguments);
  const auto* client = std::get_if<AmqpStep>(&step);
  REQUIRE(client != nullptr);
  AmqpTask task = client->task;
  REQUIRE(task.steps().size() == 1);
  return task.steps().front().frames;
}

template <class M>
std::string frame(const M& method) {
  ByteBuffer bytes;
  amqp::append_method_frame(bytes, AmqpTask::kChannel, method);
  return std::string(bytes.view());
}

}  // namespace

TEST_CASE("queues and exchanges are declared as a client does it, and are durable by default") {
  const AdminFixture fixture;
  amqp::Table arguments;
  arguments.set("x-max-length", std::int64_t{5});
  CHECK(frames(fixture, "declare_queue", {{"queue", "q"}, {"arguments", R"({"x-max-length":5})"}}) ==
        frame(amqp::QueueDeclare{.queue = "q", .durable = true, .arguments = arguments}));
  CHECK(frames(fixture, "declare_exchange", {{"exchange", "x"}, {"durable", "false"}, {"internal", true}}) ==
        frame(amqp::ExchangeDeclare{.exchange = "x", .type = "direct", .internal = true}));
  CHECK(request_error(fixture, "declare_queue", {{"queue", "q"}, {"arguments", "[]"}}).code == kDataError);
  CHECK(frames(fixture, "purge_queue", {{"queue", "q"}}) == frame(amqp::QueuePurge{.queue = "q"}));
}

TEST_CASE("an operator deletes a queue without its owner, unless there are conditions") {
  AdminFixture fixture;
  const QueueRef queue = fixture.declare_on(NodeId(1), "q");
  CHECK(catalog_command<broker::DeleteQueue>(fixture, "delete_queue", {{"queue", "q"}}).queue == queue.id);
  CHECK(frames(fixture, "delete_queue", {{"queue", "q"}, {"if_empty", true}}) ==
        frame(amqp::QueueDelete{.queue = "q", .if_empty = true}));
  CHECK(request_error(fixture, "delete_queue", {{"queue", "nowhere"}}).kind == "not_found");
  CHECK(request_error(fixture, "delete_exchange", {{"exchange", "nowhere"}}).kind == "not_found");
}

TEST_CASE("a binding is removed by its key, or by routing key and arguments") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  const JsonMap binding{{"source", "amq.topic"}, {"queue", "q"}, {"routing_key", "a/b"}};
  CHECK(frames(fixture, "declare_binding", binding) ==
        frame(amqp::QueueBind{.queue = "q", .exchange = "amq.topic", .routing_key = "a/b"}));
  CHECK(request_error(fixture, "delete_binding", binding).kind == "not_found");
  fixture.apply(
      broker::Bind{fixture.catalog.find_vhost("/")->id, "amq.topic", broker::DestinationKind::queue, "q", "a/b", {}});
  const std::string unbind = frame(amqp::QueueUnbind{.queue = "q", .exchange = "amq.topic", .routing_key = "a/b"});
  CHECK(frames(fixture, "delete_binding", binding) == unbind);
  CHECK(frames(fixture, "delete_binding", {{"source", "amq.topic"}, {"queue", "q"}, {"properties_key", "a%2Fb"}}) ==
        unbind);
  CHECK(request_error(fixture, "declare_binding", {{"source", "amq.topic"}}).code == kDataError);
}

}  // namespace warren::manage::testing
