#include "manage/core/amqp_task.hpp"

#include <algorithm>
#include <utility>

#include "amqp/frame_writer.hpp"
#include "base/limits.hpp"

namespace warren::manage {

AmqpTask& AmqpTask::publish(const amqp::BasicPublish& method, std::string_view properties, std::string_view body) {
  send(method);
  ByteBuffer frames;
  amqp::append_content_header_frame(frames, kChannel, body.size(), properties);
  amqp::append_body_frames(frames, kChannel, body, warren::limits::kFrameBytesMin);
  steps_.back().frames += frames.view();
  ++steps_.back().publishes;
  return *this;
}

AmqpTaskRunner::AmqpTaskRunner(AmqpTask task, std::string_view vhost)
    : task_(std::move(task)),
      client_(shovel::local_uri(vhost, {}), {}, now_, std::bind_front(&AmqpTaskRunner::on_event, this),
              task_.body_bytes_max) {}

AmqpFailure task_timed_out() {
  return {.text =
              "there is no answer yet, because a node is unresponsive or no majority is reachable; the request may "
              "still take effect",
          .is_abandoned = true};
}

AmqpTaskResult AmqpTaskRunner::take_result() {
  if (!client_.failure()->text.empty()) return *client_.failure();
  return std::move(replies_);
}

void AmqpTaskRunner::on_event(const shovel::Received& event) {
  if (event.as<amqp::ConnectionOpenOk>()) return send_next_step();
  if (const auto* close = event.as<amqp::ChannelClose>())
    return client_.fail({close->reply_code, std::string(close->reply_text)});
  ByteBuffer encoded;
  amqp::encode(event.method, encoded);
  replies_.push_back({amqp::method_id(event.method), std::string(amqp::method_arguments(encoded.view())), event.message,
                      event.body_bytes});
  // The queue keeps the whole message in memory until the task ends.
  if (event.message) kept_bytes_ += event.message->properties().size() + event.body_bytes;
  if (const auto* ack = event.as<amqp::BasicAck>()) on_confirm(ack->delivery_tag, ack->multiple);
  if (const auto* nack = event.as<amqp::BasicNack>()) on_confirm(nack->delivery_tag, nack->multiple);
  if (event.as<amqp::BasicReturn>() || !unconfirmed_.empty() || --awaited_ != 0) return;
  const bool may_repeat = event.as<amqp::BasicGetOk>() && kept_bytes_ < AmqpTask::kKeptBytesMax;
  if (may_repeat && --task_.steps()[next_step_ - 1].times > 0) --next_step_;
  send_next_step();
}

void AmqpTaskRunner::on_confirm(std::uint64_t tag, bool is_multiple) {
  unconfirmed_.erase(is_multiple ? unconfirmed_.begin() : unconfirmed_.lower_bound(tag), unconfirmed_.upper_bound(tag));
}

void AmqpTaskRunner::send_next_step() {
  while (awaited_ == 0 && next_step_ < task_.steps().size()) {
    AmqpTask::Step& step = task_.steps()[next_step_++];
    client_.send_frames(step.frames);
    if (step.times == 1) step.frames.clear();
    awaited_ = step.replies;
    for (std::size_t i = 0; i < step.publishes; ++i) unconfirmed_.insert(++published_);
  }
  // The broker closes the channel after everything before.
  if (awaited_ == 0) client_.close();
}

}  // namespace warren::manage
