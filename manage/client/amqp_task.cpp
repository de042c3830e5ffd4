#include "manage/client/amqp_task.hpp"

#include <algorithm>
#include <utility>

#include "amqp/frame_writer.hpp"
#include "amqp/reply_codes.hpp"
#include "base/limits.hpp"

namespace warren::manage {

using amqp::append_method_frame;

AmqpTask& AmqpTask::publish(const amqp::BasicPublish& method, std::string_view properties, std::string_view body) {
  send(method);
  ByteBuffer frames;
  amqp::append_content_header_frame(frames, kChannel, body.size(), properties);
  amqp::append_body_frames(frames, kChannel, body, limits::kFrameBytesMin);
  steps_.back().frames += frames.view();
  return *this;
}

AmqpTaskRunner::AmqpTaskRunner(AmqpTask task, std::string user, std::string vhost, ByteBuffer& out)
    : task_(std::move(task)), user_(std::move(user)), vhost_(std::move(vhost)) {
  reader_.set_frame_max(0);
  out.append(amqp::kProtocolHeader);
}

void AmqpTaskRunner::on_bytes(std::string_view input, ByteBuffer& out) {
  reader_.feed(input);
  amqp::Frame frame;
  while (!finished_) {
    switch (reader_.next(frame)) {
      case amqp::FrameReader::ReadStatus::need_input: return;
      case amqp::FrameReader::ReadStatus::error: return on_closed();
      case amqp::FrameReader::ReadStatus::frame: on_frame(frame, out);
    }
  }
}

void AmqpTaskRunner::on_closed() {
  if (!finished_) fail(0, "the broker closed the connection");
}

AmqpTaskResult AmqpTaskRunner::take_result() {
  if (failed_) return std::move(failure_);
  return std::move(replies_);
}

void AmqpTaskRunner::on_frame(const amqp::Frame& frame, ByteBuffer& out) {
  using Step = amqp::ContentAssembler::Step;
  if (frame.is(amqp::FrameType::method)) {
    const amqp::MethodId id = amqp::method_id(frame.payload);
    const std::string_view arguments = amqp::method_arguments(frame.payload);
    return frame.channel == 0 ? on_connection_method(id, arguments, out) : on_channel_method(id, arguments, out);
  }
  if (frame.channel == 0 || replies_.empty()) return;
  AmqpReply& reply = replies_.back();
  Step step = Step::more;
  if (frame.is(amqp::FrameType::header)) {
    amqp::ContentHeader header;
    step = content_.header(frame.payload, header);
    const std::size_t kept = std::min<std::uint64_t>(header.body_bytes, task_.body_bytes_max);
    reply.properties = std::string(header.properties);
    reply.body.reserve(kept);
    reply.cut_bytes = header.body_bytes - kept;
    // The queue keeps the whole message in memory until the task ends.
    kept_bytes_ += reply.properties.size() + header.body_bytes;
  } else {
    step = content_.body(frame.payload, frame.last);
    reply.body += frame.payload.substr(0, task_.body_bytes_max - reply.body.size());
  }
  if (step == Step::error) return on_closed();
  if (step == Step::complete) on_reply(out);
}

void AmqpTaskRunner::on_connection_method(amqp::MethodId id, std::string_view arguments, ByteBuffer& out) {
  if (id == amqp::ConnectionStart::id) {
    append_method_frame(out, 0, amqp::ConnectionStartOk{.mechanism = "PLAIN", .response = user_, .locale = "en_US"});
  } else if (id == amqp::ConnectionTune::id) {
    amqp::ConnectionTune tune;
    if (amqp::decode(arguments, tune) != amqp::DecodeStatus::ok) return on_closed();
    append_method_frame(out, 0, amqp::ConnectionTuneOk{.channel_max = tune.channel_max, .frame_max = tune.frame_max});
    append_method_frame(out, 0, amqp::ConnectionOpen{.virtual_host = vhost_});
  } else if (id == amqp::ConnectionOpenOk::id) {
    append_method_frame(out, AmqpTask::kChannel, amqp::ChannelOpen{});
    awaited_ = 1;
  } else if (id == amqp::ConnectionClose::id) {
    amqp::ConnectionClose close;
    if (amqp::decode(arguments, close) != amqp::DecodeStatus::ok) return on_closed();
    fail(close.reply_code, std::string(close.reply_text));
    append_method_frame(out, 0, amqp::ConnectionCloseOk{});
  } else if (id == amqp::ConnectionCloseOk::id) {
    finished_ = true;
  }
}

void AmqpTaskRunner::on_channel_method(amqp::MethodId id, std::string_view arguments, ByteBuffer& out) {
  if (id == amqp::ChannelClose::id) {
    amqp::ChannelClose close;
    if (amqp::decode(arguments, close) != amqp::DecodeStatus::ok) return on_closed();
    return fail(close.reply_code, std::string(close.reply_text));
  }
  replies_.push_back({id, std::string(arguments), {}, {}});
  if (amqp::carries_content(id))
    content_.begin(id);
  else
    on_reply(out);
}

void AmqpTaskRunner::on_reply(ByteBuffer& out) {
  const amqp::MethodId id = replies_.back().id;
  if (id == amqp::BasicReturn::id || awaited_ == 0) return;
  if (id == amqp::ChannelOpenOk::id) replies_.clear();
  if (--awaited_ != 0) return;
  AmqpTask::Step* last = next_step_ == 0 ? nullptr : &task_.steps()[next_step_ - 1];
  const bool may_repeat = id == amqp::BasicGetOk::id && kept_bytes_ < AmqpTask::kKeptBytesMax;
  if (last != nullptr && may_repeat && --last->times > 0) --next_step_;
  send_next_step(out);
}

void AmqpTaskRunner::send_next_step(ByteBuffer& out) {
  while (awaited_ == 0 && next_step_ < task_.steps().size()) {
    AmqpTask::Step& step = task_.steps()[next_step_++];
    out.append(step.frames);
    if (step.times == 1) step.frames.clear();
    awaited_ = step.replies;
  }
  // The broker closes the channel after everything before.
  if (awaited_ == 0) append_method_frame(out, 0, amqp::ConnectionClose{.reply_code = 200, .reply_text = "done"});
}

void AmqpTaskRunner::fail(std::uint16_t code, std::string text) {
  failure_ = {code, std::move(text)};
  failed_ = finished_ = true;
}

}  // namespace warren::manage
