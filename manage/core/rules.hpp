// The doctor rules, which find problems. They live in the *_rules.cpp files, and each group runs where its data is.
#pragma once

#include "broker/access/login.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/counts/queue_traffic.hpp"
#include "broker/queue/queue.hpp"
#include "broker/session/client_counts.hpp"
#include "manage/core/problem.hpp"
#include "manage/protocol/status.hpp"
#include "manage/queues/backlog.hpp"

namespace warren::registry {
class Registry;
}

namespace warren::manage {

struct PlanPreview;

struct ExaminedQueue {
  const broker::Catalog& catalog;
  const broker::QueueDefinition& definition;
  const broker::Queue& queue;
  const broker::QueueTraffic* traffic;  // the queue's counters; null if it has seen no messages
  broker::StatsInterval now;            // the current statistics interval; 0 if no history is kept
  WallSeconds now_s = 0;
  Backlog backlog = {};
  Instant now_ms = 0;

  // Returns a counter's increase over the current interval and `intervals` earlier ones; 0 if no history is kept.
  std::uint64_t count_since(broker::StatsInterval intervals, broker::MessageCounter counter) const {
    if (traffic == nullptr || now == 0) return 0;
    return traffic->counts.now.*counter - traffic->counts.at(now - intervals).*counter;
  }
};
// The number of past statistics intervals in which the doctor rules examine a queue's counters.
inline constexpr broker::StatsInterval kRecentIntervals = 6;

// Why divergent messages are not being republished.
enum class ReplayObstacle : std::uint8_t { none, owner_away, rejected, no_queue, no_vhost };

// Divergent messages of one queue that a node has not republished yet.
struct ExaminedReplay {
  std::string_view node;
  std::string_view vhost;
  std::string_view queue;
  std::uint64_t messages = 0;
  ReplayObstacle obstacle = ReplayObstacle::none;
  bool is_delayed = false;  // `queue` is the name of a delayed exchange, not of a queue
};

// Reports divergent messages that have not been republished. Runs on the node that holds them.
void find_replay_problems(const ExaminedReplay& examined, ProblemList& problems);
// Reports the problems of one queue. Runs on the queue's owner.
void find_queue_problems(const ExaminedQueue& examined, ProblemList& problems);
// Reports the problems of one partition. Runs on its owner, called by find_queue_problems().
void find_partition_problems(const ExaminedQueue& examined, ProblemList& problems);
// Report blocked dead letters, and the problems of a delayed exchange's queue. Both run on the queue's owner, called by
// find_queue_problems().
void find_dead_letter_problems(const ExaminedQueue& examined, ProblemList& problems);
void find_delayed_problems(const ExaminedQueue& examined, ProblemList& problems);
// Reports the problems of this node's replica of a queue. Runs on each node with a replica. `is_candidate`: the node is
// the owner, but has not won the election yet.
void find_replica_problems(const broker::Catalog& catalog, const broker::QueueDefinition& queue, std::string_view node,
                           bool is_damaged, bool is_candidate, ProblemList& problems);
// Report messages that the broker removed without an ack, and unroutable messages. Both run on each shard.
void find_removal_problems(const broker::RemovalRecorder& removals, const broker::Catalog& catalog,
                           std::string_view node, ProblemList& problems);
void find_client_problems(const broker::ClientCounts& counts, const broker::Catalog& catalog, ProblemList& problems);
// Report the problems of one node: damaged data, alarms and limits, its process, backups and service registry. They run
// on each reachable node.
void find_damage_problems(const ProcessStatus& process, ProblemList& problems);
void find_node_problems(const ProcessStatus& process, ProblemList& problems);
void find_process_problems(const ProcessStatus& process, const ProcessFindings& findings,
                           const broker::Catalog& catalog, ProblemList& problems);
void find_backup_problems(const ProcessStatus& process, const broker::Catalog& catalog, ProblemList& problems);
void find_registry_problems(const ProcessStatus& process, const registry::Registry& examined,
                            const broker::Catalog& catalog, ProblemList& problems);
// Report problems that the cluster status or the catalog reveals. They run on the node that received the request.
void find_registry_gaps(const ClusterStatus& cluster, ProblemList& problems);
void find_health_problems(const MemberStatus& member, ProblemList& problems);
void find_cluster_problems(const ClusterStatus& cluster, const broker::Catalog& catalog, ProblemList& problems);
void find_vhost_problems(const broker::Catalog& catalog, ProblemList& problems);
// Reports the problems of one policy. find_vhost_problems() calls it for each policy.
void find_policy_problems(const broker::Catalog& catalog, const std::string& vhost,
                          const broker::PolicyDefinition& policy, ProblemList& problems);
void find_exchange_problems(const broker::Catalog& catalog, const broker::Exchange& exchange, ProblemList& problems);
// Reports problems with a queue's set of replicas. `target_group_size`: the minimum number of members that a quorum
// queue should have.
void find_member_problems(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                          std::size_t target_group_size, ProblemList& problems);
// Reports badly placed replicas and partitions. `rebalance`: the plan that a rebalance of all queues would follow.
void find_placement_problems(const PlanPreview& rebalance, const broker::Catalog& catalog, ProblemList& problems);
void find_user_problems(const broker::Catalog& catalog, const access::LoginRules& logins, ProblemList& problems);

// Whether at least 90% of the limit is in use. Always false for a limit of zero.
inline bool is_near_limit(std::uint64_t used, std::uint64_t limit) { return limit != 0 && used * 10 >= limit * 9; }
// Whether only clients on the node's host can reach the listener.
inline bool is_on_loopback(const Listener& one) {
  return one.interface.starts_with("127.") || one.interface == "[::1]";
}
// Returns "Queue 'q' in vhost '/'" or "Partition 3 of queue ...", to begin a problem's text.
std::string subject_of(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
// Returns the queue as a problem object, or the delayed exchange to which the queue belongs.
ProblemObject object_of(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
// Attributes a problem to a queue: prefixes its text with subject_of(), shows it only to users of the queue's vhost,
// and adds the queue to its objects.
Problem about_queue(const broker::Catalog& catalog, const broker::QueueDefinition& queue, Problem problem);
// Formats a duration as "45 s", "12 min", "3 h" or "2 days".
std::string duration_text(std::int64_t seconds);
// Returns a regular expression that matches only this name.
std::string exact_pattern(std::string_view name);
// Returns a policy that matches only this queue. It repeats the keys of the current policy, which it will replace.
broker::PolicyDefinition own_policy(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                    std::string_view purpose);
// Returns the command that sets this policy.
std::string set_policy_command(std::string_view vhost, const broker::PolicyDefinition& policy);
// Returns a suggested fix that collects the messages sent to an exchange, which may not exist, in a new queue.
Remedy collect_in_queue(const broker::Catalog& catalog, VhostId vhost, const std::string& exchange,
                        std::string_view binding_key);

}  // namespace warren::manage
