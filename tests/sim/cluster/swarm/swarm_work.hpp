// The mix `swarm`: its operators, its faults, and the checks after them. README.md in this directory has an overview.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/counts/removals.hpp"
#include "tests/sim/cluster/swarm/control_watch.hpp"
#include "tests/sim/cluster/swarm/queue_watch.hpp"
#include "tests/sim/cluster/swarm/split_watch.hpp"
#include "tests/sim/cluster/swarm/swarm_client.hpp"

namespace warren::sim::multi_node {

class World;

class SwarmWork {
 public:
  SwarmWork(World& world, std::uint64_t seed, swarm::Focus focus);

  // Adds the clients. Requires: the cluster has its first nodes.
  void start();
  void take_turn(std::size_t client);
  // An operator changes a policy or a queue through this node.
  void operate(Member& at);
  void inject_fault(Member& member);
  void observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects);
  // Call before the process of the node ends.
  void on_process_end(const Member& member);
  // Ends the faults that only this mix has, and the requests of its clients.
  void heal();
  // Declares the delayed exchanges again for which divergent messages wait, as their application would.
  void declare_awaited();
  // Requires: the cluster has converged.
  void check_end();

 private:
  // An operation or a fault. A seed uses a subset of them.
  struct Choice {
    std::string_view name;
    void (*run)(SwarmWork& work, Member& member);
  };
  // One side of a split that cuts one node off.
  struct Side {
    MemberIndex cut_off = 0;
    bool is_that_node = false;  // otherwise all other nodes
  };
  struct Backup {
    Member& member;
    NodeId node;
    Disk disk;
    std::uint64_t own_generation = 0;  // in which the node was the only voter; zero: it needed others
  };
  static const Choice kOperations[];
  static const Choice kFaults[];

  void run_one_of(std::span<const Choice> choices, Member& member);
  void propose(Member& at, broker::Command command);
  // Returns any queue or, with `or_partition`, partition in the catalog of the node; null: the chosen one is missing.
  const broker::QueueDefinition* any_queue(const Member& at, bool or_partition);
  void set_policy(Member& at);
  void clear_policy(Member& at);
  void convert(Member& at);
  void change_member(Member& at);
  void change_partitions(Member& at);
  void transfer(Member& at);
  void sync(Member& at);
  void take_owner_away(const Member& at, bool is_frozen);
  void fail_after_request(Member& server);
  void set_memory_alarm(Member& member, bool is_on);

  // ---- swarm_controls.cpp ----
  // Returns whether the operator has used a control.
  bool use_controls(Member& at);
  void update(Member& at);
  // Resumes all queues, and raises low rates, so that the queues can be emptied. Returns whether the run goes on.
  bool release_controls();

  // ---- swarm_recovery.cpp ----
  Micros cut_off(const Member& member, Micros duration);
  // How long the node of a pair needs at most to continue without its peer.
  Micros until_alone() const;
  void split(const Member& member);
  // Whether clients and operators use this node at present.
  bool may_use(const Member& member) const;
  void reboot_some_hosts();
  void lose_disc_nodes();
  void force_boot(Member& member);
  void back_up_or_restore(Member& member);

  // ---- swarm_conclusion.cpp ----
  bool wait_for_answers();
  bool check_exclusive_queues_end();
  bool probe_through_every_node();
  // Returns why the queues have not come to rest, or the balance is wrong; none: all is well.
  std::optional<Violation> unsettled();

  World& world_;
  swarm::Features features_;
  swarm::History history_;
  swarm::Shared shared_;
  swarm::QueueWatch watch_;
  swarm::SplitWatch split_watch_;
  swarm::ControlWatch control_watch_;
  std::deque<swarm::SwarmClient> clients_;  // in the order of World::connections_
  broker::RemovalCounts removed_by_ended_;  // processes
  bool has_faults_;
  Micros faults_from_ = 0;
  int long_faults_ = 0;
  std::optional<Side> side_with_clients_;  // none: clients use all nodes
  Micros clients_return_at_ = 0;           // until then, they use no node
  // Clients are slow in the middle of a long split.
  Micros slow_from_ = 0;
  Micros slow_until_ = 0;
  std::optional<Backup> backup_;
};

}  // namespace warren::sim::multi_node
