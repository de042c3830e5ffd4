#include <doctest/doctest.h>

#include "tests/manage/service/ask.hpp"

namespace warren::manage::testing {
namespace {

// The frames that the operation sends to the broker.
std::string frames(const AdminFixture& rig, std::string_view operation, const JsonMap& arguments) {
  const RequestStep step = request_step(rig, operation, arguments);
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
  const AdminFixture rig;
  amqp::Table arguments;
  arguments.set("x-max-length", std::int64_t{5});
  CHECK(frames(rig, "declare_queue", {{"queue", "q"}, {"arguments", R"({"x-max-length":5})"}}) ==
        frame(amqp::QueueDeclare{.queue = "q", .durable = true, .arguments = arguments}));
  CHECK(frames(rig, "declare_exchange", {{"exchange", "x"}, {"durable", "false"}, {"internal", true}}) ==
        frame(amqp::ExchangeDeclare{.exchange = "x", .type = "direct", .internal = true}));
  CHECK(request_error(rig, "declare_queue", {{"queue", "q"}, {"arguments", "[]"}}).code == kDataError);
  CHECK(frames(rig, "purge_queue", {{"queue", "q"}}) == frame(amqp::QueuePurge{.queue = "q"}));
}

TEST_CASE("an operator deletes a queue without its owner, unless there are conditions") {
  AdminFixture rig;
  const QueueRef queue = rig.declare_on(NodeId(1), "q");
  CHECK(catalog_command<broker::DeleteQueue>(rig, "delete_queue", {{"queue", "q"}}).queue == queue.id);
  CHECK(frames(rig, "delete_queue", {{"queue", "q"}, {"if_empty", true}}) ==
        frame(amqp::QueueDelete{.queue = "q", .if_empty = true}));
  CHECK(request_error(rig, "delete_queue", {{"queue", "nowhere"}}).kind == "not_found");
  CHECK(request_error(rig, "delete_exchange", {{"exchange", "nowhere"}}).kind == "not_found");
}

TEST_CASE("a binding is removed by its key, or by routing key and arguments") {
  AdminFixture rig;
  rig.declare_on(NodeId(1), "q");
  const JsonMap binding{{"source", "amq.topic"}, {"queue", "q"}, {"routing_key", "a/b"}};
  CHECK(frames(rig, "declare_binding", binding) ==
        frame(amqp::QueueBind{.queue = "q", .exchange = "amq.topic", .routing_key = "a/b"}));
  CHECK(request_error(rig, "delete_binding", binding).kind == "not_found");
  rig.apply(broker::Bind{rig.catalog.find_vhost("/")->id, "amq.topic", broker::DestinationKind::queue, "q", "a/b", {}});
  const std::string unbind = frame(amqp::QueueUnbind{.queue = "q", .exchange = "amq.topic", .routing_key = "a/b"});
  CHECK(frames(rig, "delete_binding", binding) == unbind);
  CHECK(frames(rig, "delete_binding", {{"source", "amq.topic"}, {"queue", "q"}, {"properties_key", "a%2Fb"}}) ==
        unbind);
  CHECK(request_error(rig, "declare_binding", {{"source", "amq.topic"}}).code == kDataError);
}

}  // namespace warren::manage::testing
