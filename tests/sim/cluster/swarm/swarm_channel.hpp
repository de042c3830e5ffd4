// One channel of a swarm's client. It uses the AMQP methods of its seed at random, and records in the History what it
// has asked for and received. It has at most one open request, but any number of unconfirmed publishes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/client/wire.hpp"
#include "tests/sim/cluster/member.hpp"
#include "tests/sim/cluster/swarm/history.hpp"

namespace warren::sim::multi_node::swarm {

// The state that all clients of a swarm share.
struct Shared {
  SimContext& sim;
  Features& features;
  History& history;
  std::map<std::string, long>& counts;
  Rng rng;
  std::function<void(const Member& server)> on_accepted = {};  // a client has got a confirm
  // When both sides of the last split served alone.
  Micros split_from = 0;
  Micros split_until = 0;
};

class SwarmChannel {
 public:
  // Sends channel.open. `probed_queue`: the channel does nothing at random, but consumes this queue, acks everything,
  // and publishes one message to it.
  SwarmChannel(Shared& shared, Wire& wire, std::string name, ChannelNumber number,
               std::optional<std::size_t> probed_queue);

  // Does something at random, unless a request is open. Returns whether it has sent a request. Requires: no probe.
  bool act(const Member& server);
  void on_method(const amqp::Method& method, const Member& server);
  void on_content(const amqp::Method& method, std::string_view properties, std::string_view body);

  // The channel has ended, and its number is free.
  bool is_closed() const { return state_ == State::closed; }
  // Returns what the broker has not answered yet; empty: nothing.
  std::string unanswered() const;
  // Returns what has kept the probe from consuming and publishing; empty: nothing. Requires: a probe.
  const std::string& probe_failure() const { return probe_failure_; }

 private:
  enum class State : std::uint8_t { idle, waiting, closed };
  struct Action {
    std::string_view method;
    int weight = 1;
    void (SwarmChannel::*run)(const Member&) = nullptr;
    bool is_optional = true;  // some seeds never use it
  };
  // The open request, or the last one.
  struct Request {
    std::string_view method;
    Micros sent_at = 0;
    std::size_t queue = 0;
    QueueRef known = {};  // the queue as all shards of the node knew it then; none: they differed
    std::size_t binding = 0;
    std::size_t exchange = 0;
    bool is_if_unused = false;
    bool is_no_ack = false;
  };
  struct Consumer {
    std::size_t queue = 0;
    QueueId id;  // none: not known
    bool is_no_ack = false;
    bool is_active = false;
  };
  struct Unacked {
    std::size_t message = 0;
    std::size_t queue = 0;
  };
  static const Action kActions[];

  // ---- swarm_requests.cpp ----
  template <class Method>
  void request(std::string_view name, const Method& method);
  // Chooses the queue of the next request, mostly one that exists.
  QueueHistory& choose_queue(const Member& server);
  void declare(const Member& server);
  void declare_passively(const Member& server);
  void delete_queue(const Member& server);
  void purge(const Member& server);
  void declare_exchange(const Member& server);
  void delete_exchange(const Member& server);
  void bind(const Member& server);
  void bind_exchange(const Member& server);
  void add_binding(broker::DestinationKind kind, std::size_t source, std::size_t destination);
  void unbind(const Member& server);
  void publish(const Member& server);
  void publish_one(const Member& server, std::optional<std::size_t> exchange, std::size_t queue);
  amqp::Properties choose_properties(MessageHistory& message);
  void get(const Member& server);
  void consume(const Member& server);
  void start_consumer(amqp::BasicConsume method);
  void cancel(const Member& server);
  void set_prefetch(const Member& server);
  void ack(const Member& server);
  void reject(const Member& server);
  void nack(const Member& server);
  // Removes a random unacked delivery, and with `multiple` all earlier ones, and returns its tag. Sets `outcome` in
  // their receipts unless it is null. Requires: there is one.
  std::uint64_t take_unacked(bool multiple, bool Receipt::*outcome);
  void recover(const Member& server);
  void end_transaction(const Member& server);
  void flow(const Member& server);
  void close(const Member& server);

  // ---- swarm_channel.cpp ----
  void on_reply(const amqp::Method& method, const Member& server);
  void continue_probe(const amqp::Method& method, const Member& server);
  void on_confirm(std::uint64_t tag, bool multiple, PublishState state, const Member& server);
  void set_state(std::size_t message, PublishState state);
  void note_accepted(std::size_t message, const Member& server);
  void on_refused(const amqp::ChannelClose& close);
  void on_deleted();
  void note_use();
  void on_delivery(std::size_t message, const Consumer& from, std::uint64_t tag, std::string_view properties);

  Shared& shared_;
  Wire& wire_;
  std::string name_;  // for the event log
  ChannelNumber number_;
  std::optional<std::size_t> probed_queue_;
  bool is_transactional_;  // otherwise publishes are confirmed
  State state_ = State::waiting;
  Request request_;
  std::uint64_t publishes_ = 0;
  std::map<std::uint64_t, std::size_t> unconfirmed_;         // messages by delivery tag
  std::vector<std::size_t> in_transaction_;                  // messages
  std::map<std::string, Consumer, std::less<>> consumers_;   // by tag; cancelled ones too, for their last deliveries
  std::map<std::uint64_t, Unacked> unacked_;                 // by delivery tag
  std::map<std::uint64_t, Unacked> settled_in_transaction_;  // a rollback makes them unacked again
  std::string probe_failure_;
};

template <class Method>
void SwarmChannel::request(std::string_view name, const Method& method) {
  state_ = State::waiting;
  request_.method = name;
  request_.sent_at = shared_.sim.now;
  shared_.sim.log("{} sends {} ({})", name_, name, queue_name(request_.queue));
  wire_.send(number_, method);
}

}  // namespace warren::sim::multi_node::swarm
