// A client of the mix `retries`: it reconnects after any failure, and resends everything that was not confirmed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/rng.hpp"
#include "tests/sim/client/wire.hpp"
#include "tests/sim/cluster/connection.hpp"
#include "tests/sim/cluster/retries/retry_ledger.hpp"

namespace warren::sim::multi_node {

class RetryClient final : public Connection, WireListener {
 public:
  enum class Role : std::uint8_t {
    idle,
    publisher,  // sends new messages and retries
    finisher,   // only sends retries
    consumer,
  };

  // `uses_message_id`: the key is that property instead of a header. Requires: the ledger outlives this.
  RetryClient(SimContext& sim, RetryLedger& ledger, std::uint64_t seed, bool uses_message_id)
      : sim_(sim), ledger_(ledger), rng_(seed), uses_message_id_(uses_message_id) {}

  void connect(MemberIndex at, SessionId session) override;
  void on_disconnect() override;
  void on_bytes(std::string_view bytes, const Member&, const broker::Catalog&, Micros) override { wire_->feed(bytes); }
  std::string take_output() override;
  void act(const Member&) override;

  void set_role(Role role) { role_ = role; }
  // Sends the message again, even if it was confirmed.
  void resend(std::size_t message, bool is_persistent) { unsent_.push_back({message, is_persistent}); }
  bool is_confirmed() const { return unsent_.empty() && unconfirmed_.empty(); }

 private:
  static constexpr ChannelNumber kChannel = 1;
  struct Unsent {
    std::size_t message = 0;
    bool is_persistent = true;
  };

  void on_method(ChannelNumber channel, const amqp::Method& method) override;
  void on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;
  void add_messages();
  void send(const Unsent& unsent);
  void on_answer(std::uint64_t tag, bool multiple, bool is_ack);
  void retry(std::size_t attempt) { resend(ledger_.attempt(attempt).message, ledger_.attempt(attempt).is_persistent); }

  SimContext& sim_;
  RetryLedger& ledger_;
  Rng rng_;
  const bool uses_message_id_;
  Role role_ = Role::idle;
  std::optional<Wire> wire_;
  std::deque<Unsent> unsent_;
  std::map<std::uint64_t, std::size_t> unconfirmed_;  // the attempts, by sequence number
  std::uint64_t last_sequence_ = 0;
  Micros next_send_at_ = 0;
  bool is_open_ = false;
  bool is_closing_ = false;
  bool is_consuming_ = false;
};

}  // namespace warren::sim::multi_node
