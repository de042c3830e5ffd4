#include "manage/core/amqp_task.hpp"

#include <doctest/doctest.h>

#include "amqp/frame_writer.hpp"
#include "amqp/properties.hpp"

namespace warren::manage {
namespace {

// A broker that answers with given frames.
struct TaskFixture {
  TaskFixture() : runner(task(), "v") {
    CHECK(runner.client().take_output({}).view() == amqp::kProtocolHeader);
    reply(0, amqp::ConnectionStart{});
    reply(0, amqp::ConnectionTune{.channel_max = 10, .frame_max = 8192});
    reply(0, amqp::ConnectionOpenOk{});
  }
  static AmqpTask task() {
    AmqpTask task;
    task.step().send(amqp::QueueDeclare{.queue = "q"});
    task.step().send(amqp::BasicGet{.queue = "q"});
    return task;
  }
  template <class M>
  void reply(ChannelNumber channel, const M& method) {
    ByteBuffer frames;
    amqp::append_method_frame(frames, channel, method);
    runner.client().on_bytes(frames.view());
    out = runner.client().take_output({});
  }
  bool sent(std::string_view text) const { return out.view().find(text) != std::string_view::npos; }

  ByteBuffer out;
  AmqpTaskRunner runner;
};

}  // namespace

TEST_CASE_FIXTURE(TaskFixture, "each step is sent after the replies to the last one, and the replies are the result") {
  CHECK(sent("q"));
  reply(1, amqp::ChannelOpenOk{});
  reply(1, amqp::QueueDeclareOk{.queue = "q"});
  CHECK_FALSE(runner.finished());
  ByteBuffer message;
  amqp::append_method_frame(message, 1, amqp::BasicGetOk{.delivery_tag = 1, .routing_key = "q"});
  amqp::append_content_header_frame(message, 1, 5, amqp::kNoProperties);
  amqp::append_body_frame(message, 1, "hello");
  runner.client().on_bytes(message.view());
  reply(0, amqp::ConnectionCloseOk{});
  REQUIRE(runner.finished());
  const AmqpTaskResult result = runner.take_result();
  REQUIRE(result.ok());
  REQUIRE(result->size() == 2);
  CHECK(result->front().id == amqp::QueueDeclareOk::id);
  CHECK(result->back().message->body() == "hello");
}

TEST_CASE_FIXTURE(TaskFixture, "an error of the broker ends the task") {
  reply(1, amqp::ChannelClose{.reply_code = 404, .reply_text = "NOT_FOUND - no queue"});
  REQUIRE(runner.finished());
  const AmqpTaskResult result = runner.take_result();
  REQUIRE_FALSE(result.ok());
  CHECK(result.error().code == 404);
  CHECK(result.error().text == "NOT_FOUND - no queue");
}

TEST_CASE_FIXTURE(TaskFixture, "a lost connection ends the task with an error") {
  runner.client().fail({0, "closed"});
  REQUIRE(runner.finished());
  CHECK_FALSE(runner.take_result().ok());
}

}  // namespace warren::manage
