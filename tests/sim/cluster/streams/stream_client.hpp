// A client of one stream, with one channel. It publishes with confirms, and reads from any offset.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/rng.hpp"
#include "tests/sim/client/wire.hpp"
#include "tests/sim/cluster/connection.hpp"
#include "tests/sim/cluster/streams/stream_checks.hpp"

namespace warren::sim::multi_node {

class StreamClient final : public Connection, WireListener {
 public:
  StreamClient(SimContext& sim, StreamChecks& checks, std::size_t number, std::uint64_t seed)
      : sim_(sim), checks_(checks), number_(number), rng_(seed) {}

  void connect(MemberIndex at, SessionId session) override;
  void on_disconnect() override { session_ = {}; }
  void on_bytes(std::string_view bytes, const Member&, const broker::Catalog&, Micros) override { wire_->feed(bytes); }
  std::string take_output() override;
  void act(const Member& server) override;

  const StreamChecks& checks() const { return checks_; }
  // From now on it publishes nothing and keeps its consumer. A new consumer starts at the first offset.
  void settle() { is_settling_ = true; }
  // Whether it waits for nothing, and has no message below `end` to read.
  bool has_reached(std::uint64_t end) const;

 private:
  enum class State : std::uint8_t { opening, idle, waiting };
  struct ChannelState {
    State state = State::opening;
    bool is_reading = false;
    std::optional<std::uint64_t> next_offset = {};  // none: the stream chooses it
    std::uint64_t unacked_tag = 0;                  // the last one; 0: none
    std::uint64_t published = 0;
    std::optional<std::size_t> last_message = {};
    std::map<std::uint64_t, std::size_t> unconfirmed = {};  // by sequence number
  };

  void on_method(ChannelNumber channel, const amqp::Method& method) override;
  void on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;
  void publish();
  void consume();
  void on_confirm(std::uint64_t tag, bool multiple, bool is_ack);

  SimContext& sim_;
  StreamChecks& checks_;
  std::size_t number_;
  Rng rng_;
  std::optional<Wire> wire_;
  ChannelState channel_;
  bool is_settling_ = false;
};

}  // namespace warren::sim::multi_node
