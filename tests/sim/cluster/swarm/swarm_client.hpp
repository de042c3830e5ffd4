// A client of a swarm: one connection with a few channels.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/connection.hpp"
#include "tests/sim/cluster/swarm/swarm_channel.hpp"

namespace warren::sim::multi_node::swarm {

class SwarmClient final : public Connection, WireListener {
 public:
  // The client acts at random on this many channels, and opens a channel again that has ended.
  SwarmClient(Shared& shared, std::string name, ChannelNumber channels)
      : shared_(shared), name_(std::move(name)), channel_count_(channels) {}
  // The client opens one channel that probes each of these queues.
  SwarmClient(Shared& shared, std::string name, std::vector<std::size_t> probed_queues)
      : shared_(shared), name_(std::move(name)), probed_queues_(std::move(probed_queues)) {}

  void connect(MemberIndex at, SessionId session) override;
  void on_disconnect() override;
  void on_bytes(std::string_view bytes, const Member& server, const broker::Catalog& catalog,
                Micros disc_seen_at) override;
  std::string take_output() override;
  void act(const Member& server) override;

  // Returns whether act() has sent a request since the last call.
  bool take_request_sent() { return std::exchange(has_sent_request_, false); }
  // From now on the client sends no new request. Its consumers stay.
  void stop() { is_stopped_ = true; }
  bool is_stopped() const { return is_stopped_; }
  bool is_open() const { return is_open_; }
  // Returns something that the broker has not answered yet; empty: there is nothing.
  std::string unanswered() const;
  // Returns what has kept the client from using this queue; empty: nothing. Requires: it probes the queue, and nothing
  // is unanswered.
  std::string probe_failure(std::size_t queue) const;

 private:
  void on_method(ChannelNumber channel, const amqp::Method& method) override;
  void on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;
  void on_connection_method(const amqp::Method& method);
  void open_channel(ChannelNumber number, std::optional<std::size_t> probed_queue);

  Shared& shared_;
  std::string name_;
  ChannelNumber channel_count_ = 0;
  std::vector<std::size_t> probed_queues_;  // that at index i has the channel i + 1
  std::optional<Wire> wire_;
  const Member* server_ = nullptr;  // during on_bytes()
  std::map<ChannelNumber, SwarmChannel> channels_;
  bool is_open_ = false;  // between connection.open-ok and connection.close
  bool is_stopped_ = false;
  bool has_sent_request_ = false;
};

}  // namespace warren::sim::multi_node::swarm
