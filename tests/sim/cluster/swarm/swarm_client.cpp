#include "tests/sim/cluster/swarm/swarm_client.hpp"

#include <algorithm>

namespace warren::sim::multi_node::swarm {

void SwarmClient::connect(MemberIndex at, SessionId session) {
  session_ = session;
  at_ = at;
  wire_.emplace(static_cast<WireListener&>(*this));
  wire_->send_header();
  shared_.sim.log("{} connects to n{}", name_, at + 1);
}

void SwarmClient::on_disconnect() {
  if (connected()) shared_.sim.log("{} loses its connection", name_);
  session_ = {};
  is_open_ = false;
  channels_.clear();
}

void SwarmClient::on_bytes(std::string_view bytes, const Member& server, const broker::Catalog&, Micros) {
  server_ = &server;
  wire_->feed(bytes);
  server_ = nullptr;
}

std::string SwarmClient::take_output() {
  std::string output(wire_->out().view());
  wire_->out().clear();
  return output;
}

void SwarmClient::act(const Member& server) {
  if (!is_open_ || is_stopped_ || channel_count_ == 0) return;
  const auto number = static_cast<ChannelNumber>(1 + shared_.rng.below(channel_count_));
  const auto found = channels_.find(number);
  if (found == channels_.end() || found->second.is_closed()) return open_channel(number, std::nullopt);
  has_sent_request_ |= found->second.act(server);
}

void SwarmClient::open_channel(ChannelNumber number, std::optional<std::size_t> probed_queue) {
  channels_.erase(number);
  channels_.try_emplace(number, shared_, *wire_, fmt::format("{}/{}", name_, number), number, probed_queue);
}

std::string SwarmClient::unanswered() const {
  if (connected() && !is_open_) return name_ + ": the opening or closing of its connection";
  for (const auto& [number, channel] : channels_)
    if (std::string what = channel.unanswered(); !what.empty()) return what;
  return "";
}

std::string SwarmClient::probe_failure(std::size_t queue) const {
  if (!is_open_) return "it has lost its connection";
  const auto index = std::ranges::find(probed_queues_, queue) - probed_queues_.begin();
  return channels_.at(static_cast<ChannelNumber>(index + 1)).probe_failure();
}

void SwarmClient::on_connection_method(const amqp::Method& method) {
  constexpr std::string_view kGuestLogin{"\0guest\0guest", 12};
  if (std::holds_alternative<amqp::ConnectionStart>(method)) {
    const amqp::Table capabilities{{{"consumer_cancel_notify", true}, {"basic.nack", true}}};
    wire_->send(0, amqp::ConnectionStartOk{.client_properties = {{{"capabilities", capabilities}}},
                                           .mechanism = "PLAIN",
                                           .response = kGuestLogin,
                                           .locale = "en_US"});
  } else if (std::holds_alternative<amqp::ConnectionOpenOk>(method)) {
    is_open_ = true;
    for (std::size_t index = 0; index < probed_queues_.size(); ++index)
      open_channel(static_cast<ChannelNumber>(index + 1), probed_queues_[index]);
  } else if (const auto* close = std::get_if<amqp::ConnectionClose>(&method)) {
    shared_.sim.log("{} is closed: {}", name_, close->reply_text);
    ++shared_.counts[fmt::format("connections closed with {}", close->reply_code)];
    is_open_ = false;
    channels_.clear();
    wire_->send(0, amqp::ConnectionCloseOk{});
  } else {
    wire_->continue_opening(method, 0);
  }
}

void SwarmClient::on_method(ChannelNumber channel, const amqp::Method& method) {
  if (channel == 0) return on_connection_method(method);
  const auto found = channels_.find(channel);
  if (found == channels_.end() || found->second.is_closed()) return on_protocol_error("a method on a closed channel");
  found->second.on_method(method, *server_);
}

void SwarmClient::on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                             std::string_view body) {
  const auto found = channels_.find(channel);
  if (found == channels_.end() || found->second.is_closed()) return on_protocol_error("a message on a closed channel");
  found->second.on_content(method, properties, body);
}

void SwarmClient::on_protocol_error(std::string_view what) {
  shared_.sim.fail("the server follows the protocol", "{} received {}", name_, what);
}

}  // namespace warren::sim::multi_node::swarm
