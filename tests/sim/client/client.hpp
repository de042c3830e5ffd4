// A simulated client. It connects, works on its channels by weighted random choice, checks the replies, disconnects and
// comes back.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/checks/checks.hpp"
#include "tests/sim/client/channel.hpp"
#include "tests/sim/client/wire.hpp"
#include "tests/sim/sim_context.hpp"
#include "tests/sim/workloads/mix.hpp"
#include "tests/sim/workloads/topology.hpp"
#include "tests/sim/world/world.hpp"

namespace warren::sim {

struct ClientPlan {
  std::uint32_t number = 0;
  std::uint32_t shard = 0;
  Weights weights;
  std::uint64_t seed = 0;
  Micros think_max = 10 * kMilli;
  std::uint64_t body_bytes_max = 200;
  std::uint64_t big_body_each = 0;
  std::uint64_t big_body_bytes_max = 0;
  std::uint64_t channels_max = 3;
  std::uint64_t no_ack_each = 5;
  std::uint16_t heartbeat_s = 0;
  bool lazy = false;              // rarely reads from its socket
  bool patient = false;           // acks rarely, so that prefetch limits are reached
  std::vector<QueueIndex> drain;  // consumes only these queues
};

class Client final : public Endpoint, public WireListener {
 public:
  Client(SimContext& sim, World& world, Checks& checks, const Topology& topology, ClientPlan plan);

  void start(Micros after) { world_.wake(endpoint_, after); }
  // Faults are over: the client stops publishing, acks everything and commits its transactions. Then it disconnects,
  // unless it `stays`.
  void heal(bool stays);
  // Also consumes these queues until the end.
  void drain(std::vector<QueueIndex> queues);
  // Closes the connection for good.
  void leave();

  bool gone() const { return state_ == State::disconnected && phase_ == Phase::leaving; }
  // Whether it waits for no reply, and has nothing unacked, unconfirmed or uncommitted.
  bool at_rest() const;
  // For error messages.
  std::string describe_state() const;
  // Whether it has an active consumer on the queue.
  bool reads(QueueIndex queue) const;
  const ClientPlan& plan() const { return plan_; }

  // ---- Endpoint ----
  void on_bytes(std::uint32_t socket, std::string_view bytes) override;
  void on_ended(std::uint32_t socket, bool reset) override;
  void on_wake() override;

  // ---- WireListener ----
  void on_method(ChannelNumber number, const amqp::Method& method) override;
  void on_content(ChannelNumber number, const amqp::Method& method, std::string_view properties,
                  std::string_view body) override;
  void on_protocol_error(std::string_view what) override;

 private:
  enum class State : std::uint8_t { disconnected, connecting, open, closing };
  enum class Phase : std::uint8_t { working, healed, leaving };

  // connection: client.cpp
  void connect();
  void on_connection_method(const amqp::Method& method);
  void lose_connection(bool broken);
  void close_connection();
  void die();
  void flush();
  void think();

  // work: behaviour.cpp
  void act();
  void act_after_faults();
  void act_on(Channel& channel);
  bool act_draining(Channel& channel);
  void finish(Channel& channel);
  Channel* random_channel();
  QueueIndex random_queue();

  // requests: deeds.cpp
  void open_channel();
  void set_up(Channel& channel);
  void publish(Channel& channel);
  void consume(Channel& channel, QueueIndex queue);
  void cancel(Channel& channel);
  void get(Channel& channel);
  void declare(Channel& channel, QueueIndex queue, bool passive);
  void remove(Channel& channel);
  void purge(Channel& channel);
  void commit(Channel& channel, bool really);
  void close_channel(Channel& channel);
  void send_invalid(Channel& channel);

  // acks: settling.cpp
  void ack_some(Channel& channel, bool requeue);
  void ack_everything(Channel& channel);
  void recover(Channel& channel);
  void on_recovered(Channel& channel);
  void send_ack(Channel& channel, std::uint64_t tag, bool multiple, AckKind kind);
  void acked(Channel& channel, UnackedDelivery& unacked, AckKind kind);
  void note_full_requeue(Channel& channel);

  // replies: hearing.cpp
  void on_channel_method(Channel& channel, const amqp::Method& method);
  void on_reply(Channel& channel, const amqp::Method& method);
  void on_channel_close(Channel& channel, const amqp::ChannelClose& close);
  void on_delivery(Channel& channel, const amqp::BasicDeliver& method, Seen seen);
  void on_got(Channel& channel, const amqp::BasicGetOk& method, Seen seen);
  void track_delivery(Channel& channel, std::uint64_t tag, int consumer, ReaderUid reader, bool no_ack,
                      const Seen& seen);
  void check_limits(const Channel& channel, int consumer);
  void on_confirm(Channel& channel, std::uint64_t tag, bool multiple, bool accepted);
  void on_cancelled(Channel& channel, std::string_view tag);
  void on_transaction_end(Channel& channel, bool committed);
  void forget_channel(Channel& channel, bool broken);
  Channel* channel_of(ChannelNumber number);

  SimContext& sim_;
  World& world_;
  Checks& checks_;
  const Topology& topology_;
  ClientPlan plan_;
  Rng rng_;
  std::uint32_t endpoint_;
  std::optional<Wire> wire_;  // a new one per connection
  State state_ = State::disconnected;
  Phase phase_ = Phase::working;
  SocketNumber socket_ = kNoSocket;
  std::map<ChannelNumber, Channel> channels_;
  ChannelNumber last_number_ = 0;
  std::uint32_t tags_given_ = 0;
  Micros last_sent_at_ = 0;
  Micros unresponsive_until_ = 0;
  bool wake_planned_ = false;
};

}  // namespace warren::sim
