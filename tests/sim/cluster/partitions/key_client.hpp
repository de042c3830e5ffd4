// A client of the partitioned queue, with one channel. It publishes with confirms or in transactions, consumes and
// gets, and acks and requeues in any order.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/client/wire.hpp"
#include "tests/sim/cluster/connection.hpp"
#include "tests/sim/cluster/partitions/key_checks.hpp"

namespace warren::sim::multi_node {

class KeyClient final : public Connection, WireListener {
 public:
  static constexpr std::uint64_t kKeys = 12;
  static std::string key_name(std::uint64_t number) { return fmt::format("k{}", number); }

  KeyClient(SimContext& sim, KeyChecks& checks, std::size_t number, std::uint64_t seed)
      : sim_(sim), checks_(checks), number_(number), rng_(seed) {}

  void connect(MemberIndex at, SessionId session) override;
  void on_disconnect() override;
  void on_bytes(std::string_view bytes, const Member&, const broker::Catalog&, Micros) override { wire_->feed(bytes); }
  std::string take_output() override;
  void act(const Member& server) override;

  // From now on it only consumes and acks.
  void drain() { is_draining_ = true; }
  // Whether it consumes, and waits for nothing.
  bool is_settled() const { return state_ == State::idle && consumer_ != 0 && open_.empty() && unacked_.empty(); }

 private:
  enum class State : std::uint8_t { opening, idle, waiting };
  struct Unacked {
    std::size_t message = 0;
    KeyChecks::Party receiver = 0;
  };

  void on_method(ChannelNumber channel, const amqp::Method& method) override;
  void on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;
  void handshake(const amqp::Method& method);
  void start_channel();
  void forget_channel();
  void publish();
  void toggle_consumer();
  void release(std::uint64_t tag, bool multiple, bool is_acked);
  void on_confirm(std::uint64_t tag, bool multiple, bool is_ack);
  template <class Method>
  void request(const Method& method);

  SimContext& sim_;
  KeyChecks& checks_;
  std::size_t number_;
  Rng rng_;
  std::optional<Wire> wire_;
  State state_ = State::opening;
  bool is_draining_ = false;
  bool is_transactional_ = false;  // such a channel only publishes
  std::uint16_t prefetch_ = 0;
  KeyChecks::Party channel_ = 0;
  KeyChecks::Party consumer_ = 0;  // zero: it does not consume
  std::uint64_t published_ = 0;
  std::map<std::uint64_t, std::size_t> open_;  // publishes, by sequence number
  std::map<std::uint64_t, Unacked> unacked_;   // by delivery tag
};

}  // namespace warren::sim::multi_node
