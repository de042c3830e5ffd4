#include "tests/sim/cluster/retries/retry_client.hpp"

#include <charconv>
#include <utility>
#include <variant>

#include "amqp/properties.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr std::size_t kRetriedInFlightMax = 30;
constexpr Micros kPauseAfterNack = 200 * kMilli;

}  // namespace

void RetryClient::connect(MemberIndex at, SessionId session) {
  session_ = session;
  at_ = at;
  last_sequence_ = 0;
  is_open_ = is_closing_ = is_consuming_ = false;
  wire_.emplace(static_cast<WireListener&>(*this)).send_header();
  sim_.log("a client of {} connects to n{}", ledger_.queue(), at + 1);
}

void RetryClient::on_disconnect() {
  session_ = {};
  // A publisher may return only after further failovers. The end of the run resends its messages.
  if (role_ == Role::publisher && rng_.one_in(2)) return unconfirmed_.clear();
  for (const auto& [sequence, attempt] : std::exchange(unconfirmed_, {})) retry(attempt);
}

std::string RetryClient::take_output() { return std::string(std::exchange(wire_->out(), {}).view()); }

void RetryClient::act(const Member&) {
  if (!is_open_ || is_closing_) return;
  if (role_ == Role::consumer && !std::exchange(is_consuming_, true))
    wire_->send(kChannel, amqp::BasicConsume{.queue = ledger_.queue()});
  if (role_ == Role::publisher && unsent_.empty() && unconfirmed_.size() < kRetriedInFlightMax) add_messages();
  for (; !unsent_.empty() && sim_.now >= next_send_at_; unsent_.pop_front()) send(unsent_.front());
}

void RetryClient::add_messages() {
  if (rng_.one_in(2)) return;
  // An application may repeat a message at any time: while the first attempt is on its way, or long after its ack.
  if (ledger_.promises().remembers_confirmed && ledger_.messages() != 0 && rng_.one_in(3))
    return resend(rng_.one_in(2) ? ledger_.messages() - 1 : rng_.below(ledger_.messages()), true);
  const std::size_t message = ledger_.add_message();
  if (rng_.one_in(6)) resend(message, false);
  if (unsent_.empty() || rng_.one_in(2)) resend(message, true);
}

void RetryClient::send(const Unsent& unsent) {
  const std::size_t attempt = ledger_.add_attempt(unsent.message, unsent.is_persistent);
  const std::string key = fmt::format("k{}", ledger_.attempt(attempt).key);
  amqp::Properties properties;
  if (unsent.is_persistent) properties.delivery_mode = amqp::kPersistent;
  if (uses_message_id_)
    properties.message_id = key;
  else
    properties.headers.set("x-deduplication-header", std::string_view(key));
  properties.has_headers = !uses_message_id_;
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  std::string body = std::to_string(attempt);
  body.resize(body.size() + (rng_.one_in(20) ? broker::Message::kLargeBytes : rng_.below(300)), ' ');
  wire_->publish(kChannel, {.routing_key = ledger_.queue()}, encoded.view(), body);
  unconfirmed_.emplace(++last_sequence_, attempt);
}

void RetryClient::on_answer(std::uint64_t tag, bool multiple, bool is_ack) {
  const auto end = unconfirmed_.upper_bound(tag);
  for (auto at = unconfirmed_.lower_bound(multiple ? 0 : tag); at != end; at = unconfirmed_.erase(at))
    is_ack ? ledger_.on_confirmed(at->second) : retry(at->second);
  if (!is_ack) next_send_at_ = sim_.now + kPauseAfterNack;
}

void RetryClient::on_method(ChannelNumber, const amqp::Method& method) {
  using namespace amqp;
  if (std::holds_alternative<ConnectionClose>(method)) {
    is_closing_ = true;
    wire_->send(0, ConnectionCloseOk{});
  } else if (std::holds_alternative<ConnectionStart>(method)) {
    const Table capabilities{{{"consumer_cancel_notify", true}}};
    wire_->send(0, ConnectionStartOk{.client_properties = {{{"capabilities", capabilities}}},
                                     .mechanism = "PLAIN",
                                     .response = std::string_view("\0guest\0guest", 12),
                                     .locale = "en_US"});
  } else if (!is_open_) {
    is_open_ = wire_->continue_opening(method, kChannel);
    if (is_open_) wire_->send(kChannel, ConfirmSelect{.nowait = true});
  } else if (std::holds_alternative<ChannelClose>(method) || std::holds_alternative<BasicCancel>(method)) {
    if (!std::exchange(is_closing_, true)) wire_->send(0, ConnectionClose{});
  } else if (const auto* nack = std::get_if<BasicNack>(&method)) {
    on_answer(nack->delivery_tag, nack->multiple, false);
  } else if (const auto* ack = std::get_if<BasicAck>(&method)) {
    on_answer(ack->delivery_tag, ack->multiple, true);
  }
}

void RetryClient::on_content(ChannelNumber channel, const amqp::Method& method, std::string_view,
                             std::string_view body) {
  std::size_t attempt = 0;
  std::from_chars(body.data(), body.data() + body.size(), attempt);
  ledger_.on_received(attempt, std::get<amqp::BasicDeliver>(method).redelivered);
  if (!is_closing_)
    wire_->send(channel, amqp::BasicAck{.delivery_tag = std::get<amqp::BasicDeliver>(method).delivery_tag});
}

void RetryClient::on_protocol_error(std::string_view what) {
  sim_.fail("the server follows the protocol", "a client of {} received {}", ledger_.queue(), what);
}

}  // namespace warren::sim::multi_node
