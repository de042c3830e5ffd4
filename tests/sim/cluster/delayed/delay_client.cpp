#include "tests/sim/cluster/delayed/delay_client.hpp"

#include <charconv>
#include <variant>

#include "amqp/properties.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr ChannelNumber kDelayChannel = 1;
// Longer than the time for which a delayed queue reads ahead, so that messages are paged out.
constexpr std::uint64_t kLongDelayMax_ms = 8000;
constexpr std::uint64_t kShortDelayMax_ms = 300;
constexpr std::uint64_t kDelayPaddingMax = 400;

}  // namespace

void DelayClient::connect(MemberIndex at, SessionId session) {
  session_ = session;
  at_ = at;
  channel_ = {};
  wire_.emplace(static_cast<WireListener&>(*this)).send_header();
  sim_.log("l{} connects to n{}", target_, at + 1);
}

void DelayClient::act(const Member&) {
  if (!channel_.is_open) return;
  if (const std::uint64_t tag = std::exchange(channel_.unacked_tag, 0); tag != 0)
    wire_->send(kDelayChannel, amqp::BasicAck{.delivery_tag = tag, .multiple = true});
  if (publishes_ && rng_.one_in(3)) return publish();
  if (!std::exchange(channel_.is_consuming, true))
    wire_->send(kDelayChannel, amqp::BasicConsume{.queue = kDelayTargets[target_]});
}

void DelayClient::publish() {
  const auto delay_ms =
      static_cast<std::int32_t>(1 + rng_.below(rng_.one_in(2) ? kLongDelayMax_ms : kShortDelayMax_ms));
  const std::size_t message = checks_.on_published(delay_ms * kMilli);
  channel_.unconfirmed[++channel_.published] = message;
  amqp::Properties properties{.has_headers = true, .headers = {{{"x-delay", delay_ms}}}};
  if (rng_.one_in(2)) properties.delivery_mode = amqp::kPersistent;
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  sim_.log("l{} publishes {} with a delay of {} ms", target_, message, delay_ms);
  wire_->publish(kDelayChannel, {.exchange = kDelayExchange, .routing_key = ""}, encoded.view(),
                 fmt::format("{}{}", message, std::string(rng_.below(kDelayPaddingMax), '.')));
}

void DelayClient::on_method(ChannelNumber, const amqp::Method& method) {
  using namespace amqp;
  if (std::holds_alternative<ConnectionClose>(method)) {
    wire_->send(0, ConnectionCloseOk{});
  } else if (wire_->continue_opening(method, kDelayChannel)) {
    channel_.is_open = true;
    wire_->send(kDelayChannel, ConfirmSelect{.nowait = true});
    wire_->send(kDelayChannel, BasicQos{.prefetch_count = static_cast<std::uint16_t>(4 + rng_.below(20))});
  } else if (const auto* ack = std::get_if<BasicAck>(&method)) {
    on_confirm(ack->delivery_tag, ack->multiple, true);
  } else if (const auto* nack = std::get_if<BasicNack>(&method)) {
    on_confirm(nack->delivery_tag, nack->multiple, false);
  } else if (std::holds_alternative<BasicCancel>(method)) {
    channel_.is_consuming = false;
  } else if (std::holds_alternative<ChannelClose>(method)) {
    channel_ = {};
    wire_->send(kDelayChannel, ChannelCloseOk{});
    wire_->send(kDelayChannel, ChannelOpen{});
  }
}

void DelayClient::on_confirm(std::uint64_t tag, bool multiple, bool is_ack) {
  auto& open = channel_.unconfirmed;
  for (auto at = multiple ? open.begin() : open.find(tag); at != open.end() && at->first <= tag; at = open.erase(at)) {
    sim_.log("l{}: {} is {}", target_, at->second, is_ack ? "confirmed" : "nacked");
    if (is_ack) checks_.on_confirmed(at->second);
  }
}

void DelayClient::on_content(ChannelNumber, const amqp::Method& method, std::string_view, std::string_view body) {
  std::size_t message = 0;
  std::from_chars(body.data(), body.data() + body.size(), message);
  sim_.log("l{} gets {}", target_, message);
  channel_.unacked_tag = std::get<amqp::BasicDeliver>(method).delivery_tag;
  checks_.on_delivered(message, target_);
}

void DelayClient::on_protocol_error(std::string_view what) {
  sim_.fail("the server follows the protocol", "l{} received {}", target_, what);
}

}  // namespace warren::sim::multi_node
