// The mix `overload`: one resource of a cluster of two or three nodes is exhausted. Clients that do not need it must be
// served while that lasts, and every alarm and pause must end with its cause.
#pragma once

#include <span>

#include "tests/sim/cluster/overload/operator_queries.hpp"
#include "tests/sim/cluster/scripts/script.hpp"

namespace warren::sim::multi_node {

class OverloadWork : private Script {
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
    long_replay,
    deleted_source
  };
  static constexpr std::uint64_t kKinds = 8;

  // scenarios.cpp
  void run_stuck_target();
  void run_full_disk();
  void run_paused_node();
  void run_memory_alarm();
  void run_message_job();
  void run_backup();
  void run_long_replay();
  void run_deleted_source();
  // Flips a bit in a message of one replica of the queue, as faulty RAM does, unless no replica has one in memory.
  void damage_replica(QueueId queue);
  // Connects a worker that holds unacked messages of a queue on the first node.
  ScriptedClient& start_worker();
  // The worker's process ends. Its messages must reach the next consumer.
  void end_worker(ScriptedClient& worker);

  // Asks a random node what an operator would ask during an incident, and repeats that until the run ends.
  void query_repeatedly();

  // The last node. Faults that affect one node affect this one.
  MemberIndex failing_node() const;
  // Any other node than failing_node().
  MemberIndex healthy_node();
  bool is_pair() const { return failing_node() == 1; }

  const Kind kind_;
  OperatorQueries queries_;
  std::uint64_t verification_id_ = 0;  // of the query whose result is awaited; 0: none is
  std::size_t damaged_replicas_ = 0;   // of the verified queue
};

}  // namespace warren::sim::multi_node
