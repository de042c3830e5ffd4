#include "tools/perf/client/consumer.hpp"

#include <algorithm>
#include <cstring>

namespace warren::perf {
namespace {

constexpr std::size_t kConsumerReadBytes = 256 << 10;

}  // namespace

PerfConsumer::PerfConsumer(const Plan& plan, std::size_t index, const std::string& body, Counters& counters)
    : plan_(plan),
      connection_(plan.addresses[index % plan.addresses.size()], {plan.frame_max, kConsumerReadBytes}),
      index_(index),
      queue_(index % plan.queues),
      body_(body),
      counters_(counters),
      marked_(plan.body_bytes >= kMarkerBytes) {
  connection_.open_channel(kChannel);
  if (plan.prefetch != 0) connection_.call<amqp::BasicQosOk>(kChannel, amqp::BasicQos{.prefetch_count = plan.prefetch});
}

void PerfConsumer::start(const Topology& topology) {
  const std::string name = topology.queue_name(queue_);
  connection_.call<amqp::BasicConsumeOk>(
      kChannel,
      amqp::BasicConsume{.queue = name, .no_ack = plan_.ack_every == 0, .arguments = plan_.consumer_arguments});
}

void PerfConsumer::read(std::uint64_t now_ns) {
  amqp::Frame frame;
  while (connection_.next(frame)) {
    switch (static_cast<amqp::FrameType>(frame.type)) {
      case amqp::FrameType::method: on_method(frame.payload); break;
      case amqp::FrameType::header: on_header(frame.payload, now_ns); break;
      default: on_body(frame, now_ns);
    }
  }
  connection_.flush();
}

void PerfConsumer::on_method(std::string_view payload) {
  const amqp::MethodId id = amqp::method_id(payload);
  if (id == amqp::BasicCancel::id) ++counters_.cancelled;
  if (id != amqp::BasicDeliver::id) return;
  amqp::BasicDeliver deliver;
  if (content_.method() == amqp::ContentAssembler::Step::error ||
      amqp::decode(amqp::method_arguments(payload), deliver) != amqp::DecodeStatus::ok)
    throw BrokerError("the broker sent a delivery that cannot be read");
  content_.begin(id);
  tag_ = deliver.delivery_tag;
  redelivered_ = deliver.redelivered;
}

void PerfConsumer::on_header(std::string_view payload, std::uint64_t now_ns) {
  amqp::ContentHeader header;
  const auto step = content_.header(payload, header);
  if (step == amqp::ContentAssembler::Step::error) throw BrokerError("the broker sent a content header out of order");
  intact_ = header.body_bytes == plan_.body_bytes;
  body_offset_ = 0;
  marker_bytes_.clear();
  if (step == amqp::ContentAssembler::Step::complete) complete(now_ns);
}

void PerfConsumer::on_body(const amqp::Frame& frame, std::uint64_t now_ns) {
  const std::string_view part = frame.payload;
  const auto step = content_.body(part, frame.last);
  if (step == amqp::ContentAssembler::Step::error) throw BrokerError("the broker sent a body out of order");
  if (marked_ && body_offset_ < kMarkerBytes) {
    if (body_offset_ == 0 && part.size() >= kMarkerBytes) {
      marker_ = read_marker(part.data());
    } else {
      marker_bytes_.append(part.substr(0, kMarkerBytes - body_offset_));
      if (marker_bytes_.size() == kMarkerBytes) marker_ = read_marker(marker_bytes_.data());
    }
  }
  if (plan_.check && intact_) intact_ = matches_body(part);
  body_offset_ += part.size();
  if (step == amqp::ContentAssembler::Step::complete) complete(now_ns);
}

bool PerfConsumer::matches_body(std::string_view part) const {
  const std::size_t marker_left = marked_ && body_offset_ < kMarkerBytes ? kMarkerBytes - body_offset_ : 0;
  const std::size_t skipped = std::min(marker_left, part.size());
  const std::size_t bytes = part.size() - skipped;
  return bytes == 0 || std::memcmp(part.data() + skipped, body_.data() + body_offset_ + skipped, bytes) == 0;
}

void PerfConsumer::complete(std::uint64_t now_ns) {
  ++counters_.delivered;
  if (redelivered_) ++counters_.redelivered;
  if (marked_ && intact_) {
    if (counters_.measuring) counters_.latency_ns.add(now_ns > marker_.intended_ns ? now_ns - marker_.intended_ns : 0);
    if (plan_.check) counters_.integrity.delivered(index_, queue_, marker_, redelivered_);
  } else if (plan_.check && !intact_) {
    counters_.integrity.corrupted();
  }
  if (plan_.ack_every != 0 && ++unacked_ >= plan_.ack_every) send_ack();
}

void PerfConsumer::send_ack() {
  amqp::append_method_frame(connection_.out(), kChannel,
                            amqp::BasicAck{.delivery_tag = tag_, .multiple = unacked_ > 1});
  unacked_ = 0;
}

void PerfConsumer::finish() {
  if (unacked_ != 0) send_ack();
  connection_.flush();
}

}  // namespace warren::perf
