// Drives shovel::Supervisor without sockets, and gives it a broker to connect to. Unit tests use these too.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "shard/shard.hpp"
#include "shovel/supervisor.hpp"
#include "tests/sim/cluster/connection.hpp"

namespace warren::sim::multi_node {

// A connection between a client and a broker.
struct Pipe final : Connection {
  void connect(MemberIndex at, SessionId session) override { at_ = at, session_ = session; }
  void on_disconnect() override { session_ = {}; }
  void on_bytes(std::string_view bytes, const Member&, const broker::Catalog&, Micros) override { to_client += bytes; }
  std::string take_output() override { return is_unresponsive ? "" : std::exchange(to_broker, {}); }
  void act(const Member&) override {}

  std::string to_broker;
  std::string to_client;
  bool is_read = true;
  bool is_unresponsive = false;  // nothing arrives, not even the end of the connection
  bool is_abandoned = false;     // by the client
};
using PipePtr = std::shared_ptr<Pipe>;

// Appends the bytes that the output stands for.
void append_output(std::string& to, const broker::session::Output& output);

// A cluster of one node without a disk, with a client that publishes and consumes in the vhost "/".
class LoneBroker {
 public:
  // Requires: `now` outlives it.
  LoneBroker(const std::string& name, const Now& now);

  void accept(const PipePtr& pipe, const broker::session::ClientAddress& client = {"client", true, "127.0.0.1"});
  // Processes what its pipes have sent, and its timers.
  void turn();
  void apply(broker::Command command) { feed(shard::AdminProposal{++last_id_, {}, std::move(command)}); }
  void feed(shard::ShardInput input);
  // A method of its own client.
  void call(const amqp::Method& method);
  void publish(std::string_view exchange, std::string_view key, std::string_view body,
               std::string_view properties = {"\x10\0\2", 3});

  const shard::Shard& shard() const { return shard_; }
  const std::vector<PipePtr>& pipes() const { return pipes_; }  // the first is that of its own client
  // All zero if there is no such queue.
  broker::QueueStats stats(std::string_view queue) const;

  std::vector<shovel::Delivered> received;  // by its own client

 private:
  const Now& now_;
  shard::Shard shard_;
  Instant wake_at_ms_ = 0;
  std::uint64_t last_id_ = 0;
  std::vector<PipePtr> pipes_;
  shovel::Client client_;
};

class LinkHost {
 public:
  struct Handlers {
    std::function<void(const PipePtr&, const shovel::Connect&)> connect;  // a pipe that it leaves alone is refused
    std::function<void(broker::Command)> propose;
    std::function<void(const std::string&)> log;
  };

  // Requires: the shard outlives the last call.
  LinkHost(const shard::Shard& shard, std::uint64_t seed, Handlers handlers);

  void turn(const Now& now);
  // The process ends. Without power, its peers do not learn of it.
  void crash(bool has_power);
  void for_each(const shovel::Supervisor::Visitor& visitor) const;

 private:
  void apply_effects(const Now& now);

  const shard::Shard& shard_;
  Handlers handlers_;
  shovel::Supervisor supervisor_;
  std::map<shovel::SocketId, PipePtr> pipes_;
};

}  // namespace warren::sim::multi_node
