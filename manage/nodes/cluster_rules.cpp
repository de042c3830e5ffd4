// Problems of members and of their links.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cluster/membership/removal_loss.hpp"
#include "manage/core/rules.hpp"
#include "manage/nodes/cluster_report.hpp"

namespace warren::manage {
namespace {

bool reaches(const MemberStatus& one, const MemberStatus& other) {
  return std::ranges::count(one.reaches, other.name) != 0;
}

Remedy start_node(const MemberStatus& member) {
  return {"Start the node. If it is already running, check network connectivity to its cluster port.",
          {"systemctl start warren"},
          {},
          member.name,
          "Find out why its pod is not running. If you scaled down without decommissioning the node, scale back up. If "
          "the pod is running, check the network policies."};
}

class ClusterRules {
 public:
  ClusterRules(const ClusterStatus& cluster, const broker::Catalog& catalog, ProblemList& problems)
      : cluster_(cluster), catalog_(catalog), problems_(problems), node_queues_(count_node_queues(catalog)) {}

  void examine_members() {
    const auto& members = cluster_.members;
    const bool has_disc_node =
        std::ranges::any_of(members, [](const MemberStatus& one) { return one.kind == "disc" && one.is_reachable; });
    const auto disc = std::ranges::find(members, "disc", &MemberStatus::kind);
    if (!has_disc_node && disc != members.end())
      about(disc->name).add("no_disc_node", Severity::critical, [&] { return no_disc_node(*disc); });
    if (!cluster_.no_majority.empty())
      about(cluster_.node).add("no_majority", Severity::critical, [&] { return no_majority(); });
    if (cluster_.cluster_mode == broker::ClusterMode::unsure && cluster_.waits_for.empty())
      about(cluster_.node).add("definitions_stale", Severity::warning, [&] { return definitions_stale(); });
    if (has_disc_node && cluster_.no_majority.empty() && cluster_.leader.empty() && !cluster_.waits_for.empty())
      about(cluster_.node).add("no_leader", Severity::critical, [&] { return no_leader(); });
    for (const MemberStatus& member : members) {
      if (!member.refusal.empty())
        about(member.name).add("link_refused", Severity::critical, [&] { return link_refused(member); });
      if (member.is_reachable || !member.refusal.empty() ||
          std::ranges::any_of(members, [&](const MemberStatus& other) { return reaches(other, member); }))
        continue;
      about(member.name).add("node_down", Severity::critical, [&] {
        return node_down(member, has_disc_node && cluster_.no_majority.empty());
      });
    }
  }

  void examine_links() {
    for (const MemberStatus& one : cluster_.members)
      for (const MemberStatus& other : cluster_.members) {
        if (&one == &other || !one.is_reachable || (one.name == cluster_.node && !other.refusal.empty())) continue;
        const bool is_alive =
            std::ranges::any_of(cluster_.members, [&](const MemberStatus& third) { return reaches(third, other); });
        if (!reaches(one, other) && (is_alive || other.is_reachable))
          about(one.name).add("link_down", Severity::critical, [&] {
            return about_node(
                other.name,
                Problem{
                    fmt::format("Node {} receives no heartbeats from node {}, which is running.", one.name, other.name),
                    {{fmt::format("Restore network connectivity between their cluster ports, {} and {}. The nodes "
                                  "reconnect automatically.",
                                  definition(one).cluster_port, definition(other).cluster_port)}}});
          });
      }
  }

  void examine_node_types() {
    const auto& members = cluster_.members;
    if (std::ranges::count(members, "disc", &MemberStatus::kind) != 1 ||
        std::ranges::count(members, "ram", &MemberStatus::kind) == 0)
      return;
    problems_.add("single_disc_node", Severity::notice, [&] {
      Problem problem{"Only one node is a disc node. While it is down, definitions cannot be changed.",
                      {{"Add a disc node."}}};
      const auto spare = std::ranges::find_if(members, [&](const MemberStatus& one) {
        return one.kind == "ram" && one.running &&
               held_by(one).queues() + held_by(one).only_mirrors + held_by(one).needed_members == 0;
      });
      if (spare == members.end() || !std::ranges::all_of(members, &MemberStatus::running)) return problem;
      const std::string& node = spare->name;
      problem.remedies.push_back(
          {"Or convert a ram node that has no queues. Its clients must reconnect.",
           {ctl_command({"-n", node, "stop_app"}), ctl_command({"-n", node, "change_cluster_node_type", "disc"}),
            ctl_command({"-n", node, "start_app"})},
           {},
           node});
      return problem;
    });
  }

  void examine_versions() {
    std::set<std::string_view> versions;
    for (const MemberStatus& member : cluster_.members)
      if (!member.version.empty()) versions.insert(member.version);
    const std::vector<std::string>& outdated = cluster_.outdated_members;
    if (versions.size() <= 1 && outdated.empty()) return;
    problems_.add("mixed_versions", Severity::notice, [&] {
      std::string text = "The upgrade is not complete.";
      if (versions.size() > 1) text += fmt::format(" Nodes are running versions {}.", fmt::join(versions, " and "));
      if (!outdated.empty())
        text +=
            fmt::format(" New features are unavailable until these nodes are upgraded: {}.", fmt::join(outdated, ", "));
      return Problem{std::move(text), {{"Finish the upgrade, one node at a time."}}};
    });
  }

  void examine_owners() {
    if (node_queues_.size() == catalog_.node_count()) return;
    catalog_.for_each_vhost([&](const broker::VhostDefinition& vhost) {
      catalog_.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
        if (catalog_.node(queue.owner) != nullptr) return;
        problems_.add("queue_without_node", Severity::critical, [&] {
          return Problem{fmt::format("Queue '{}' in vhost '{}' is unavailable: its node has rejoined without its data.",
                                     queue.name, vhost.name),
                         {{"Delete the queue so that clients can redeclare it. If you have a backup or the old data "
                           "directory, you can then recover its messages with restore_queue.",
                           {ctl_command({"delete_queue", "-p", vhost.name}, {queue.name})},
                           "the queue's bindings"}},
                         vhost.name,
                         false,
                         {object_of(catalog_, queue)}};
        });
      });
    });
  }

 private:
  NodeProblems about(std::string_view node) const { return {node, problems_}; }
  const broker::NodeDefinition& definition(const MemberStatus& member) const {
    return *catalog_.find_node(member.name);
  }
  const NodeQueues& held_by(const MemberStatus& member) const { return node_queues_.at(definition(member).id); }

  std::vector<ProblemObject> queues_of(const MemberStatus& member) const {
    std::vector<ProblemObject> objects;
    const NodeId node = definition(member).id;
    catalog_.for_each_vhost([&](const broker::VhostDefinition& vhost) {
      catalog_.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
        if (queue.owner == node) add_linked_object(objects, object_of(catalog_, queue));
      });
    });
    return objects;
  }

  // The node to force. Null if the most current node has another kind, or if a missing node runs and refuses to
  // connect.
  const broker::NodeDefinition* most_current(broker::NodeKind kind) const {
    if (std::ranges::any_of(cluster_.members, [](const MemberStatus& one) { return !one.refusal.empty(); }))
      return nullptr;
    const broker::NodeDefinition* node = catalog_.find_node(cluster_.most_current);
    return node != nullptr && node->kind == kind ? node : nullptr;
  }

  Problem no_disc_node(const MemberStatus& disc) const {
    Problem problem{
        "No disc node is running, so definitions cannot be changed. Do not restart a ram node: it cannot start without "
        "a disc node.",
        {start_node(disc)}};
    if (const broker::NodeDefinition* ram = most_current(broker::NodeKind::ram))
      problem.remedies.push_back(
          {"Only if all disc nodes are permanently lost, turn the most up-to-date ram node into a disc node. Do not "
           "stop its process first, because the definitions exist only in memory. Its clients must reconnect.",
           {ctl_command({"-n", ram->name, "stop_app"}), ctl_command({"-n", ram->name, "force_boot"}),
            ctl_command({"-n", ram->name, "start_app"})},
           "the definitions and messages that exist only on the missing nodes",
           ram->name});
    return problem;
  }

  Problem definitions_stale() const {
    return {
        fmt::format("Node {} cannot confirm that its definitions are current, so unroutable messages and requests for "
                    "unknown queues and exchanges wait.",
                    cluster_.node),
        {{"This ends by itself after a pause or an election. If it persists, check the node's CPU load and the "
          "network latency to its peers. On a slow network, raise cluster_heartbeat_interval."}}};
  }

  Problem no_leader() const {
    Problem problem{
        fmt::format(
            "Node {} can reach a majority, but no leader has been elected. The node that stopped last may be "
            "missing. If ram nodes have lost their log in a restart, the cluster recovers once all nodes are running.",
            cluster_.node),
        {{"Start any missing nodes. An election takes a few seconds."}}};
    if (const broker::NodeDefinition* disc = most_current(broker::NodeKind::disc))
      problem.remedies.push_back(
          {"If the problem persists and no other node can be started, force the most up-to-date disc node to continue.",
           {ctl_command({"-n", disc->name, "force_boot"})},
           "the changes made since that node stopped, and the messages that exist only on later queue owners",
           disc->name});
    return problem;
  }

  Problem no_majority() const {
    Problem problem{
        fmt::format("Node {} has no majority: {}. Definitions cannot be changed, and queues do not fail over.",
                    cluster_.node, cluster_.no_majority),
        {{"Start the missing nodes, or restore network connectivity."}}};
    if (continues_alone(cluster_.outlook)) {
      problem.remedies.push_back({"Or wait: this node continues alone within cluster_publish_timeout."});
      return problem;
    }
    if (const broker::NodeDefinition* disc = most_current(broker::NodeKind::disc))
      problem.remedies.push_back(
          {"Continue without the missing nodes only if they are permanently down or have lost their data.",
           {ctl_command({"-n", disc->name, "force_boot"})},
           "the definitions and messages that exist only on the missing nodes"});
    return problem;
  }

  Problem link_refused(const MemberStatus& member) const {
    return {fmt::format("Nodes {} and {} refuse to connect: {}.", cluster_.node, member.name, member.refusal),
            {{"Fix the cause and restart the node. Every node needs its own data directory and the same cluster "
              "secret, and either all or none must set cluster.ssl_options. If a node has started without its data, "
              "restore "
              "its data directory, or run join_cluster on that node."}}};
  }

  Problem node_down(const MemberStatus& member, bool can_remove) const {
    const NodeQueues& held = held_by(member);
    Problem problem{fmt::format("Node {} is down or unreachable.", member.name), {start_node(member)}};
    if (held.queues() != 0) problem.text += fmt::format(" Unavailable queues that it owns: {}.", held.queues());
    problem.objects = queues_of(member);
    if (held.members != 0)
      problem.text += fmt::format(" Quorum queues and streams missing a replica: {}.", held.members);
    if (!can_remove || member.running) return problem;
    const std::size_t lost = held.incomplete_elsewhere;
    std::string loss;
    if (lost != 0) loss = fmt::format("the messages of its queues ({}) that no other replica has", lost);
    if (held.last_replicas != 0)
      loss += fmt::format("{}the messages that damaged queues ({}) could recover from it", loss.empty() ? "" : ", and ",
                          held.last_replicas);
    problem.remedies.push_back({"If it will never return, remove it. Keep its data directory for restore_queue.",
                                {cluster::loss_by_removal(catalog_, definition(member).id)
                                     ? ctl_command({"forget_cluster_node", "--accept-loss"}, {member.name})
                                     : ctl_command({"forget_cluster_node"}, {member.name})},
                                std::move(loss)});
    return problem;
  }

  const ClusterStatus& cluster_;
  const broker::Catalog& catalog_;
  ProblemList& problems_;
  const std::map<NodeId, NodeQueues> node_queues_;
};

}  // namespace

void find_cluster_problems(const ClusterStatus& cluster, const broker::Catalog& catalog, ProblemList& problems) {
  ClusterRules rules(cluster, catalog, problems);
  rules.examine_members();
  rules.examine_links();
  for (const MemberStatus& member : cluster.members) find_health_problems(member, problems);
  rules.examine_node_types();
  rules.examine_versions();
  rules.examine_owners();
}

}  // namespace warren::manage
