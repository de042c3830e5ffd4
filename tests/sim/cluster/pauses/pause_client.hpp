// The simplest client: it repeats nothing, and takes every nack, close and cancellation for a violation.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/client/wire.hpp"
#include "tests/sim/cluster/connection.hpp"
#include "tests/sim/cluster/pauses/pause_checks.hpp"

namespace warren::sim::multi_node {

class PauseClient final : public Connection, WireListener {
 public:
  PauseClient(SimContext& sim, PauseChecks& checks, std::size_t number, std::uint64_t seed)
      : sim_(sim), checks_(checks), number_(number), rng_(seed) {}

  void connect(MemberIndex at, SessionId session) override;
  void on_disconnect() override;
  void on_bytes(std::string_view bytes, const Member&, const broker::Catalog&, Micros) override { wire_->feed(bytes); }
  std::string take_output() override { return std::string(std::exchange(wire_->out(), {}).view()); }
  void act(const Member& server) override;

  // From now on it only reads its queues.
  void stop_publishing() { publishes_ = false; }
  // Whether it lacks a confirm, or the reply to a commit or a declaration.
  bool is_waiting() const { return !unconfirmed_.empty() || is_committing_ || is_declaring_; }

 private:
  // One channel for each use, so that a request that waits holds up nothing else.
  enum Use : ChannelNumber { kConfirming = 1, kPlain, kTransactional, kDeclaring, kGetting, kConsuming };

  void on_method(ChannelNumber channel, const amqp::Method& method) override;
  void on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;
  void open_channels();
  void publish(Use channel);
  void declare();
  void get();

  SimContext& sim_;
  PauseChecks& checks_;
  std::size_t number_;
  Rng rng_;
  std::optional<Wire> wire_;
  std::vector<std::size_t> polled_queues_;  // that it reads by basic.get
  std::set<std::uint64_t> unconfirmed_;
  std::uint64_t last_sequence_ = 0;
  bool is_open_ = false;
  bool is_committing_ = false;
  bool is_declaring_ = false;
  bool is_getting_ = false;
  bool publishes_ = true;
};

}  // namespace warren::sim::multi_node
