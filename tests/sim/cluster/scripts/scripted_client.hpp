// A client that does only what a scenario tells it, on one channel in confirm mode, and records what it receives.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "tests/sim/client/wire.hpp"
#include "tests/sim/cluster/connection.hpp"

namespace warren::sim::multi_node {

// Every cancellation and close is a violation, and so is a nack unless the scenario expects it.
class ScriptedClient final : public Connection, WireListener {
 public:
  // `write_bytes_max`: the most that one call of take_output() returns.
  ScriptedClient(SimContext& sim, std::string name, std::size_t write_bytes_max)
      : sim_(sim), name_(std::move(name)), write_bytes_max_(write_bytes_max) {}

  void connect(MemberIndex at, SessionId session) override;
  void on_disconnect() override;
  void on_bytes(std::string_view bytes, const Member&, const broker::Catalog&, Micros) override;
  std::string take_output() override;
  void act(const Member&) override {}

  bool is_open() const { return is_open_; }
  // Whether the last call of take_output() has left bytes to send.
  bool has_output() const { return !unsent_.empty(); }

  struct Publishes {
    std::string_view routing_key;
    std::size_t count = 1;
    std::size_t body_bytes = 0;  // at least those of the message's number
    std::string_view exchange = {};
    bool is_persistent = true;
    std::string key = {};              // for deduplication; empty: none
    std::string_view expiration = {};  // empty: none
  };
  // The messages of a client are numbered from 0, in the order of publishing. Requires: is_open().
  void publish(const Publishes& publishes);
  std::size_t published() const { return published_; }
  bool is_confirmed() const { return unconfirmed_.empty(); }
  bool is_confirmed(std::size_t number) const { return number < published_ && !unconfirmed_.contains(number + 1); }
  // From now on, a nack answers a publish like a confirm, and is counted.
  void expect_nacks() { are_nacks_expected_ = true; }
  std::size_t nacks() const { return nacked_.size(); }
  bool is_nacked(std::size_t number) const { return nacked_.contains(number + 1); }
  // From now on, connection.close ends the client, and is no violation.
  void expect_close() { is_close_expected_ = true; }
  // From now on, channel.close ends the client, and is no violation.
  void expect_refusal() { is_refusal_expected_ = true; }

  // Closes the channel and opens it again, without confirms and without waiting. Requires: is_open().
  void reopen_channel() {
    wire_->send(kChannel, amqp::ChannelClose{.reply_code = 200});
    wire_->send(kChannel, amqp::ChannelOpen{});
  }
  // Declares a classic queue. Requires: is_open().
  void declare(std::string_view queue, bool is_durable = true);
  bool has_declared() const { return has_declared_; }
  // Deletes a queue. Requires: is_open().
  void remove(std::string_view queue, bool if_empty = false) {
    wire_->send(kChannel, amqp::QueueDelete{.queue = queue, .if_empty = if_empty});
  }
  void purge(std::string_view queue) { wire_->send(kChannel, amqp::QueuePurge{.queue = queue}); }

  // Requires: is_open().
  void consume(std::string_view queue, bool acks = true);
  void read_stream(std::string_view stream);
  // Acks all deliveries so far, and each later one. Requires: it has received one, and acked none.
  void start_acking();
  // The number of different messages that it has received.
  std::size_t received() const { return received_.size(); }
  bool has_received(std::size_t number) const { return received_.contains(number); }
  // Whether a message has arrived twice without the redelivered flag.
  bool has_unflagged_repeat() const { return has_unflagged_repeat_; }
  // Whether the first deliveries of all messages had ascending numbers.
  bool has_kept_order() const { return has_kept_order_; }

 private:
  static constexpr ChannelNumber kChannel = 1;

  void on_method(ChannelNumber channel, const amqp::Method& method) override;
  void on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;
  void settle(std::uint64_t sequence, bool is_multiple, bool is_nack);

  SimContext& sim_;
  const std::string name_;
  const std::size_t write_bytes_max_;
  std::optional<Wire> wire_;
  std::string unsent_;  // taken from wire_, and not yet from this client
  std::size_t published_ = 0;
  std::set<std::uint64_t> unconfirmed_;  // sequence numbers
  std::set<std::uint64_t> nacked_;       // likewise
  std::uint64_t last_tag_ = 0;
  std::set<std::size_t> received_;
  std::set<std::size_t> unflagged_;  // the messages that have arrived without the redelivered flag
  bool is_open_ = false;
  bool are_nacks_expected_ = false;
  bool is_close_expected_ = false;
  bool is_refusal_expected_ = false;
  bool has_declared_ = false;
  bool acks_ = true;
  bool has_unflagged_repeat_ = false;
  bool has_kept_order_ = true;
};

}  // namespace warren::sim::multi_node
