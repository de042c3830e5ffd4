#include "shovel/client.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "amqp/frame_writer.hpp"
#include "amqp/properties.hpp"
#include "broker/session/client_address.hpp"

namespace warren::shovel {
namespace {

// Brokers do not split a content header, so it may exceed frame_max.
constexpr std::uint32_t kReceivedFrameBytesMax = 1 << 20;
// A broker that causes this much output without reading it is broken.
constexpr std::size_t kUnsentBytesMax = 16 << 20;
constexpr Instant kCloseTimeout_ms = 2000;
constexpr std::uint16_t kReplySuccess = 200;

// Zero stands for no limit.
template <class Number>
Number lower_limit(Number one, Number other) {
  return one == 0 || other == 0 ? std::max(one, other) : std::min(one, other);
}

bool is_reply_to(amqp::MethodId request, amqp::MethodId reply) {
  if (request == amqp::ExchangeUnbind::id) return reply == amqp::ExchangeUnbindOk::id;
  return reply.packed() == request.packed() + 1 || (request == amqp::BasicGet::id && reply == amqp::BasicGetEmpty::id);
}

// Requires: the method carries content, and is no publish.
std::pair<std::string_view, std::string_view> exchange_and_key(const amqp::Method& method) {
  if (const auto* deliver = std::get_if<amqp::BasicDeliver>(&method)) return {deliver->exchange, deliver->routing_key};
  if (const auto* got = std::get_if<amqp::BasicGetOk>(&method)) return {got->exchange, got->routing_key};
  const auto& returned = std::get<amqp::BasicReturn>(method);
  return {returned.exchange, returned.routing_key};
}

// Requires: a well placed content header.
std::uint64_t announced_body_bytes(const amqp::Frame& header) {
  constexpr std::size_t kBodySizeAt = 4;  // behind the class and the weight
  return load_big<std::uint64_t>(header.payload.data() + kBodySizeAt);
}

Failure protocol_failure() {
  return {0, "the peer does not speak AMQP 0-9-1; check the port, and whether it requires TLS"};
}

}  // namespace

Client::Client(Uri uri, std::string name, const Now& now, Handler on_event, std::size_t body_bytes_max)
    : uri_(std::move(uri)),
      name_(std::move(name)),
      now_(now),
      on_event_(std::move(on_event)),
      body_bytes_max_(body_bytes_max),
      received_at_(now.instant_ms),
      sent_at_(now.instant_ms),
      waiting_since_(now.instant_ms) {
  reader_.set_frame_max(uri_.is_local() ? 0 : kReceivedFrameBytesMax);
  output_.append(amqp::kProtocolHeader);
}

// ---- input ----

void Client::on_bytes(std::string_view input) {
  using Status = amqp::FrameReader::ReadStatus;
  received_at_ = now_.instant_ms;
  if (!uri_.is_local() && output().size() > kUnsentBytesMax) fail({0, "the broker is not reading from the connection"});
  reader_.feed(input);
  amqp::Frame frame;
  while (state_ != State::closed) {
    const Status status = reader_.next(frame);
    if (status == Status::need_input) return;
    if (status == Status::error || !amqp::is_well_placed(frame) || frame.channel > channels_.size())
      return fail(protocol_failure());
    if (frame.is(amqp::FrameType::heartbeat)) continue;
    if (is_open()) waiting_since_ = now_.instant_ms;
    if (frame.is(amqp::FrameType::method))
      on_method(frame);
    else
      on_content(frame);
  }
}

void Client::on_method(const amqp::Frame& frame) {
  const amqp::MethodId id = amqp::method_id(frame.payload);
  if (frame.channel == kDataChannel && !incoming_.order.idle()) return fail(protocol_failure());
  if (amqp::carries_content(id)) {
    incoming_.payload = frame.payload;
    incoming_.order.begin(id);
    const bool is_valid = amqp::decode_method(incoming_.payload, incoming_.method) == amqp::DecodeStatus::ok;
    if (!is_valid || frame.channel != kDataChannel || id == amqp::BasicPublish::id) fail(protocol_failure());
    return;
  }
  amqp::Method method;
  if (amqp::decode_method(frame.payload, method) != amqp::DecodeStatus::ok) return fail(protocol_failure());
  if (frame.channel == 0)
    on_connection_method({0, method});
  else
    on_channel_method({frame.channel, method});
}

void Client::on_content(const amqp::Frame& frame) {
  using Step = amqp::ContentAssembler::Step;
  amqp::ContentHeader header;
  const bool is_header = frame.is(amqp::FrameType::header);
  const Step step =
      is_header ? incoming_.order.header(frame.payload, header) : incoming_.order.body(frame.payload, frame.last);
  if (step == Step::error && is_header && announced_body_bytes(frame) > limits::kBodyBytesCeiling)
    return fail({0, fmt::format("the broker announced a message of {} bytes, but max_message_size is {}",
                                announced_body_bytes(frame), body_limit_)});
  if (step == Step::error || frame.channel != kDataChannel) return fail(protocol_failure());
  if (is_header) {
    if (amqp::PropertiesView view; !amqp::scan_properties(header.properties, view))
      return fail({0, "the broker sent a message whose properties cannot be decoded"});
    const auto [exchange, key] = exchange_and_key(incoming_.method);
    incoming_.body_bytes = header.body_bytes;
    incoming_.wanted_bytes =
        header.body_bytes > body_limit_ ? 0 : std::min<std::size_t>(header.body_bytes, body_bytes_max_);
    incoming_.builder = broker::MessageBuilder(exchange, key, header.properties, incoming_.wanted_bytes, {});
  } else {
    const std::string_view part = frame.payload.substr(0, incoming_.wanted_bytes);
    incoming_.builder.append(part);
    incoming_.wanted_bytes -= part.size();
    incoming_.kept_bytes += part.size();
  }
  if (step != Step::complete) return;
  incoming_.kept_bytes = 0;
  on_channel_method({kDataChannel, incoming_.method, incoming_.builder.finish(), incoming_.body_bytes});
}

void Client::on_connection_method(const Received& received) {
  if (const auto* start = received.as<amqp::ConnectionStart>(); start && state_ == State::starting)
    return log_in(*start);
  if (const auto* offer = received.as<amqp::ConnectionTune>(); offer && state_ == State::tuning) return tune(*offer);
  if (received.as<amqp::ConnectionOpenOk>() && state_ == State::opening) {
    state_ = State::open;
    on_event_(received);
  } else if (const auto* blocked = received.as<amqp::ConnectionBlocked>()) {
    blocked_ = blocked->reason;
  } else if (received.as<amqp::ConnectionUnblocked>()) {
    blocked_.reset();
  } else if (const auto* close = received.as<amqp::ConnectionClose>()) {
    amqp::append_method_frame(output(), 0, amqp::ConnectionCloseOk{});
    fail({close->reply_code, std::string(close->reply_text.empty() ? "closed by the broker" : close->reply_text)});
  } else {
    fail(received.as<amqp::ConnectionCloseOk>() && state_ == State::closing ? Failure() : protocol_failure());
  }
}

void Client::log_in(const amqp::ConnectionStart& start) {
  for (const std::string_view name : {"cluster_name", "information"})
    if (const amqp::Value* value = start.server_properties.find(name); value != nullptr && value->text() != nullptr)
      server_properties_.set(name, std::string_view(*value->text()).substr(0, limits::kShortStringBytesMax));
  amqp::Table capabilities;
  for (const char* name : {"authentication_failure_close", "basic.nack", "connection.blocked", "consumer_cancel_notify",
                           "exchange_exchange_bindings", "publisher_confirms"})
    capabilities.set(name, true);
  const Secret response = uri_.is_local() || uri_.logs_in_by_certificate
                              ? std::string()
                              : ('\0' + uri_.user + '\0').append(uri_.password.reveal());
  amqp::Table properties{{{"product", "Warren"}, {"connection_name", std::string_view(name_)}}};
  properties.set("capabilities", std::move(capabilities));
  if (uri_.is_relayed) properties.set(broker::session::kRelayedProperty, true);
  amqp::append_method_frame(
      output_, 0,
      amqp::ConnectionStartOk{std::move(properties), uri_.logs_in_by_certificate ? "EXTERNAL" : "PLAIN",
                              response.reveal(), "en_US"});
  state_ = State::tuning;
}

void Client::tune(const amqp::ConnectionTune& offer) {
  frame_max_ = lower_limit(offer.frame_max, uri_.frame_max);
  if (frame_max_ == 0 || (frame_max_ > kReceivedFrameBytesMax && !uri_.is_local())) frame_max_ = kReceivedFrameBytesMax;
  if (frame_max_ < limits::kFrameBytesMin) return fail(protocol_failure());
  amqp::append_method_frame(
      output_, 0,
      amqp::ConnectionTuneOk{lower_limit(offer.channel_max, uri_.channel_max), frame_max_, uri_.heartbeat_s});
  amqp::append_method_frame(output_, 0, amqp::ConnectionOpen{.virtual_host = uri_.vhost});
  state_ = State::opening;
}

void Client::on_channel_method(const Received& received) {
  Channel& channel = channels_[received.channel - 1];
  if (!is_open() || !channel.is_open) return;
  if (received.as<amqp::ChannelClose>()) return on_channel_error(received);
  if (channel.on_closed) {
    if (received.as<amqp::ChannelCloseOk>()) std::exchange(channel, {}).on_closed();
  } else if (const auto* flow = received.as<amqp::ChannelFlow>()) {
    blocked_ = flow->active ? std::nullopt : std::optional<std::string>("channel.flow");
    amqp::append_method_frame(output(), received.channel, amqp::ChannelFlowOk{flow->active});
  } else if (channel.calls.empty() || !is_reply_to(channel.calls.front().request, amqp::method_id(received.method))) {
    on_event_(received);
  } else if (const Call call = channel.calls.pop_front(); call.on_reply) {
    call.on_reply(received);
  }
}

void Client::on_channel_error(const Received& received) {
  Channel& channel = channels_[received.channel - 1];
  amqp::append_method_frame(output(), received.channel, amqp::ChannelCloseOk{});
  if (channel.on_closed) return;  // both sides have closed it at once
  const Channel former = std::exchange(channel, {});
  if (former.calls.empty() || !former.calls.front().on_error) return on_event_(received);
  former.calls.front().on_error(*received.as<amqp::ChannelClose>());
}

void Client::fail(Failure failure) {
  if (std::exchange(state_, State::closed) != State::closed) failure_ = std::move(failure);
}

std::string_view Client::server_property(std::string_view name) const {
  const amqp::Value* value = server_properties_.find(name);
  return value == nullptr ? std::string_view() : *value->text();
}

// ---- output ----

ByteBuffer& Client::output_for(ChannelNumber number) {
  Channel& channel = channels_[number - 1];
  if (channel.calls.empty()) waiting_since_ = now_.instant_ms;
  if (!std::exchange(channel.is_open, true)) {
    amqp::append_method_frame(output(), number, amqp::ChannelOpen{});
    channel.calls.push_back({amqp::ChannelOpen::id});
  }
  return output();
}

void Client::call(ChannelNumber channel, const amqp::Method& method, Handler on_reply, ErrorHandler on_error) {
  amqp::append_method_frame(output_for(channel), channel, method);
  channels_[channel - 1].calls.push_back({amqp::method_id(method), std::move(on_reply), std::move(on_error)});
}

void Client::publish(const amqp::BasicPublish& method, std::string_view properties, broker::MessageRef message) {
  amqp::append_method_frame(output_for(kDataChannel), kDataChannel, method);
  amqp::append_content_header_frame(output_, kDataChannel, message->body_bytes(), properties);
  body_limit_ = std::max<std::uint64_t>(body_limit_, message->body_bytes());
  outgoing_ = std::move(message);
  outgoing_bytes_ = 0;
  continue_body();
}

void Client::continue_body() {
  const std::string_view part = outgoing_->body().substr(outgoing_bytes_, kWriteBytes);
  amqp::append_body_frames(output_, kDataChannel, part, frame_max_);
  outgoing_bytes_ += part.size();
  if (outgoing_bytes_ != outgoing_->body_bytes()) return;
  outgoing_ = {};
  output_.append(deferred_.view());
  deferred_.clear();
}

ByteBuffer Client::take_output(ByteBuffer spare) {
  if (outgoing_ && output_.empty()) continue_body();
  sent_at_ = now_.instant_ms;
  spare.clear();
  return std::exchange(output_, std::move(spare));
}

void Client::close_channel(std::function<void()> then) {
  if (!channels_.front().is_open) return then();
  call(kDataChannel, amqp::ChannelClose{.reply_code = kReplySuccess});
  channels_.front().on_closed = std::move(then);
}

void Client::close() {
  if (state_ == State::closing) return;
  if (!is_open()) return fail({});
  amqp::append_method_frame(output(), 0, amqp::ConnectionClose{.reply_code = kReplySuccess, .reply_text = "done"});
  state_ = State::closing;
  waiting_since_ = now_.instant_ms;
}

// ---- time ----

void Client::set_reading(bool on) {
  if (!std::exchange(is_reading_, on) && on) received_at_ = waiting_since_ = now_.instant_ms;
}

Instant Client::reply_deadline() const {
  if (!is_open()) return waiting_since_ + (state_ == State::closing ? kCloseTimeout_ms : uri_.timeout_ms);
  return has_calls() && is_reading_ && !blocked_ ? waiting_since_ + kReplyTimeout_ms : kNever;
}

// Specification, 4.2.7: two intervals without input.
Instant Client::silence_deadline() const {
  return is_open() && is_reading_ && uri_.heartbeat_s != 0 ? received_at_ + 2000 * Instant{uri_.heartbeat_s} : kNever;
}

// At multiples of the period, so that all idle clients share one wake-up.
Instant Client::heartbeat_due_at() const {
  const Instant period_ms = 800 * Instant{uri_.heartbeat_s};
  return is_open() && period_ms != 0 && !has_output() ? (sent_at_ / period_ms + 1) * period_ms : kNever;
}

Instant Client::deadline() const {
  return state_ == State::closed ? kNever : std::min({reply_deadline(), silence_deadline(), heartbeat_due_at()});
}

void Client::tick() {
  if (reply_deadline() <= now_.instant_ms) fail({0, "timeout: the broker did not respond"});
  if (silence_deadline() <= now_.instant_ms) fail({0, "timeout: missed heartbeats from the broker"});
  if (heartbeat_due_at() <= now_.instant_ms) amqp::append_heartbeat(output_);
}

}  // namespace warren::shovel
