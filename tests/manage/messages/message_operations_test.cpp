#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

JsonMap message(std::string_view encoding = "string", std::string_view payload = "x") {
  return {{"exchange", ""},
          {"properties", "{}"},
          {"routing_key", "q"},
          {"payload", payload},
          {"payload_encoding", encoding}};
}

JsonMap get(std::string_view mode, std::string_view count = "2") {
  return {{"queue", "q"}, {"count", count}, {"ackmode", mode}, {"encoding", "auto"}};
}

AmqpStep client_step(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments) {
  RequestStep step = request_step(fixture, operation, arguments);
  REQUIRE(std::holds_alternative<AmqpStep>(step));
  return std::get<AmqpStep>(std::move(step));
}

}  // namespace

TEST_CASE("a published message is routed unless the broker returns it") {
  const AdminFixture fixture;
  const AmqpStep step = client_step(fixture, "publish_message", message());
  const AmqpReply ack{amqp::BasicAck::id, {}, {}, {}};
  const AmqpReply returned{amqp::BasicReturn::id, {}, {}, {}};
  CHECK(to_json(*step.on_replies({ack}, {})) == R"([{"routed":true}])");
  CHECK(to_json(*step.on_replies({returned, ack}, {})) == R"([{"routed":false}])");
  CHECK_FALSE(step.on_replies({{amqp::BasicNack::id, {}, {}, {}}}, {}).ok());
  CHECK(request_error(fixture, "publish_message", message("zzz")).code == kDataError);
  CHECK(request_error(fixture, "publish_message", message("base64", "!")).code == kDataError);
}

TEST_CASE("messages are requeued, removed or dead-lettered as the ackmode says") {
  const AdminFixture fixture;
  CHECK(client_step(fixture, "get_messages", get("ack_requeue_true")).task.steps().size() == 1);
  CHECK(client_step(fixture, "get_messages", get("reject_requeue_false")).task.steps().size() == 2);
  CHECK(client_step(fixture, "get_messages", get("ack_requeue_false")).task.steps().front().times == 2);
  for (const JsonMap& bad : {get("x"), get("ack_requeue_true", "-1"), get("ack_requeue_true", "x")})
    CHECK(request_error(fixture, "get_messages", bad).code == kDataError);
}

}  // namespace warren::manage::testing
