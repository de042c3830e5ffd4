#include "tests/sim/cluster/streams/stream_client.hpp"

#include <algorithm>
#include <charconv>
#include <utility>
#include <variant>

#include "amqp/properties.hpp"
#include "broker/queue/stream/reader_arguments.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr ChannelNumber kStreamChannel = 1;
constexpr std::string_view kReaderTag = "r";
constexpr std::uint64_t kStreamPaddingMax = 400;
constexpr std::uint64_t kReaderPrefetchMax = 60;

}  // namespace

void StreamClient::connect(MemberIndex at, SessionId session) {
  session_ = session;
  at_ = at;
  channel_ = {};
  wire_.emplace(static_cast<WireListener&>(*this)).send_header();
  sim_.log("s{} connects to n{}", number_, at + 1);
}

std::string StreamClient::take_output() { return std::string(std::exchange(wire_->out(), {}).view()); }

bool StreamClient::has_reached(std::uint64_t end) const {
  return connected() && channel_.state == State::idle && channel_.is_reading && channel_.unconfirmed.empty() &&
         channel_.next_offset.value_or(end) >= end;
}

// ---- actions ----

void StreamClient::act(const Member&) {
  if (channel_.state != State::idle) return;
  if (const std::uint64_t tag = std::exchange(channel_.unacked_tag, 0); tag != 0)
    wire_->send(kStreamChannel, amqp::BasicAck{.delivery_tag = tag, .multiple = true});
  if (!channel_.is_reading) return consume();
  if (is_settling_) return;
  if (rng_.one_in(4))
    for (std::uint64_t left = 1 + rng_.below(3); left > 0; --left) publish();
  if (!rng_.one_in(40)) return;
  channel_.state = State::waiting;
  wire_->send(kStreamChannel, amqp::BasicCancel{.consumer_tag = kReaderTag});
}

// Only a client that reads publishes: it knows that the stream exists, so a confirm is not that of an unroutable
// message.
void StreamClient::publish() {
  const std::size_t message = checks_.on_published(channel_.last_message);
  channel_.last_message = channel_.unconfirmed[++channel_.published] = message;
  ByteBuffer properties;
  amqp::encode_properties(rng_.one_in(2) ? amqp::Properties{.delivery_mode = amqp::kPersistent} : amqp::Properties{},
                          properties);
  sim_.log("s{} publishes {} to {}", number_, message, checks_.name());
  wire_->publish(kStreamChannel, {.exchange = "", .routing_key = checks_.name()}, properties.view(),
                 fmt::format("{}{}", message, std::string(rng_.below(kStreamPaddingMax), '.')));
}

void StreamClient::consume() {
  constexpr std::string_view kStarts[] = {"next", "last", "1s"};
  const std::uint64_t offset = is_settling_ ? 0 : rng_.one_in(2) ? checks_.end() : rng_.below(checks_.end() + 3);
  channel_.next_offset = is_settling_ || rng_.one_in(2) ? std::optional(offset) : std::nullopt;
  const amqp::Value start = channel_.next_offset ? amqp::Value(static_cast<std::int64_t>(offset))
                                                 : amqp::Value(kStarts[rng_.below(std::size(kStarts))]);
  sim_.log("s{} reads {} from {}", number_, checks_.name(), amqp::print(start));
  amqp::BasicConsume method{.queue = checks_.name(), .consumer_tag = kReaderTag};
  method.arguments.set(broker::kStreamOffsetArgument, start);
  channel_.state = State::waiting;
  wire_->send(kStreamChannel, method);
}

// ---- replies ----

void StreamClient::on_method(ChannelNumber, const amqp::Method& method) {
  using namespace amqp;
  if (std::holds_alternative<ConnectionClose>(method)) return wire_->send(0, ConnectionCloseOk{});
  if (channel_.state == State::opening) {
    if (!wire_->continue_opening(method, kStreamChannel)) return;
    channel_.state = State::waiting;
    wire_->send(kStreamChannel, ConfirmSelect{.nowait = true});
    return wire_->send(kStreamChannel,
                       BasicQos{.prefetch_count = static_cast<std::uint16_t>(3 + rng_.below(kReaderPrefetchMax))});
  }
  if (const auto* ack = std::get_if<BasicAck>(&method)) return on_confirm(ack->delivery_tag, ack->multiple, true);
  if (const auto* nack = std::get_if<BasicNack>(&method)) return on_confirm(nack->delivery_tag, nack->multiple, false);
  if (const auto* close = std::get_if<ChannelClose>(&method)) {
    sim_.log("s{} is refused: {}", number_, close->reply_text);
    channel_ = {};
    wire_->send(kStreamChannel, ChannelCloseOk{});
    return wire_->send(kStreamChannel, ChannelOpen{});
  }
  channel_.is_reading = std::holds_alternative<BasicConsumeOk>(method);
  if (std::holds_alternative<BasicCancel>(method)) return sim_.log("s{} is cancelled", number_);
  channel_.state = State::idle;
}

void StreamClient::on_confirm(std::uint64_t tag, bool multiple, bool is_ack) {
  std::erase_if(channel_.unconfirmed, [&](const auto& publish) {
    if (multiple ? publish.first > tag : publish.first != tag) return false;
    sim_.log("s{}: {} is {}", number_, publish.second, is_ack ? "confirmed" : "nacked");
    if (is_ack) checks_.on_confirmed(publish.second);
    return true;
  });
}

void StreamClient::on_content(ChannelNumber, const amqp::Method& method, std::string_view properties,
                              std::string_view body) {
  amqp::PropertiesView view;
  const auto header = amqp::scan_properties(properties, view)
                          ? amqp::find_in_table(view.headers, broker::kStreamOffsetArgument)
                          : std::nullopt;
  const auto& delivery = std::get<amqp::BasicDeliver>(method);
  if (!header || delivery.redelivered) return on_protocol_error("a redelivery, or a delivery without an offset");
  const auto offset = static_cast<std::uint64_t>(*amqp::as_integer(*header));
  std::size_t message = 0;
  std::from_chars(body.data(), body.data() + body.size(), message);
  sim_.log("s{} gets {} at offset {}", number_, message, offset);
  channel_.unacked_tag = delivery.delivery_tag;
  checks_.on_delivered(message, offset, std::exchange(channel_.next_offset, offset + 1));
}

void StreamClient::on_protocol_error(std::string_view what) {
  sim_.fail("the server follows the protocol", "s{} received {}", number_, what);
}

}  // namespace warren::sim::multi_node
