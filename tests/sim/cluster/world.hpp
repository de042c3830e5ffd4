// A simulated cluster: two to seven nodes of one to three shards each (disc, ram and witness) with their disks, the
// network between them, operators that change definitions, and clients. First with random faults, then without.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/cluster/cluster_checks.hpp"
#include "tests/sim/cluster/cluster_client.hpp"
#include "tests/sim/cluster/delayed/delay_work.hpp"
#include "tests/sim/cluster/disks/disk_work.hpp"
#include "tests/sim/cluster/elastic/elastic_work.hpp"
#include "tests/sim/cluster/everyday/everyday_work.hpp"
#include "tests/sim/cluster/links/link_work.hpp"
#include "tests/sim/cluster/losses/loss_judge.hpp"
#include "tests/sim/cluster/membership/node_process.hpp"
#include "tests/sim/cluster/mirrors/mirror_checks.hpp"
#include "tests/sim/cluster/mirrors/restart_check.hpp"
#include "tests/sim/cluster/mirrors/scenario.hpp"
#include "tests/sim/cluster/network.hpp"
#include "tests/sim/cluster/outcome.hpp"
#include "tests/sim/cluster/overload/overload_work.hpp"
#include "tests/sim/cluster/partitions/key_client.hpp"
#include "tests/sim/cluster/pauses/pause_work.hpp"
#include "tests/sim/cluster/quorum/quorum_work.hpp"
#include "tests/sim/cluster/registry/registry_work.hpp"
#include "tests/sim/cluster/remedies/remedy_work.hpp"
#include "tests/sim/cluster/retries/retry_work.hpp"
#include "tests/sim/cluster/streams/stream_work.hpp"
#include "tests/sim/cluster/swarm/swarm_work.hpp"
#include "tests/sim/cluster/world_events.hpp"

namespace warren::sim::multi_node {

class World {
 public:
  // `nodes`: zero, except for count_messages().
  World(std::uint64_t seed, Mix mix, bool with_story, std::size_t nodes = 0);
  // Equal seeds give equal outcomes, byte for byte.
  Outcome run();
  // Instead of run(): counts the messages between the nodes of a healthy cluster (message_counts.cpp).
  Outcome count_messages();
  const SimContext& context() const { return sim_; }

 private:
  friend class DelayWork;
  friend class DiskWork;
  friend class ElasticWork;
  friend class EverydayWork;
  friend class LinkWork;
  friend class OverloadWork;
  friend class PauseWork;
  friend class QuorumWork;
  friend class VersionChecks;
  friend class RegistryWork;
  friend class RemedyWork;
  friend class RetryWork;
  friend class Script;
  friend class StreamWork;
  friend class SwarmWork;
  struct Removal {  // a node that operators have removed from a cluster
    std::uint64_t generation = 0;
    NodeId node;
  };
  struct OperatorRequest {  // by an operator, to a node
    std::size_t entity = 0;
    bool removal = false;
    std::optional<MemberIndex> joiner = {};  // of AddNode
    NodeId leaver = {};                      // of RemoveNode
    bool trial = false;                      // a definition that must be committed, after the faults have ended
    bool revokes_access = false;
    Micros at = 0;
  };

  // `variant` is the mix that was asked for, and `mix` the one that it is based on.
  World(std::uint64_t seed, Mix mix, Mix variant, bool with_story, std::size_t nodes);

  // world.cpp: time, steps, effects
  void schedule(Micros delay, MemberIndex index, WorldEvent event) {
    schedule_.emplace(sim_.now + delay, ScheduledEvent{index, std::move(event)});
  }
  void run_random_faults();
  void run_until(Micros end);
  bool run_next_event(Micros end);
  void run_disk_event(Member& member);
  void feed(Member& member, shard::ShardInput input) { feed(member, shard::kControllerShard, std::move(input)); }
  void feed(Member& member, ShardIndex index, shard::ShardInput input);
  void feed_pending(Member& member, ShardIndex index);
  void step(Member& member, ShardIndex index, shard::ShardInput input);
  void apply_effects(Member& member, ShardIndex index, shard::ShardEffects& effects);
  void deliver_to_clients(Member& member, ShardIndex index, shard::ShardEffects& effects);
  void on_reply(Member& member, const cluster::AdminReply& reply);
  void arm(Member& member, ShardIndex index, Instant at_ms);
  void note_disc_nodes();

  void on_event(Member& member, Control& event);
  void on_event(Member& member, BatchDue& event);
  void on_event(Member& member, PostDue& event);
  void on_event(Member& member, Wake& event);
  void on_event(Member& member, Restart& event);
  void on_event(Member& member, CheckShutdown& event);
  void on_event(Member& member, StreamReset& event);
  void on_event(Member& member, RefusalSeen& event);
  void on_event(Member& member, Fault& event);
  void on_event(Member& member, OperatorTurn& event);
  void on_event(Member& member, ClientTurn& event);
  void on_event(Member& member, Burst& event);
  void on_event(Member& member, ProcessCrash& event);
  void on_event(Member& member, HealNetwork& event);
  void on_event(Member& member, CheckTimeouts& event);
  void on_event(Member& member, NodeCrash& event);
  void on_event(Member& member, Deferred& event);
  void on_event(Member&, Timer& event) { event.run(); }

  // threads.cpp: the shards of one node
  void choose_shards(Member& member);
  void start_shards(Member& member, const shard::ShardSettings& common, shard::RecoveredNode recovered);
  void post(Member& member, ShardIndex to, Posted posted);
  void post_effects(Member& member, ShardIndex from, shard::ShardEffects& effects);
  void feed_from_controller_thread(Member& member, ShardIndex to, shard::ShardInput input);
  template <class Input>
  void feed_all_shards(Member& member, const Input& input) {
    for (ShardIndex to = 0; member.up() && to < member.shards; ++to) feed_from_controller_thread(member, to, input);
  }
  void open_session(Member& server, std::size_t client, broker::session::LinkRole role = {},
                    access::PrincipalPtr user = {});
  void adopt_session(Member& server, shard::MoveSession move);
  Connection* client_of(const Member& server, SessionId session);
  void send_client_output(Connection& client);
  void disconnect(Connection& client);

  // traffic.cpp: messages between nodes
  void send_control(Member& from, NodeId to, std::string bytes);
  void send_batch(Member& from, ShardIndex lane, const shard::SendToPeer& post);
  void schedule_batch(MemberIndex to, BatchDue due, Micros delay);
  Micros lane_delay(MemberIndex from, MemberIndex to);
  bool is_lane_open(Member& from, Member& to, ShardIndex lane);
  void read_lane(Member& member, const BatchDue& due);
  void receive_batch(Member& member, ShardIndex index, LaneBatch batch);
  void reset_lanes(Member& member, const LaneReset& reset);
  void reset_lane(Member& member, ShardIndex index, const LaneReset& reset);
  void reset_connection(Member& member, NodeId with);
  void resume_streams(Member& a, Member& b);
  bool are_peers(const Member& a, const Member& b) const;
  bool knows(const Member& a, const Member& b) const;

  // faults.cpp
  void create_members(std::size_t nodes);
  void form_cluster();
  void form_by_operator();
  void start(Member& member);
  void crash(Member& member, CrashKind kind, Micros down_for);
  void crash_all(CrashKind kind);
  void freeze(Member& member, Micros duration);
  void stop(Member& member);
  void cut_random_links();
  void toggle_serving(Member& member);
  void one_fault(Member& member);
  void isolate_one_node();

  // refusals.cpp
  // For a while, connections between this running node and one or all of its peers are reset, and new ones fail, as
  // behind a firewall that rejects packets or a proxy that restarts. Any mix may call it.
  void reset_and_refuse_connections(Member& member);
  struct Refusal {
    Micros duration = 0;
    // A side sees no refusal if its attempts time out, or if a proxy accepts them and then closes the connection.
    bool is_seen_by_member = true;
    bool is_seen_by_peer = true;
  };
  void refuse_connections(Member& member, Member& peer, const Refusal& refusal);
  // `observer` finds that the port of this process refuses connections, after the messages that are on their way.
  void report_refusal(const Member& refusing, Member& observer);
  // A process that starts finds that the ports of ended processes refuse connections.
  void report_refusals_at_start(Member& observer);

  // disks/unhealthy_disks.cpp For a while the fsyncs of this node hang, fail or are slow, or those of all nodes are
  // slow.
  void make_disk_unhealthy(Member& member);
  void report_disks();

  // orderly_stops.cpp
  void stop_several();
  bool restart_in_order();
  bool stop_and_keep_down(const std::vector<Member*>& members);
  bool check_works_alone(Member& last, std::string_view when);

  // restarts.cpp
  void choose_settings();
  void plan_upgrade();
  void upgrade_at_times(Member& member);
  void restart_soon(Member& member, Micros within);
  void restart_some_nodes();
  void on_log_line(Member& member, std::string_view line);
  void heal_with_restarts();

  // work.cpp
  void define(Member& at);
  void undefine(Member& at);
  void bind_random(Member& at);
  void add_node(Member& at);
  void remove_node(Member& at);
  void propose(Member& at, broker::Command command, OperatorRequest request);
  void joined(const Member& at, MemberIndex joiner);
  void repeat_joins();
  void reset_abandoned_nodes();
  void forget_erased_nodes();
  void left(NodeId node);

  // membership/processes.cpp
  void defer(Member& member, Micros delay, std::function<void()> run);
  void start_process(Member& member);
  void end_process(Member& member);
  void new_disk(Member& member);
  void start_search(Member& member);
  void step_search(Member& member);
  void step_membership(Member& member, const cluster::MembershipInput& input);
  void check_membership(Member& member);
  void apply_effects(Member& member, cluster::ClusterSearchEffects effects);
  void apply_effects(Member& member, cluster::MembershipEffects effects);
  void apply_effects(Member& member, cluster::MembershipCheckEffects effects);
  void apply_effects(Member& member, cluster::FormationServiceEffects effects);
  void send_rpc(Member& from, cluster::RpcCall call, std::function<void(const cluster::RpcResult&)> on_result);
  void receive_rpc(Member& member, std::uint64_t id, const std::string& request);
  void respond_to_rpc(Member& by, std::uint64_t id, bool ok, std::string text);
  void finish_rpc(std::uint64_t id, bool ok, const std::string& text);

  // membership/operators.cpp
  void form_by_search();
  void change_membership();
  void run_script(Member& member, std::vector<cluster::MembershipCommand> script, std::size_t next);
  void remove_member(Member& member);
  void send_command(Member& member, cluster::MembershipCommand command,
                    std::function<void(const CommandReply&)> on_reply);
  void reply_to_operator(std::uint64_t request, cluster::MembershipReply reply);
  void check_commands_answered();
  bool reunite();
  void delete_queues_of_wiped_nodes();
  void choose_anchor();
  bool works(const Member& member) const;
  bool restore_anchor();
  std::string bring_to_anchor(Member& member);
  bool is_with_anchor(const Member& member) const;
  bool wait_for(Micros time, const std::function<bool()>& condition);
  void check_clusters();

  // triggers/
  void plan_triggered_faults();
  bool triggers_fault(std::uint64_t rarer);
  void crash_process(Member& member, CrashKind kind, Micros within, Micros down_for);
  void isolate(Member& member);
  void split_vote(Member& voter, const Member& candidate);
  void delay_third_voter(Member& leader);
  bool split_during_change(Member& member);
  void on_message_sent(Member& from, Member& to, std::string_view bytes);
  void on_member_changed(Member& member);
  void crash_after_commit(Member& by);
  CrashKind random_kind_of_crash();
  void check_operators_answered();
  void check_publishers_answered();

  // mirrors/mirror_work.cpp
  void set_mirror_policy(Member& at, std::string_view pattern);
  void mirror_work(Member& at);
  void transfer_queue(Member& at);
  void transfer_by_owner(Member& owner, QueueId queue, NodeId to);
  void publish_while_moving(std::size_t entity);
  void check_mirrors_at_end();
  void mirror_all_queues();
  bool wait_for_equal_mirrors();
  void set_draining(Member& at, bool on);
  void transfer_repeatedly();

  // mirrors/mirror_faults.cpp
  void plan_mirror_faults();
  void plan_paging();
  void inject_mirror_faults();
  void inject_fault(const Trigger& trigger);
  void crash_holders(const std::vector<NodeId>& holders);
  void crash_joining_mirror(const Trigger& trigger, const std::vector<NodeId>& holders);
  void crash_later(NodeId node, CrashKind kind, Micros in, Micros down_for);
  void isolate_owner(NodeId owner, const std::vector<NodeId>& holders);
  void disturb_replay(const Member& member, std::string_view log_line);
  void fill_disk(Member& member);

  // mirrors/scenario.cpp
  void choose_scenario();
  void advance_scenario(const Trigger& trigger);
  void choose_target(const Trigger& trigger);
  void slow_down_disk(ScenarioTarget target, const std::vector<NodeId>& holders);
  void reset_stream_after_message();
  void lose_power_everywhere();
  void disconnect_joiner();
  void leave_joiner_alone();
  void release_target();
  void split_in_two();

  // mirrors/failovers.cpp
  void plan_failovers();
  void kill_owner(const Trigger& trigger);
  bool is_fully_mirrored() const;

  // partitions/partition_work.cpp
  void plan_partitions();
  void declare_partitioned_queue(Member& at);
  void change_partitions(Member& at);
  void partition_fault(Member& member);
  void delay_publishes_during_move();
  void check_partitions_at_end();
  std::string unsettled_partitions();

  // conclusion.cpp
  void check_end();
  void check_end_of_mix();
  void heal();
  DiskSettings quick_disk() const;
  bool has_converged(std::string* why) const;
  bool converge(std::string* why);
  bool converge_or_recover();
  void on_fatal_error(const Member& member, const std::string& error);
  bool lacks_node_or_disk() const;
  bool force_recovery();
  void log_state();
  bool has_disc_member(std::uint64_t generation) const;
  bool has_lost_majority(std::uint64_t generation) const;
  static bool are_connected(const Member& one, const Member& other);
  bool can_win_election(const Member& candidate) const;
  bool can_commit(const Member& leader) const;
  void check_new_definitions();
  void drain_queues();
  void check_exclusive_queues();
  void wait_for_dead_letters();

  Member* running(NodeId id);
  Member& any() { return *members_[rng_.below(members_.size())]; }
  Member* any_up();
  const Member* leader() const;
  bool is_in_catalog(const Member& member) const;  // of the leader, which must exist
  Now clock(const Member& member) const;
  Micros random(Micros bound) { return static_cast<Micros>(rng_.below(static_cast<std::uint64_t>(bound))); }
  // The duration of a fault. `usual_max`: its bound with the default timeouts.
  Micros random_duration(Micros usual_max) { return random(timeouts_.stretch(usual_max)); }
  // Whether the workload has queues with replicas on several nodes, or with partitions.
  bool has_distributed_queues() const { return mix_ == Mix::mirrors || mix_ == Mix::partitions || mix_ == Mix::swarm; }
  Micros trigger_random(Micros bound) {
    return static_cast<Micros>(trigger_rng_.below(static_cast<std::uint64_t>(bound) + 1));
  }

  Rng rng_;
  Rng trigger_rng_;  // for triggered faults (triggers/)
  Rng mirror_rng_;   // for faults of mirrored queues (mirrors/)
  Rng burst_rng_;
  Rng thread_rng_;   // for shards and their threads
  Rng restart_rng_;  // for settings and restarts (restarts.cpp)
  Rng upgrade_rng_;
  Mix mix_;
  bool with_story_;
  SimContext sim_;
  ClusterChecks checks_;
  LossJudge losses_;
  Network network_;
  std::vector<std::unique_ptr<Member>> members_;
  MemberIndex anchor_ = 0;  // the node whose cluster all others join in the end
  MirrorChecks mirrors_;
  RestartCheck restarts_;
  std::vector<std::unique_ptr<ClusterClient>> clients_;
  KeyChecks keys_;
  std::vector<std::unique_ptr<KeyClient>> key_clients_;
  std::vector<Connection*> connections_;  // clients_ or key_clients_
  std::optional<DelayWork> delays_;
  std::size_t slow_clients_ = 0;  // the first ones of them, after the faults: long waits would fill the queues
  std::optional<RegistryWork> registry_;
  std::optional<LinkWork> links_;
  std::optional<QuorumWork> quorum_;
  std::optional<DiskWork> disks_;
  std::optional<ElasticWork> elastic_;
  std::optional<EverydayWork> everyday_;
  std::optional<OverloadWork> overload_;
  std::optional<PauseWork> pauses_;
  std::optional<RemedyWork> remedies_;
  std::optional<RetryWork> retries_;
  std::optional<StreamWork> streams_;
  std::optional<SwarmWork> swarm_;
  std::multimap<Micros, ScheduledEvent> schedule_;
  std::map<std::pair<MemberIndex, cluster::AdminRequestId>, OperatorRequest> pending_requests_;
  cluster::AdminRequestId requests_ = 0;
  std::uint64_t processes_ = 0;
  long messages_sent_ = 0;                 // between nodes: control messages and batches
  std::vector<NodeProcess> processes_of_;  // by member; empty ones except in the mix of membership changes
  std::uint64_t last_process_ = 0;
  std::vector<std::string> seeds_;
  int founders_ = 0;  // new nodes that have founded a cluster
  std::map<std::uint64_t, PendingCommand> pending_commands_;
  std::map<std::uint64_t, PendingRpc> pending_rpcs_;
  std::uint64_t last_rpc_ = 0;
  std::vector<Removal> removals_;
  std::uint64_t generation_ = 0;
  std::size_t names_ = 0;
  std::size_t trials_open_ = 0;
  std::uint64_t trials_refused_ = 0;
  ShardIndex shards_max_ = 1;  // of a node
  Micros post_delay_max_ = 1;  // between the threads of a node
  Micros disc_seen_at_ = 0;
  Micros fault_every_ = 0;
  std::uint64_t trigger_each_ = 0;  // one trigger in N causes a fault; 0: none
  Micros quiet_until_ = 0;          // no other fault disturbs a triggered one until then
  Micros faults_until_ = 0;         // a long fault extends the random faults until then
  Timeouts timeouts_;
  cluster::ControllerSettings group_;
  StoragePlan storage_plan_;
  shard::ShardEffects effects_;
  Micros next_fault_at_ = 0;
  std::uint64_t fault_rarity_ = 0;  // one trigger in N, times its rarity, causes a fault; 0: none
  Scenario scenario_ = Scenario::none;
  std::optional<ScenarioTarget> target_;
  bool restarts_healing_nodes_ = false;
  bool is_healing_ = false;  // no more random faults, but still such restarts
  bool faults_off_ = false;
  bool has_replaced_disk_ = false;               // a node has been restored from a backup
  const Member* restored_only_voter_ = nullptr;  // that node, if it was the only voter in its backup
};

}  // namespace warren::sim::multi_node
