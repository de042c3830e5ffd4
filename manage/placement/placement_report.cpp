#include "manage/placement/placement_report.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/text/words.hpp"
#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "manage/nodes/cluster_status.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

constexpr std::size_t kStuckTextsMax = 10;
// The text of placement_status shows this many moves.
constexpr std::size_t kMovesInTextMax = 20;

// By the values of broker::RebalanceDefinition::State.
constexpr std::string_view kRebalanceStates[] = {"none", "running", "finished", "cancelled"};

std::string name_unless_none(const broker::Catalog& catalog, NodeId node) {
  return node ? std::string(node_name(catalog, node)) : std::string();
}

std::string_view placement_state(const broker::NodeDefinition& node, const cluster::LayoutNode& seen) {
  if (seen.is_decommissioning) return "decommissioning";
  if (!seen.runs) return "down";
  if (node.draining) return "maintenance";
  if (!seen.takes_part) return health_of(&node);
  return seen.takes_replicas ? "running" : "alarm";
}

std::string_view move_state(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const broker::MemberGroup& group = *queue.group;
  if (!queue.move.to && group.joining.empty() && group.leaving.empty()) return "";
  if (!cluster::is_moving(catalog, queue)) return "waiting for a node";
  const NodeId to = queue.move.to;
  if (!group.joining.empty() || (to && to != queue.owner && !contains(queue.in_sync, to))) return "copying";
  return (to && to != queue.owner) || contains(group.leaving, queue.owner) ? "changing the owner" : "removing the copy";
}

std::string_view why_stuck(const cluster::LayoutQueue& queue) {
  if (!queue.is_available && queue.kind == cluster::QueueKind::with_members) return "it has no majority";
  if (!queue.is_available) return "its owner is down";
  if (queue.has_fixed_nodes) return "its policy gives it no mirror that could take over";
  return "the nodes that could take it are down, unhealthy, in maintenance mode, or have an alarm";
}

// Reasons why a rebalance or a decommission does not continue.
std::vector<std::string> waits_of(const PlanPreview& preview, const AdminContext& context) {
  const broker::Catalog& catalog = context.catalog;
  std::vector<std::string> waits = stuck_texts(catalog, preview);
  bool is_asked = catalog.rebalance().is_running();
  for (const cluster::LayoutNode& seen : preview.nodes) {
    const broker::NodeDefinition* node = catalog.node(seen.id);
    if (node == nullptr) continue;
    is_asked |= seen.is_decommissioning;
    const bool is_awaited = contains(catalog.rebalance().nodes, seen.id) && !broker::is_going_away(*node);
    if (is_awaited && !seen.takes_part)
      waits.push_back(fmt::format("node {} cannot take its share: {}", node->name, placement_state(*node, seen)));
    if (!node->decommissioning) continue;
    if (const broker::CheckError error = broker::check_dispensable(catalog, *node)) waits.push_back(error->text);
  }
  if (is_asked && !context.condition.no_majority.empty())
    waits.push_back("the cluster has no majority: " + context.condition.no_majority);
  if (is_asked && broker::are_members_suspended(catalog))
    waits.emplace_back(
        "this node is running without its peer in a two-node cluster; start the peer, or run forget_cluster_node");
  return waits;
}

// The preview counts a move as complete. But its source may hold the only complete replica, and must not look empty.
// The source also owns the queue until the move ends, as every other listing says.
std::vector<Share> shares_with_sources(const PlanPreview& preview, const broker::Catalog& catalog) {
  std::vector<Share> shares = preview.shares_before;
  for (const QueueId id : preview.moving) {
    const broker::QueueDefinition* queue = catalog.queue(id);
    for (std::size_t index = 0; queue != nullptr && index < shares.size(); ++index) {
      const NodeId node = preview.nodes[index].id;
      if (node == queue->move.from || contains(queue->group->leaving, node)) ++shares[index].replicas;
      if (!queue->move.to || !(queue->move.takes_over || queue->move.from == queue->owner)) continue;
      if (node == queue->owner) ++shares[index].owned;
      if (node == queue->move.to && shares[index].owned != 0) --shares[index].owned;
    }
  }
  return shares;
}

// For example ", 120 MiB and 35 s left".
std::string progress_text(const JsonMap& move) {
  constexpr std::int64_t kBytesPerMiB = 1 << 20;
  const std::optional<std::int64_t> bytes = integer_of(move, "bytes_left");
  const std::optional<std::int64_t> seconds = integer_of(move, "time_left_s");
  if (!bytes) return {};
  return fmt::format(", {} MiB{} left", (*bytes + kBytesPerMiB - 1) / kBytesPerMiB,
                     seconds ? " and " + duration_text(*seconds) : "");
}

std::string placement_text(const JsonMap& report) {
  std::vector<std::string> lines;
  for (const JsonValue& value : list_of(report, "shares")) {
    const JsonMap& share = value.get_object();
    const std::string_view zone = text_of(share, "zone");
    lines.push_back(fmt::format("{} ({}{}{}): hosts {}, owns {}", text_of(share, "node"), text_of(share, "state"),
                                zone.empty() ? "" : ", zone ", zone,
                                counted(integer_of(share, "copies").value_or(0), "replica"),
                                to_json(share.at("owned"))));
  }
  lines.push_back(fmt::format("\nLast rebalance: {}. Moves left: {}.", text_of(report, "rebalance"),
                              to_json(report.at("moves_left"))));
  for (const JsonValue& node : list_of(report, "decommissioning"))
    lines.push_back(fmt::format("Node {} is being decommissioned.", std::string_view(node.get_string())));
  const JsonList& moves = list_of(report, "moves");
  for (std::size_t i = 0; i < std::min(moves.size(), kMovesInTextMax); ++i) {
    const JsonMap& move = moves[i].get_object();
    std::string line = fmt::format("  '{}' in vhost '{}'", text_of(move, "name"), text_of(move, "vhost"));
    for (const char* end : {"from", "to"})
      if (!text_of(move, end).empty()) line += fmt::format(" {} {}", end, text_of(move, end));
    lines.push_back(fmt::format("{}: {}{}", line, text_of(move, "state"), progress_text(move)));
  }
  for (const JsonValue& wait : list_of(report, "waits_for"))
    lines.push_back(fmt::format("Waiting because {}.", std::string_view(wait.get_string())));
  return fmt::format("{}", fmt::join(lines, "\n"));
}

}  // namespace

JsonList share_rows(const broker::Catalog& catalog, const PlanPreview& preview, const std::vector<Share>& shares) {
  JsonList rows;
  for (std::size_t index = 0; index < shares.size(); ++index) {
    const broker::NodeDefinition* node = catalog.node(preview.nodes[index].id);
    if (node == nullptr) continue;
    const Share& share = shares[index];
    rows.emplace_back(JsonMap{{"node", node->name},
                              {"zone", node->zone},
                              {"state", placement_state(*node, preview.nodes[index])},
                              {"copies", share.replicas},
                              {"owned", share.owned},
                              {"quorum_queues", share.quorum_queues},
                              {"mirrored_queues", share.mirrored_queues},
                              {"streams", share.streams}});
  }
  return rows;
}

JsonList planned_rows(const broker::Catalog& catalog, const PlanPreview& preview, const DiskUse& use) {
  JsonList rows;
  for (const cluster::PlannedMove& planned : preview.moves) {
    if (rows.size() == kListedMovesMax) break;
    const broker::QueueDefinition* queue = catalog.queue(planned.queue);
    if (queue == nullptr) continue;
    const broker::QueueMove& move = planned.move;
    rows.emplace_back(JsonMap{{"vhost", vhost_name(catalog, queue->vhost)},
                              {"name", listed_name(*queue)},
                              {"from", name_unless_none(catalog, move.from)},
                              {"to", name_unless_none(catalog, planned.adds_replica ? move.to : NodeId())},
                              {"new_owner", name_unless_none(catalog, move.takes_over ? move.to : NodeId())},
                              {"bytes", planned.adds_replica ? use.bytes_of(planned.queue) : 0},
                              {"reason", cluster::describe(planned.aim)}});
  }
  return rows;
}

JsonMap move_row(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                 const ProgressOfMoves& progress) {
  const auto first_of = [](NodeId node, const std::vector<NodeId>& more) {
    return node || more.empty() ? node : more.front();
  };
  const NodeId to = first_of(queue.move.to, queue.group->joining);
  JsonMap row{{"vhost", vhost_name(catalog, queue.vhost)},
              {"name", listed_name(queue)},
              {"owner", node_name(catalog, queue.owner)},
              {"from", name_unless_none(catalog, first_of(queue.move.from, queue.group->leaving))},
              {"to", name_unless_none(catalog, to)},
              {"state", move_state(catalog, queue)},
              {"bytes_copied", nullptr},
              {"bytes_left", nullptr},
              {"time_left_s", nullptr}};
  const auto copying = progress.find({queue.ref.id, to});
  if (copying == progress.end()) return row;
  row["bytes_copied"] = copying->second.bytes_copied;
  row["bytes_left"] = copying->second.bytes_left;
  if (copying->second.time_left_s) row["time_left_s"] = *copying->second.time_left_s;
  return row;
}

std::vector<std::string> stuck_texts(const broker::Catalog& catalog, const PlanPreview& preview) {
  std::vector<std::string> texts;
  for (const cluster::LayoutQueue& stuck : preview.stuck) {
    if (texts.size() == kStuckTextsMax) {
      texts.push_back(fmt::format("{} more queues cannot move", preview.stuck.size() - kStuckTextsMax));
      break;
    }
    if (const broker::QueueDefinition* queue = catalog.queue(stuck.id))
      texts.push_back(fmt::format("{} cannot move: {}", queue_phrase(catalog, *queue), why_stuck(stuck)));
  }
  return texts;
}

JsonMap placement_report(const PlanPreview& preview, const ProgressOfMoves& progress, const AdminContext& context) {
  const broker::Catalog& catalog = context.catalog;
  JsonList shares = share_rows(catalog, preview, shares_with_sources(preview, catalog));
  JsonList decommissioning;
  JsonList members;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (context.condition.is_decommissioned && node.name == context.node) return;
    members.emplace_back(node.name);
    if (node.decommissioning) decommissioning.emplace_back(node.name);
  });
  JsonList moves;
  for (const QueueId id : preview.moving)
    if (const broker::QueueDefinition* queue = catalog.queue(id); queue != nullptr && moves.size() < kListedMovesMax)
      moves.emplace_back(move_row(catalog, *queue, progress));
  const std::vector<std::string> waits = waits_of(preview, context);
  JsonMap report{{"shares", std::move(shares)},
                 {"members", std::move(members)},
                 {"decommissioning", std::move(decommissioning)},
                 {"rebalance", kRebalanceStates[static_cast<std::size_t>(catalog.rebalance().state)]},
                 {"moves", std::move(moves)},
                 {"moves_left", preview.moving.size() + preview.moves.size()},
                 {"waits_for", JsonList(waits.begin(), waits.end())}};
  report["message"] = placement_text(report);
  return report;
}

}  // namespace warren::manage
