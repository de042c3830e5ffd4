// Simulates a Raft group under one seed. The network loses, repeats, reorders and blocks messages; disks lose unsynced
// writes; nodes crash, reboot and freeze; members join and leave. Then all faults end, and the group must recover.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/rng.hpp"
#include "tests/cluster/raft/sim/checks.hpp"
#include "tests/cluster/raft/sim/node.hpp"

namespace warren::raft::sim {

struct SimulationResult {
  std::string violation;       // the broken invariant; empty: none
  bool lost_majority = false;  // too many members lost their state: no election can succeed
  std::size_t definitions = 0;
  Index committed = 0;
  std::map<std::string, int> event_counts;  // of faults and events
  std::vector<std::string> log;             // the log of the run
};

class Simulation {
 public:
  explicit Simulation(std::uint64_t seed);
  SimulationResult run();

 private:
  struct Deliver {
    std::size_t to;
    NodeId from;
    std::string bytes;
  };
  struct Wake {
    std::size_t node;
  };
  struct WriteDone {
    std::size_t node;
    std::uint64_t incarnation;
  };
  struct Fault {};
  struct ClientRequest {};
  struct LeaderCutOff {
    std::size_t leader;
    std::size_t laggard;
  };
  struct CrashAfterReply {
    std::size_t node;
    std::uint64_t incarnation;
  };
  using Event = std::variant<Deliver, Wake, WriteDone, Fault, ClientRequest, LeaderCutOff, CrashAfterReply>;

  // world.cpp
  void create_group();
  void run_until(Instant end);
  void on_event(Deliver& what);
  void on_event(Wake& what);
  void on_event(WriteDone& what);
  void on_event(Fault& what);
  void on_event(ClientRequest& what);
  void schedule(Instant delay_ms, Event what) { events_.emplace(now_ + delay_ms, std::move(what)); }
  void step(std::size_t index, Input input);
  void apply_effects(std::size_t index, Effects& effects);
  void send(std::size_t from, const OutboundMessage& letter);
  void on_proposal_result(std::size_t index, const ProposalResult& answer);
  void on_raft_event(std::size_t index, const RaftEvent& event);
  void on_state_machine_input(std::size_t index, StateMachineInput& effect);

  // faults.cpp
  void start(std::size_t index);
  void crash(std::size_t index, bool reboot);
  void partition_at_random();
  void update_disc_alive();

  // schemes.cpp
  void isolate(std::size_t index);
  void schedule_leader_cut_off();
  void on_event(LeaderCutOff& what);
  void request_removals();
  void schedule_crash_after_reply(std::size_t index, const RaftMessage& message);
  void on_event(CrashAfterReply& what);

  // conclusion.cpp
  void heal();
  void check_recovery();
  void repair_membership();
  bool has_converged() const;
  bool can_elect_leader() const;
  bool can_win_election(const Node& candidate) const;

  // work.cpp
  void propose(std::size_t index);
  void change_membership(std::size_t index);
  MembershipChange random_change(const Configuration& configuration);

  void log(std::string_view what);
  void log_state(std::size_t index);

  bool chance(unsigned percent) { return rng_.below(100) < percent; }
  std::size_t random_node() { return rng_.below(nodes_.size()); }
  Instant local_time(const Node& node) const { return now_ + node.clock_offset_ms; }
  std::size_t index_of(NodeId id) const { return id.value - 1; }

  Rng rng_;
  InvariantChecker checker_;
  RaftSettings settings_;
  std::vector<Node> nodes_;  // by id, which starts with 1
  std::multimap<Instant, Event> events_;
  std::map<std::pair<std::size_t, std::size_t>, bool> blocked_links_;
  Instant now_ = 1000;
  std::uint64_t last_process_ = 0;
  ProposalId last_proposal_id_ = 0;
  std::set<ProposalId> membership_changes_;  // ids of membership changes
  bool faults_ended_ = false;
  std::size_t snapshot_padding_ = 0;
  unsigned loss_percent_ = 0;
  unsigned duplicate_percent_ = 0;
  Instant delay_max_ms_ = 0;
  Instant write_max_ms_ = 0;
  Instant fault_every_ms_ = 0;
  SimulationResult result_;
};

}  // namespace warren::raft::sim
