#include "tests/sim/cluster/pauses/pause_client.hpp"

#include <charconv>
#include <variant>

#include "amqp/properties.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr std::string_view kDirectReplies = "amq.rabbitmq.reply-to";
constexpr const char* kOnlyWaits = "a pause only makes clients wait";

}  // namespace

void PauseClient::connect(MemberIndex at, SessionId session) {
  session_ = session;
  at_ = at;
  wire_.emplace(static_cast<WireListener&>(*this)).send_header();
  sim_.log("p{} connects to n{}", number_, at + 1);
}

void PauseClient::on_disconnect() {
  session_ = {};
  sim_.fail(kOnlyWaits, "p{} is disconnected", number_);
}

void PauseClient::open_channels() {
  using enum PausedQueue::Reading;
  is_open_ = true;
  for (ChannelNumber channel = kPlain; channel <= kConsuming; ++channel) wire_->send(channel, amqp::ChannelOpen{});
  wire_->send(kConfirming, amqp::ConfirmSelect{.nowait = true});
  wire_->send(kPlain, amqp::BasicConsume{.queue = kDirectReplies, .no_ack = true});
  wire_->send(kTransactional, amqp::TxSelect{});
  wire_->send(kConsuming, amqp::BasicQos{.prefetch_count = static_cast<std::uint16_t>(2 + rng_.below(20))});
  for (std::size_t index = 0; index < checks_.queues.size(); ++index) {
    const PausedQueue& queue = checks_.queues[index];
    if (queue.reader != number_) continue;
    amqp::BasicConsume consume{.queue = queue.name, .no_ack = queue.reading == without_acks};
    if (queue.reading == stream) consume.arguments.set("x-stream-offset", "first");
    if (queue.is_polled())
      polled_queues_.push_back(index);
    else
      wire_->send(kConsuming, consume);
  }
}

void PauseClient::act(const Member&) {
  if (!is_open_) return;
  get();
  if (!publishes_) return;
  switch (rng_.below(6)) {
    case 0: return declare();
    case 1:
      if (std::exchange(is_committing_, true)) return;
      publish(kTransactional);
      publish(kTransactional);
      return wire_->send(kTransactional, amqp::TxCommit{});
    case 2:
    case 3: unconfirmed_.insert(++last_sequence_); return publish(kConfirming);
    default: return publish(kPlain);
  }
}

void PauseClient::publish(Use channel) {
  const std::size_t queue = rng_.below(checks_.queues.size());
  const bool wants_reply = channel == kPlain && rng_.one_in(3);
  const std::size_t message = checks_.on_published(number_ * kConsuming + channel, queue, wants_reply);
  amqp::Properties properties;
  if (!rng_.one_in(4)) properties.delivery_mode = amqp::kPersistent;
  if (wants_reply) properties.reply_to = kDirectReplies;
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  const std::string& name = checks_.queues[queue].name;
  sim_.log("p{} publishes m{} to {} on channel {}", number_, message, name, ChannelNumber{channel});
  wire_->publish(channel, {.exchange = "", .routing_key = name}, encoded.view(), std::to_string(message));
}

void PauseClient::declare() {
  if (std::exchange(is_declaring_, true)) return;
  const std::string& name = checks_.queues[rng_.below(checks_.queues.size())].name;
  wire_->send(kDeclaring, rng_.one_in(2) ? amqp::QueueDeclare{.queue = name, .passive = true}
                                         : amqp::QueueDeclare{.queue = "", .exclusive = true});
}

void PauseClient::get() {
  if (polled_queues_.empty() || std::exchange(is_getting_, true)) return;
  const PausedQueue& queue = checks_.queues[polled_queues_[rng_.below(polled_queues_.size())]];
  wire_->send(kGetting, amqp::BasicGet{.queue = queue.name, .no_ack = !queue.needs_acks()});
}

void PauseClient::on_method(ChannelNumber channel, const amqp::Method& method) {
  using namespace amqp;
  if (const auto* close = std::get_if<ConnectionClose>(&method)) {
    sim_.fail(kOnlyWaits, "the connection of p{} is closed: {}", number_, close->reply_text);
  } else if (!is_open_) {
    if (wire_->continue_opening(method, kConfirming)) open_channels();
  } else if (const auto* error = std::get_if<ChannelClose>(&method)) {
    sim_.fail(kOnlyWaits, "channel {} of p{} is closed: {}", channel, number_, error->reply_text);
  } else if (const auto* nack = std::get_if<BasicNack>(&method)) {
    sim_.fail(kOnlyWaits, "p{} gets a nack for its publish {}", number_, nack->delivery_tag);
  } else if (std::holds_alternative<BasicCancel>(method)) {
    sim_.fail(kOnlyWaits, "a consumer of p{} is cancelled", number_);
  } else if (const auto* ack = std::get_if<BasicAck>(&method)) {
    unconfirmed_.erase(unconfirmed_.lower_bound(ack->multiple ? 0 : ack->delivery_tag),
                       unconfirmed_.upper_bound(ack->delivery_tag));
  }
  is_committing_ &= !std::holds_alternative<TxCommitOk>(method);
  is_declaring_ &= !std::holds_alternative<QueueDeclareOk>(method);
  is_getting_ &= !std::holds_alternative<BasicGetEmpty>(method);
}

void PauseClient::on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                             std::string_view body) {
  std::size_t message = 0;
  std::from_chars(body.data(), body.data() + body.size(), message);
  if (channel == kPlain) return checks_.on_reply(message);
  const auto take = [&](const auto& delivery) {
    sim_.log("p{} gets m{}{}", number_, message, delivery.redelivered ? " again" : "");
    checks_.on_delivered(message, delivery.redelivered);
    if (checks_.queue_of(message).needs_acks())
      wire_->send(channel, amqp::BasicAck{.delivery_tag = delivery.delivery_tag});
  };
  channel == kGetting ? take(std::get<amqp::BasicGetOk>(method)) : take(std::get<amqp::BasicDeliver>(method));
  is_getting_ &= channel != kGetting;
  amqp::PropertiesView view;
  if (!amqp::scan_properties(properties, view) || view.reply_to.empty()) return;
  ByteBuffer none;
  amqp::encode_properties({}, none);
  wire_->publish(kPlain, {.exchange = "", .routing_key = view.reply_to}, none.view(), body);
}

void PauseClient::on_protocol_error(std::string_view what) {
  sim_.fail("the server follows the protocol", "p{} received {}", number_, what);
}

}  // namespace warren::sim::multi_node
