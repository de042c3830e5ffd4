#include "tests/sim/cluster/partitions/key_client.hpp"

#include <algorithm>
#include <charconv>
#include <utility>
#include <variant>

#include "amqp/properties.hpp"
#include "broker/definitions/slots.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr ChannelNumber kKeyChannel = 1;
constexpr std::string_view kConsumerTag = "c";
// So that messages are paged out.
constexpr std::uint64_t kKeyPaddingMax = 200;

}  // namespace

void KeyClient::connect(MemberIndex at, SessionId session) {
  session_ = session;
  at_ = at;
  wire_.emplace(static_cast<WireListener&>(*this));
  state_ = State::opening;
  wire_->send_header();
  sim_.log("g{} connects to n{}", number_, at + 1);
}

void KeyClient::on_disconnect() {
  sim_.log("g{} loses its connection", number_);
  forget_channel();
  session_ = {};
}

void KeyClient::forget_channel() {
  for (const auto& [tag, one] : std::exchange(unacked_, {})) checks_.on_released(one.message, one.receiver, false);
  open_.clear();
  published_ = consumer_ = 0;
  state_ = State::opening;
}

std::string KeyClient::take_output() {
  std::string output(wire_->out().view());
  wire_->out().clear();
  return output;
}

// ---- actions ----

template <class Method>
void KeyClient::request(const Method& method) {
  state_ = State::waiting;
  wire_->send(kKeyChannel, method);
}

void KeyClient::act(const Member&) {
  if (state_ != State::idle) return;
  if (is_draining_ && is_transactional_) return request(amqp::ChannelClose{.reply_code = 200});
  if (is_draining_) {
    if (!unacked_.empty()) release(unacked_.rbegin()->first, true, true);
    return consumer_ == 0 ? toggle_consumer() : void();
  }
  if (is_transactional_) return rng_.one_in(3) ? request(amqp::TxCommit{}) : publish();
  const std::uint64_t dice = rng_.below(20);
  if (dice == 0 || (dice < 6 && consumer_ == 0)) return toggle_consumer();
  if (dice == 1) return request(amqp::BasicGet{.queue = kKeyedQueue});
  if (dice < 8)
    for (std::uint64_t left = 1 + rng_.below(4); left > 0; --left) publish();
  if (unacked_.empty() || dice < 5) return;
  const std::uint64_t tag =
      std::next(unacked_.begin(), static_cast<std::ptrdiff_t>(rng_.below(unacked_.size())))->first;
  release(rng_.one_in(2) ? tag : unacked_.rbegin()->first, !rng_.one_in(3), !rng_.one_in(8));
}

void KeyClient::publish() {
  const std::string key = rng_.one_in(10) ? "" : key_name(rng_.below(kKeys));
  const std::size_t message = checks_.on_published(channel_, key);
  open_.emplace(++published_, message);
  amqp::Properties properties{.has_headers = !key.empty(), .delivery_mode = amqp::kPersistent};
  if (!key.empty()) properties.headers.set(broker::kPartitionKeyHeader, std::string_view(key));
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  sim_.log("g{} publishes {} of key {} (slot {})", number_, message, key, broker::key_slot(key));
  wire_->publish(kKeyChannel, {.exchange = "", .routing_key = kKeyedQueue}, encoded.view(),
                 fmt::format("{}{}", message, std::string(rng_.below(kKeyPaddingMax), '.')));
}

void KeyClient::toggle_consumer() {
  if (consumer_ != 0) {
    sim_.log("g{} cancels", number_);
    return request(amqp::BasicCancel{.consumer_tag = kConsumerTag});
  }
  consumer_ = checks_.new_party();
  sim_.log("g{} consumes as {}, prefetch {}", number_, consumer_, prefetch_);
  request(amqp::BasicConsume{.queue = kKeyedQueue, .consumer_tag = kConsumerTag});
}

void KeyClient::release(std::uint64_t tag, bool multiple, bool is_acked) {
  for (auto at = multiple ? unacked_.begin() : unacked_.find(tag); at != unacked_.end() && at->first <= tag;) {
    sim_.log("g{} {} {}", number_, is_acked ? "acks" : "requeues", at->second.message);
    checks_.on_released(at->second.message, at->second.receiver, is_acked);
    at = unacked_.erase(at);
  }
  if (is_acked) return wire_->send(kKeyChannel, amqp::BasicAck{.delivery_tag = tag, .multiple = multiple});
  wire_->send(kKeyChannel, amqp::BasicNack{.delivery_tag = tag, .multiple = multiple, .requeue = true});
}

// ---- replies ----

void KeyClient::handshake(const amqp::Method& method) {
  if (wire_->continue_opening(method, kKeyChannel)) start_channel();
}

void KeyClient::start_channel() {
  constexpr std::uint16_t kPrefetches[] = {0, 1, 3, 10};
  channel_ = checks_.new_party();
  prefetch_ = kPrefetches[rng_.below(std::size(kPrefetches))];
  is_transactional_ = !is_draining_ && rng_.one_in(8);
  is_transactional_ ? wire_->send(kKeyChannel, amqp::TxSelect{}) : wire_->send(kKeyChannel, amqp::ConfirmSelect{});
  request(amqp::BasicQos{.prefetch_count = prefetch_, .global = rng_.one_in(4)});
}

void KeyClient::on_method(ChannelNumber, const amqp::Method& method) {
  using namespace amqp;
  if (state_ == State::opening) return handshake(method);
  if (const auto* ack = std::get_if<BasicAck>(&method)) return on_confirm(ack->delivery_tag, ack->multiple, true);
  if (const auto* nack = std::get_if<BasicNack>(&method)) return on_confirm(nack->delivery_tag, nack->multiple, false);
  if (std::holds_alternative<TxCommitOk>(method)) on_confirm(published_, true, true);
  if (std::holds_alternative<BasicCancelOk>(method)) consumer_ = 0;
  if (std::holds_alternative<ConnectionClose>(method)) return wire_->send(0, ConnectionCloseOk{});
  const auto* close = std::get_if<ChannelClose>(&method);
  if (close != nullptr) {
    sim_.log("g{} is refused: {}", number_, close->reply_text);
    on_confirm(published_, true, false);
    wire_->send(kKeyChannel, ChannelCloseOk{});
  }
  if (close != nullptr || std::holds_alternative<ChannelCloseOk>(method)) {
    forget_channel();
    return wire_->send(kKeyChannel, ChannelOpen{});
  }
  if (!std::holds_alternative<TxSelectOk>(method) && !std::holds_alternative<ConfirmSelectOk>(method))
    state_ = State::idle;
}

void KeyClient::on_confirm(std::uint64_t tag, bool multiple, bool is_ack) {
  for (auto at = multiple ? open_.begin() : open_.find(tag); at != open_.end() && at->first <= tag;
       at = open_.erase(at))
    checks_.on_confirm(at->second, is_ack);
}

void KeyClient::on_content(ChannelNumber, const amqp::Method& method, std::string_view, std::string_view body) {
  std::size_t message = 0;
  std::from_chars(body.data(), body.data() + body.size(), message);
  const auto* got = std::get_if<amqp::BasicGetOk>(&method);
  const auto* delivered = std::get_if<amqp::BasicDeliver>(&method);
  const KeyChecks::Party receiver = got != nullptr ? channel_ : consumer_;
  const bool redelivered = got != nullptr ? got->redelivered : delivered->redelivered;
  if (got != nullptr) state_ = State::idle;
  sim_.log("g{} gets {} as {}{}", number_, message, receiver, redelivered ? ", redelivered" : "");
  unacked_.emplace(got != nullptr ? got->delivery_tag : delivered->delivery_tag, Unacked{message, receiver});
  checks_.on_delivered(message, receiver, redelivered);
  const auto held = std::ranges::count(unacked_, receiver, [](const auto& one) { return one.second.receiver; });
  if (delivered != nullptr && prefetch_ != 0 && held > prefetch_) checks_.on_prefetch_exceeded(receiver);
}

void KeyClient::on_protocol_error(std::string_view what) {
  sim_.fail("the server follows the protocol", "g{} received {}", number_, what);
}

}  // namespace warren::sim::multi_node
