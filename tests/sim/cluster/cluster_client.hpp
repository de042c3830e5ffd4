// A client of a simulated cluster, with one connection, one channel and one open request. Declares queues, publishes
// with confirms, gets, consumes and acks; at the end it drains the queues.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/client/wire.hpp"
#include "tests/sim/cluster/cluster_checks.hpp"
#include "tests/sim/cluster/connection.hpp"
#include "tests/sim/cluster/mirrors/mirror_checks.hpp"
#include "tests/sim/cluster/quorum/quorum_work.hpp"

namespace warren::sim::multi_node {

class ClusterClient final : public Connection, WireListener {
 public:
  // `mirrors`: null in the mix without mirrored queues. `quorum`: null without quorum queues.
  ClusterClient(SimContext& sim, ClusterChecks& checks, MirrorChecks* mirrors, std::uint32_t number, std::uint64_t seed,
                QuorumWork* quorum)
      : sim_(sim), checks_(checks), mirrors_(mirrors), quorum_(quorum), number_(number), rng_(seed) {}

  void connect(MemberIndex at, SessionId session) override;
  void on_disconnect() override;
  void on_bytes(std::string_view bytes, const Member& server, const broker::Catalog& catalog,
                Micros disc_seen_at) override;
  std::string take_output() override;
  void act(const Member& server) override;

  // From now on it only drains these queues.
  void drain(std::vector<std::size_t> queues);
  // Does nothing if the client waits for a reply.
  void publish_burst(const Member& server, std::size_t queue, int messages);
  bool drained() const { return draining_ && queues_left_.empty(); }
  // Sends no new requests, but still waits for replies.
  void stop_requests() { stopped_ = true; }
  // Whether a reply or a confirm is missing.
  bool is_waiting() const { return state_ == State::waiting || !unconfirmed_.empty(); }
  // Whether a publish is neither confirmed nor nacked.
  bool has_unconfirmed() const { return !unconfirmed_.empty(); }
  // When it sent the open request, if any.
  std::optional<Micros> waiting_since() const {
    return state_ == State::waiting ? std::optional(requested_at_) : std::nullopt;
  }
  // When it published the oldest unconfirmed message, if any.
  std::optional<Micros> unconfirmed_since() const {
    return unconfirmed_.empty() ? std::nullopt : std::optional(unconfirmed_.begin()->second.at);
  }
  // The exclusive queue of its connection, if the declaration was committed.
  std::optional<std::size_t> exclusive_queue() const;
  const std::set<std::size_t>& unacked() const { return unacked_; }
  std::string describe_state() const;

 private:
  enum class State : std::uint8_t { disconnected, opening, idle, waiting };

  void on_method(ChannelNumber channel, const amqp::Method& method) override;
  void on_content(ChannelNumber channel, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;
  void handshake(const amqp::Method& method);
  void declare(const Member& server);
  void declare_exclusive(const Member& server);
  void start_request();
  std::optional<std::size_t> choose_dead_letter_target(amqp::Table& arguments);
  void publish(const Member& server);
  void publish_to(const Member& server, std::size_t queue);
  void get();
  void consume();
  void ack_one();
  void on_message(std::size_t message, std::uint64_t tag, bool redelivered, bool consumed);
  void forget_channel();
  std::optional<std::size_t> read(std::string_view body, std::optional<std::size_t> queue);
  bool is_replaced_owner(std::size_t queue) const;
  void confirm(std::uint64_t tag, bool multiple, bool good);
  void on_queue_gone();
  std::size_t random_entity();

  SimContext& sim_;
  ClusterChecks& checks_;
  MirrorChecks* mirrors_;
  QuorumWork* quorum_;
  const Member* server_ = nullptr;            // during on_bytes()
  const broker::Catalog* catalog_ = nullptr;  // likewise
  Micros disc_seen_at_ = 0;
  std::uint32_t number_;
  Rng rng_;
  std::optional<Wire> wire_;
  State state_ = State::disconnected;
  std::uint32_t declared_ = 0;
  std::optional<std::size_t> requested_queue_;  // the queue of the open request
  bool declaring_ = false;
  Micros requested_at_ = 0;
  std::uint64_t published_ = 0;  // on this channel
  struct Unconfirmed {
    std::size_t message = 0;
    Micros at = 0;
  };
  std::map<std::uint64_t, Unconfirmed> unconfirmed_;  // by delivery tag
  std::optional<std::size_t> exclusive_;              // requested on this connection
  std::set<std::size_t> unacked_;
  std::map<std::uint64_t, std::size_t> consumer_unacked_;  // deliveries to its consumer, by delivery tag
  std::optional<std::size_t> consumed_queue_;              // the current or last one
  bool consuming_ = false;
  std::uint64_t connections_ = 0;
  bool stopped_ = false;
  bool draining_ = false;
  std::vector<std::size_t> queues_left_;
};

}  // namespace warren::sim::multi_node
