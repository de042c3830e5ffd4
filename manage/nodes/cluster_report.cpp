#include "manage/nodes/cluster_report.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/text/utf8.hpp"
#include "base/text/words.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "cluster/membership/removal_loss.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

constexpr std::size_t kNamedQueuesMax = 5;

void name_at_risk(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeQueues& held) {
  if (held.at_risk.size() < kNamedQueuesMax) held.at_risk.push_back(printable_text(queue_phrase(catalog, queue)));
}

void count_members(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                   std::map<NodeId, NodeQueues>& all) {
  NodeQueues& owner = all[queue.owner];
  ++(is_quorum_critical(catalog, queue, queue.owner) ? owner.paused : owner.failing_over);
  if (is_quorum_critical(catalog, queue, queue.owner)) name_at_risk(catalog, queue, owner);
  for (const NodeId node : queue.mirrors) {
    ++all[node].members;
    if (!is_quorum_critical(catalog, queue, node)) continue;
    ++all[node].needed_members;
    name_at_risk(catalog, queue, all[node]);
  }
}

void count_queue(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                 std::map<NodeId, NodeQueues>& all) {
  for (const NodeId node : queue.mirrors) ++all[node].mirrors;
  for (const NodeId node : queue.in_sync) ++all[node].mirrors_in_sync;
  if (queue.retained->has_protected())
    catalog.for_each_node([&](const broker::NodeDefinition& node) {
      all[node.id].last_replicas += broker::may_have_lost_messages(queue, node.id);
    });
  all[queue.owner].incomplete_elsewhere += !cluster::is_complete_without(catalog, queue, queue.owner);
  if (queue.has_members()) return count_members(catalog, queue, all);
  const auto may_be_truncated = [&] {
    const auto policy = catalog.policy_of(queue.ref.id);
    return broker::allows_unsynced_owner(policy.get(), true) || broker::allows_unsynced_owner(policy.get(), false);
  };
  NodeQueues& owner = all[queue.owner];
  if (!queue.in_sync.empty())
    ++owner.failing_over;
  else if (!queue.mirrors.empty() && may_be_truncated())
    ++owner.truncated;
  else
    ++(queue.survives_restart() ? owner.unavailable : owner.deleted);
  if (queue.in_sync.empty()) name_at_risk(catalog, queue, owner);
  if (queue.in_sync.size() == 1) ++all[queue.in_sync.front()].only_mirrors;
}

struct StopEffects {
  bool is_safe = true;  // all messages stay available, and definitions can be changed
  std::vector<std::string> texts;

  void add(bool is_harmless, std::string text) {
    is_safe &= is_harmless;
    texts.push_back(std::move(text));
  }
};

// Returns why the other members could not change the catalog; null: they could.
const char* why_stuck_without(const MemberStatus& stopped, const ClusterStatus& cluster) {
  using enum cluster::Outlook;
  const auto is_left = [&](const MemberStatus& member) { return &member != &stopped && member.is_reachable; };
  if (std::ranges::none_of(cluster.members, is_left)) return "No node is left.";
  switch (stopped.outlook_without) {
    case continues:
    case disc_node_alone: return nullptr;
    case without_disc_node:
    case ram_node_alone: return "No disc node is left, so definitions cannot be changed.";
    case pauses: return "The other nodes pause and disconnect their clients (cluster_partition_handling).";
    case waits: break;
  }
  return "No majority is left, so definitions cannot be changed and queues may not fail over.";
}

StopEffects effects_of_stop(const MemberStatus& member, const NodeQueues& held, const ClusterStatus& cluster) {
  StopEffects effects;
  const char* why = why_stuck_without(member, cluster);
  if (why != nullptr) effects.add(false, why);
  const auto add = [&](bool is_harmless, std::size_t queues, std::string_view text) {
    if (queues != 0) effects.add(is_harmless, fmt::format("{} {}.", counted(queues, "queue"), text));
  };
  add(false, held.truncated, "may lose messages because no mirror is in sync");
  add(false, held.unavailable, "will be unavailable until the node is back, and will keep only persistent messages");
  add(false, held.paused + held.needed_members, "will lack a majority of in-sync replicas and become unavailable");
  add(false, held.deleted, "will be deleted (transient or exclusive)");
  if (!held.at_risk.empty())
    effects.add(false, fmt::format("Queues at risk include {}.", fmt::join(held.at_risk, ", ")));
  add(true, held.failing_over,
      why == nullptr ? "will fail over to an in-sync mirror" : "may be unavailable despite an in-sync mirror");
  add(true, held.only_mirrors, "will have no in-sync mirror");
  if (effects.texts.empty()) effects.add(true, "No queue is affected.");
  return effects;
}

}  // namespace

std::string_view member_state(const MemberStatus& member) {
  if (!member.is_reachable) return member.is_awaited ? "unresponsive" : "down";
  if (!member.running) return "not serving";
  return member.draining ? "maintenance" : "running";
}

std::map<NodeId, NodeQueues> count_node_queues(const broker::Catalog& catalog) {
  std::map<NodeId, NodeQueues> all;
  catalog.for_each_node([&](const broker::NodeDefinition& node) { all[node.id]; });
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(
        vhost.id, [&](const broker::QueueDefinition& queue) { count_queue(catalog, queue, all); });
  });
  return all;
}

JsonMap cluster_report(const ClusterStatus& cluster, const broker::Catalog& catalog, JsonList timeline,
                       bool names_queues) {
  std::map<NodeId, NodeQueues> node_queues = count_node_queues(catalog);
  if (!names_queues)
    for (auto& [node, held] : node_queues) held.at_risk.clear();
  JsonList nodes;
  std::string text;
  for (const MemberStatus& member : cluster.members) {
    const NodeQueues& held = node_queues.at(catalog.find_node(member.name)->id);
    JsonMap node{{"name", member.name},
                 {"type", member.kind},
                 {"state", member_state(member)},
                 {"version", member.version},
                 {"reaches", JsonList(member.reaches.begin(), member.reaches.end())},
                 {"queues", held.queues()},
                 {"mirrors", held.mirrors},
                 {"mirrors_in_sync", held.mirrors_in_sync}};
    text += fmt::format("{} ({}, {}): {}, {}, {} in sync\n", member.name, member.kind, member_state(member),
                        counted(held.queues(), "queue"), counted(held.mirrors, "mirror"), held.mirrors_in_sync);
    if (!member.reaches.empty())
      text += fmt::format("  receives heartbeats from {}\n", fmt::join(member.reaches, ", "));
    if (member.is_reachable) {
      const StopEffects effects = effects_of_stop(member, held, cluster);
      node["if_stopped"] =
          JsonMap{{"safe", effects.is_safe}, {"effects", JsonList(effects.texts.begin(), effects.texts.end())}};
      text += fmt::format("  {} to stop: {}\n", effects.is_safe ? "safe" : "NOT safe", fmt::join(effects.texts, " "));
    }
    nodes.emplace_back(std::move(node));
  }
  text += fmt::format("\nEvents since {} started, newest first (UTC):", cluster.node);
  for (const JsonValue& event : timeline)
    text += fmt::format("\n  {:%F %T}  {}", fmt::gmtime(integer_of(event.get_object(), "time").value_or(0) / 1000),
                        text_of(event.get_object(), "text"));
  JsonMap report{{"node", cluster.node},
                 {"leader", cluster.leader},
                 {"nodes", std::move(nodes)},
                 {"timeline", std::move(timeline)},
                 {"message", text}};
  add_feature_level(report, cluster);
  return report;
}

}  // namespace warren::manage
