// The mix `overload`: one resource of a cluster of two or three nodes is exhausted. Clients that do not need it must be
// served while that lasts, and every alarm and pause must end with its cause.
#pragma once

#include <deque>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "base/rng.hpp"
#include "tests/sim/cluster/overload/operator_queries.hpp"
#include "tests/sim/cluster/overload/scripted_client.hpp"

namespace warren::sim::multi_node {

class World;

class OverloadWork {
 public:
  // Chooses the scenario and the settings of the nodes. Requires: the world has two or three members, and outlives
  // this.
  OverloadWork(World& world, std::uint64_t seed);

  // The whole run, with its checks.
  void run();
  void on_query_results(std::span<const shard::QueryResult> results);

 private:
  enum class Kind : std::uint8_t {
    stuck_target,
    full_disk,
    paused_node,
    memory_alarm,
    message_job,
    backup,
    long_replay
  };
  static constexpr std::uint64_t kKinds = 7;

  // scenarios.cpp
  void run_stuck_target();
  void run_full_disk();
  void run_paused_node();
  void run_memory_alarm();
  void run_message_job();
  void run_backup();
  void run_long_replay();
  // Connects a worker that holds unacked messages of a queue on the first node.
  ScriptedClient& start_worker();
  // The worker's process ends. Its messages must reach the next consumer.
  void end_worker(ScriptedClient& worker);

  void propose(broker::Command command);
  // Declares a durable queue.
  void declare(std::string_view name, MemberIndex owner, amqp::Table arguments = {},
               broker::QueueType type = broker::QueueType::classic);
  void bind(std::string_view exchange, std::string_view destination, std::string_view key,
            broker::DestinationKind kind = broker::DestinationKind::queue);
  QueueId id_of(std::string_view queue) const;
  ScriptedClient& connect(std::string name, MemberIndex node);
  void send_output(ScriptedClient& client);
  // Runs until the condition holds. If that takes longer than `time`, the check with this name fails.
  bool expect(const char* check, Micros time, const std::function<bool()>& condition, std::string_view otherwise);
  bool expect_confirms(const char* check, Micros time, const ScriptedClient& publisher);
  // Also checks that no message arrives twice without a flag.
  bool expect_messages(const char* check, Micros time, const ScriptedClient& consumer, std::size_t count);
  // Asks a random node what an operator would ask during an incident, and repeats that until the run ends.
  void query_repeatedly();

  Member& node(MemberIndex index) const;
  MemberIndex any_node();
  // The last node. Faults that affect one node affect this one.
  MemberIndex failing_node() const;
  // Any other node than failing_node().
  MemberIndex healthy_node();
  bool is_pair() const { return failing_node() == 1; }

  World& world_;
  Rng rng_;
  const Kind kind_;
  std::deque<ScriptedClient> clients_;
  OperatorQueries queries_;
  std::uint64_t verification_id_ = 0;  // of the query whose result is awaited; 0: none is
};

}  // namespace warren::sim::multi_node
