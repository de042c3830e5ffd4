// Distributes the owners of replicated queues evenly. Only nodes with an in-sync mirror become owners, so no message is
// lost. Partitions need no mirror: they move with their messages, after the command has returned.
#include <fmt/core.h>

#include <map>
#include <memory>
#include <utility>

#include "base/limits.hpp"
#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/queue_types.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/replication/balance.hpp"

namespace warren::manage {
namespace {

using broker::NodeDefinition;
using broker::QueueDefinition;

// Columns of the first query, for the lengths of queues.
constexpr std::string_view kName = "name";
constexpr std::string_view kVhost = "vhost";
constexpr std::string_view kMessages = "messages";

// A copy of parts of the catalog, so that another thread can plan and report.
struct Rebalancing {
  std::vector<OwnedQueue> queues;                                // the selected replicated queues whose node runs
  std::map<QueueId, std::pair<std::string, std::string>> names;  // their vhosts and names
  std::map<QueueId, broker::QueueType> types;
  std::vector<NodeId> possible_owners;
  std::map<NodeId, std::string> node_names;
  Rows lengths;
  Balance plan;
  broker::MovePartitions partition_moves;
  JsonList partition_rows;  // of these moves

  bool takes_long() const { return queues.size() + lengths.size() > limits::kShortRowsMax; }
};

std::vector<NodeId> possible_owners(const broker::Catalog& catalog) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const NodeDefinition& node) {
    if (node.running && !node.draining && node.kind != broker::NodeKind::witness &&
        node.health == broker::NodeHealth::healthy)
      nodes.push_back(node.id);
  });
  return nodes;
}

std::map<std::pair<std::string_view, std::string_view>, std::uint64_t> lengths(const Rows& rows) {
  std::map<std::pair<std::string_view, std::string_view>, std::uint64_t> found;
  for (const Row& row : rows) {
    if (const auto count = integer_of(row.cells, kMessages); count && *count >= 0)
      found[{text_of(row.cells, kVhost), text_of(row.cells, kName)}] = static_cast<std::uint64_t>(*count);
  }
  return found;
}

void plan(Rebalancing& state) {
  const Rows rows = std::exchange(state.lengths, {});
  const auto length = lengths(rows);
  for (OwnedQueue& queue : state.queues) {
    const auto& [vhost, name] = state.names.at(queue.queue);
    if (const auto found = length.find({vhost, name}); found != length.end()) queue.messages = found->second;
  }
  state.plan = balance(state.queues, state.possible_owners);
}

// The new owners of transferred queues. The catalog of this node may not have them yet.
std::map<QueueId, NodeId> new_owners(const Rows& rows) {
  std::map<QueueId, NodeId> arrived;
  for (const Row& row : rows) {
    const auto queue = integer_of(row.cells, kTransferredQueue);
    const auto to = integer_of(row.cells, kTransferTarget);
    if (queue && to && flag_of(row.cells, kWasTransferred))
      arrived[QueueId(static_cast<std::uint64_t>(*queue))] = NodeId(static_cast<std::uint32_t>(*to));
  }
  return arrived;
}

JsonList node_table(const std::map<QueueId, NodeId>& arrived, Rebalancing& state) {
  std::map<NodeId, std::map<broker::QueueType, std::int64_t>> owned;
  for (const NodeId node : state.possible_owners) owned[node] = {};
  for (const OwnedQueue& queue : state.queues) {
    const auto at = arrived.find(queue.queue);
    ++owned[at == arrived.end() ? queue.owner : at->second][state.types.at(queue.queue)];
  }
  JsonList rows;
  for (auto& [node, counts] : owned)
    rows.emplace_back(JsonMap{{"Node name", state.node_names[node]},
                              {"Number of quorum queues", counts[broker::QueueType::quorum]},
                              {"Number of replicated classic queues", counts[broker::QueueType::classic]},
                              {"Number of streams", counts[broker::QueueType::stream]}});
  return rows;
}

// Builds the result: transferred queues, remaining ones, and queues per node.
AdminResult report(const std::map<QueueId, NodeId>& arrived, Rebalancing& state) {
  JsonList moved;
  JsonList left;
  const auto add_queue = [&](QueueId queue, std::string_view why_left) {
    const auto& [vhost, name] = state.names.at(queue);
    JsonMap row{{kName, name}, {kVhost, vhost}};
    const auto at = arrived.find(queue);
    if (at != arrived.end())
      row["moved to"] = state.node_names[at->second];
    else
      row["not moved, because"] = why_left;
    (at != arrived.end() ? moved : left).emplace_back(std::move(row));
  };
  for (const QueueTransfer& move : state.plan.transfers) add_queue(move.queue, "the transfer timed out");
  for (const QueueId queue : state.plan.unmovable) add_queue(queue, "no node with fewer queues has an in-sync mirror");
  JsonMap tables;
  if (!moved.empty()) tables["moved"] = std::move(moved);
  if (!left.empty()) tables["left"] = std::move(left);
  if (!state.partition_rows.empty()) tables["partitions"] = std::move(state.partition_rows);
  tables["nodes"] = node_table(arrived, state);
  return JsonValue(std::move(tables));
}

RequestStep transfer_planned(const std::shared_ptr<Rebalancing>& state) {
  const auto finish = [state](const Rows& rows) {
    return and_then(
        compute_result(state->takes_long(), [state, arrived = new_owners(rows)] { return report(arrived, *state); }),
        [state](AdminResult tables) -> RequestStep {
          if (state->partition_moves.to.empty()) return tables;
          return propose(std::move(state->partition_moves), *std::move(tables));
        });
  };
  if (state->plan.transfers.empty()) return finish({});
  ShardQueryStep step{{QueryKind::transfers, {}, {}, state->plan.transfers}};
  step.next_step = [finish](const Rows& rows, const JsonMap&, const AdminContext&) { return finish(rows); };
  return step;
}

// Moves beyond the limit of one command are left to the next rebalance.
void plan_partitions(const broker::Catalog& catalog, const QueueDefinition& first, Rebalancing& state) {
  broker::MovePartitions moves;
  broker::plan_even_spread(catalog, first, moves);
  for (std::size_t i = 0; i < moves.to.size(); ++i) {
    const bool has_room = state.partition_moves.to.size() < warren::limits::kReassignedPerCommandMax;
    state.partition_rows.emplace_back(
        JsonMap{{kName, first.name},
                {kVhost, vhost_name(catalog, first.vhost)},
                {"partition", catalog.queue(moves.partitions[i])->partitioning->number},
                {"moving to", has_room ? node_name(catalog, moves.to[i]) : "(run again)"}});
    if (!has_room) return;
    state.partition_moves.partitions.push_back(moves.partitions[i]);
    state.partition_moves.to.push_back(moves.to[i]);
  }
}

// Requires: the patterns are valid. An empty one matches every name.
RequestStep select_queues(Rows rows, const JsonMap& arguments, const AdminContext& context) {
  const auto state = std::make_shared<Rebalancing>();
  state->lengths = std::move(rows);
  CatalogScan scan{queues_in(context.catalog, {})};
  scan.on_queue = [state, matches = QueuePatterns(arguments), type = text_in(arguments, "type")](
                      CatalogScan&, const QueueDefinition& queue, const AdminContext& now) {
    if (type != "all" && type != broker::queue_type_name(queue.type)) return;
    const bool is_transferable =
        queue.has_members() ? broker::has_majority(now.catalog, queue)
                            : now.catalog.has_mirror_policy(queue.ref.id) && now.catalog.node_running(queue.owner);
    if ((!is_transferable && !queue.is_partition()) || !matches(now.catalog, queue)) return;
    if (queue.is_partition()) return plan_partitions(now.catalog, queue, *state);
    std::vector<NodeId> targets = queue.in_sync;
    std::erase_if(targets, [&](NodeId node) {
      return contains(queue.group->leaving, node) || contains(queue.group->joining, node);
    });
    state->queues.push_back({queue.ref.id, queue.owner, std::move(targets)});
    state->names.try_emplace(queue.ref.id, vhost_name(now.catalog, queue.vhost), queue.name);
    state->types[queue.ref.id] = queue.type;
  };
  scan.finish = [state](Rows&, const AdminContext& now) {
    state->possible_owners = possible_owners(now.catalog);
    now.catalog.for_each_node([&](const NodeDefinition& node) { state->node_names[node.id] = node.name; });
    return compute_then(
        state->takes_long(), [state] { plan(*state); }, now,
        [state](const AdminContext&) { return transfer_planned(state); });
  };
  return run_scan(std::move(scan), context);
}

RequestStep rebalance(const JsonMap& arguments, const AdminContext&) {
  const std::string_view type = text_of(arguments, "type");
  if (type != "all" && type != "classic" && type != "quorum" && type != "stream")
    return AdminResult(
        AdminError{fmt::format("type {} is not supported. Try one of all, quorum, classic, stream.", type),
                   kUnavailable,
                   "bad_argument",
                   {}});
  if (auto failure = check_patterns(arguments, {"vhost_pattern", "queue_pattern"}))
    return AdminResult(std::move(*failure));
  ShardQuery query{QueryKind::queues, {}, {std::string(kName), std::string(kVhost), std::string(kMessages)}};
  return ShardQueryStep{std::move(query), false, false, select_queues, arguments};
}

RequestStep post_upgrade(const JsonMap&, const AdminContext& context) {
  return rebalance(JsonMap{{"type", "all"}}, context);
}

const Operation kRebalanceOperations[] = {
    {.name = "rebalance",
     .meaning = "Distributes replicated queues and partitions over the nodes; type: all, classic, quorum or stream",
     .arguments = {{"type"}},
     .options = {kVhostPatternOption, kQueuePatternOption},
     .shape = ResultShape::tables,
     .banner = "Re-balancing leaders of {type} queues...",
     .run = rebalance,
     .routes = {{.method = "POST", .path = "/api/rebalance/queues", .respond = respond_done, .preset = "type=all"}}},
    {.name = "post_upgrade",
     .meaning = "Distributes the owners of replicated queues over the nodes, as the last step of an upgrade",
     .shape = ResultShape::tables,
     .banner = "Executing post upgrade checks...",
     .run = post_upgrade},
};

}  // namespace

std::span<const Operation> rebalance_operations() { return kRebalanceOperations; }

}  // namespace warren::manage
