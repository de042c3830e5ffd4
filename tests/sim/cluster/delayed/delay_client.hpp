// A client that publishes to the delayed exchange with confirms, and consumes from one of its queues.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/rng.hpp"
#include "tests/sim/client/wire.hpp"
#include "tests/sim/cluster/connection.hpp"
#include "tests/sim/cluster/delayed/delay_checks.hpp"

namespace warren::sim::multi_node {

class DelayClient final : public Connection, WireListener {
 public:
  DelayClient(SimContext& sim, DelayChecks& checks, std::size_t target, std::uint64_t seed)
      : sim_(sim), checks_(checks), target_(target), rng_(seed) {}

  void connect(MemberIndex at, SessionId session) override;
  void on_disconnect() override { session_ = {}; }
  void on_bytes(std::string_view bytes, const Member&, const broker::Catalog&, Micros) override { wire_->feed(bytes); }
  std::string take_output() override { return std::string(std::exchange(wire_->out(), {}).view()); }
  void act(const Member& server) override;

  // From now on it only consumes.
  void stop_publishing() { publishes_ = false; }

 private:
  struct ChannelState {
    bool is_open = false;
    bool is_consuming = false;
    std::uint64_t unacked_tag = 0;  // the last one; 0: none
    std::uint64_t published = 0;
    std::map<std::uint64_t, std::size_t> unconfirmed = {};  // by sequence number
  };

  void on_method(ChannelNumber channel, const amqp::Method& method) override;
  void on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;
  void publish();
  void on_confirm(std::uint64_t tag, bool multiple, bool is_ack);

  SimContext& sim_;
  DelayChecks& checks_;
  std::size_t target_;  // in kDelayTargets
  Rng rng_;
  std::optional<Wire> wire_;
  ChannelState channel_;
  bool publishes_ = true;
};

}  // namespace warren::sim::multi_node
