#include "tests/sim/cluster/scripts/scripted_client.hpp"

#include <algorithm>
#include <charconv>
#include <variant>

#include "amqp/properties.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr const char* kOnlySlows = "a fault that ends in time only slows clients down";

}  // namespace

void ScriptedClient::connect(MemberIndex at, SessionId session) {
  session_ = session;
  at_ = at;
  wire_.emplace(static_cast<WireListener&>(*this)).send_header();
  sim_.log("{} connects to n{}", name_, at + 1);
}

void ScriptedClient::on_disconnect() {
  session_ = {};
  if (!has_hung_up) sim_.fail(kOnlySlows, "{} is disconnected", name_);
}

void ScriptedClient::on_bytes(std::string_view bytes, const Member&, const broker::Catalog&, Micros) {
  if (!has_hung_up) wire_->feed(bytes);
}

std::string ScriptedClient::take_output() {
  unsent_ += std::exchange(wire_->out(), {}).view();
  std::string taken = unsent_.substr(0, write_bytes_max_);
  unsent_.erase(0, taken.size());
  return taken;
}

void ScriptedClient::publish(const Publishes& publishes) {
  amqp::Properties properties;
  if (publishes.is_persistent) properties.delivery_mode = amqp::kPersistent;
  if (!publishes.expiration.empty()) properties.expiration = publishes.expiration;
  properties.has_headers = !publishes.key.empty();
  if (properties.has_headers) properties.headers.set("x-deduplication-header", std::string_view(publishes.key));
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  sim_.log("{} publishes {} messages to {}", name_, publishes.count, publishes.routing_key);
  for (std::size_t left = publishes.count; left > 0; --left) {
    std::string body = std::to_string(published_++);
    body.resize(std::max(body.size(), publishes.body_bytes), ' ');
    wire_->publish(kChannel, {.exchange = publishes.exchange, .routing_key = publishes.routing_key}, encoded.view(),
                   body);
    unconfirmed_.insert(published_);
  }
}

void ScriptedClient::declare(std::string_view queue, bool is_durable) {
  sim_.log("{} declares {}", name_, queue);
  has_declared_ = false;
  wire_->send(kChannel, amqp::QueueDeclare{.queue = queue, .durable = is_durable});
}

void ScriptedClient::consume(std::string_view queue, bool acks) {
  acks_ = acks;
  wire_->send(kChannel, amqp::BasicConsume{.queue = queue});
}

void ScriptedClient::read_stream(std::string_view stream) {
  wire_->send(kChannel, amqp::BasicQos{.prefetch_count = 100});
  wire_->send(kChannel, amqp::BasicConsume{.queue = stream, .arguments = {{{"x-stream-offset", "first"}}}});
}

void ScriptedClient::start_acking() {
  sim_.log("{} acks its deliveries", name_);
  acks_ = true;
  wire_->send(kChannel, amqp::BasicAck{.delivery_tag = last_tag_, .multiple = true});
}

void ScriptedClient::on_method(ChannelNumber, const amqp::Method& method) {
  using namespace amqp;
  if (const auto* close = std::get_if<ConnectionClose>(&method)) {
    has_hung_up = is_close_expected_;
    if (!has_hung_up) sim_.fail(kOnlySlows, "the connection of {} is closed: {}", name_, close->reply_text);
  } else if (!is_open_) {
    is_open_ = wire_->continue_opening(method, kChannel);
    if (is_open_) wire_->send(kChannel, ConfirmSelect{.nowait = true});
  } else if (const auto* error = std::get_if<ChannelClose>(&method)) {
    has_hung_up = is_refusal_expected_;
    if (!has_hung_up) sim_.fail(kOnlySlows, "the channel of {} is closed: {}", name_, error->reply_text);
  } else if (const auto* nack = std::get_if<BasicNack>(&method)) {
    if (!are_nacks_expected_)
      return sim_.fail(kOnlySlows, "{} gets a nack for its publish {}", name_, nack->delivery_tag);
    settle(nack->delivery_tag, nack->multiple, true);
  } else if (std::holds_alternative<BasicCancel>(method)) {
    sim_.fail(kOnlySlows, "the consumer of {} is cancelled", name_);
  } else if (std::holds_alternative<QueueDeclareOk>(method)) {
    has_declared_ = true;
  } else if (const auto* ack = std::get_if<BasicAck>(&method)) {
    settle(ack->delivery_tag, ack->multiple, false);
  }
}

void ScriptedClient::settle(std::uint64_t sequence, bool is_multiple, bool is_nack) {
  const auto first = unconfirmed_.lower_bound(is_multiple ? 0 : sequence);
  const auto end = unconfirmed_.upper_bound(sequence);
  if (is_nack) nacked_.insert(first, end);
  unconfirmed_.erase(first, end);
}

void ScriptedClient::on_content(ChannelNumber channel, const amqp::Method& method, std::string_view,
                                std::string_view body) {
  const auto& delivery = std::get<amqp::BasicDeliver>(method);
  std::size_t number = 0;
  std::from_chars(body.data(), body.data() + body.size(), number);
  sim_.log("{} gets message {}{}", name_, number, delivery.redelivered ? " again" : "");
  if (received_.insert(number).second) has_kept_order_ &= number == *received_.rbegin();
  if (!delivery.redelivered) has_unflagged_repeat_ |= !unflagged_.insert(number).second;
  last_tag_ = delivery.delivery_tag;
  if (acks_) wire_->send(channel, amqp::BasicAck{.delivery_tag = delivery.delivery_tag});
}

void ScriptedClient::on_protocol_error(std::string_view what) {
  sim_.fail("the server follows the protocol", "{} received {}", name_, what);
}

}  // namespace warren::sim::multi_node
