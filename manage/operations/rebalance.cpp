// Distributes the owners of mirrored queues evenly. Only nodes with an in-sync mirror become owners, so no message is
// lost.
#include <fmt/core.h>

#include <map>
#include <utility>

#include "base/regex.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/listings/columns.hpp"
#include "manage/operations/table.hpp"
#include "manage/service/balance.hpp"

namespace warren::manage {
namespace {

using broker::NodeDefinition;
using broker::QueueDefinition;

// Columns of the first query, for the lengths of queues.
constexpr std::string_view kName = "name";
constexpr std::string_view kVhost = "vhost";
constexpr std::string_view kMessages = "messages";

// Calls visit(queue) for the selected mirrored queues whose node runs.
template <class Visit>
void for_each_selected(const JsonMap& arguments, const broker::Catalog& catalog, const Visit& visit) {
  const std::string_view of_vhosts = text_of(arguments, "vhost_pattern");
  const std::string_view of_queues = text_of(arguments, "queue_pattern");
  const auto vhosts = Regex::parse(of_vhosts);
  const auto queues = Regex::parse(of_queues);
  const auto fits = [](std::string_view text, const auto& pattern, std::string_view name) {
    return text.empty() || (pattern && pattern->matches(name));
  };
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (!fits(of_vhosts, vhosts, vhost.name)) return;
    catalog.for_each_queue(vhost.id, [&](const QueueDefinition& queue) {
      if (!fits(of_queues, queues, queue.name) || !catalog.has_mirror_policy(queue.ref.id)) return;
      if (catalog.node_running(queue.owner)) visit(queue);
    });
  });
}

std::vector<NodeId> possible_owners(const broker::Catalog& catalog) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const NodeDefinition& node) {
    if (node.running && !node.draining && node.kind != broker::NodeKind::witness) nodes.push_back(node.id);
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

Balance plan(const Rows& rows, const JsonMap& arguments, const broker::Catalog& catalog) {
  const auto length = lengths(rows);
  const std::vector<NodeId> nodes = possible_owners(catalog);
  std::vector<OwnedQueue> queues;
  for_each_selected(arguments, catalog, [&](const QueueDefinition& queue) {
    const auto found = length.find({vhost_name(catalog, queue.vhost), queue.name});
    queues.push_back({queue.ref.id, queue.owner, queue.in_sync, found == length.end() ? 0 : found->second});
  });
  return balance(std::move(queues), nodes);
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

JsonList node_table(const std::map<QueueId, NodeId>& arrived, const JsonMap& arguments,
                    const broker::Catalog& catalog) {
  std::map<NodeId, std::int64_t> owned;
  for (const NodeId node : possible_owners(catalog)) owned[node] = 0;
  for_each_selected(arguments, catalog, [&](const QueueDefinition& queue) {
    const auto at = arrived.find(queue.ref.id);
    ++owned[at == arrived.end() ? queue.owner : at->second];
  });
  JsonList rows;
  for (const auto& [node, count] : owned)
    rows.emplace_back(JsonMap{{"Node name", node_name(catalog, node)},
                              {"Number of quorum queues", 0},
                              {"Number of replicated classic queues", count}});
  return rows;
}

// Builds the result: transferred queues, remaining ones, and queues per node.
RequestStep report(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  const std::map<QueueId, NodeId> arrived = new_owners(rows);
  JsonList moved;
  JsonList left;
  const auto add_queue = [&](const JsonValue& number, const JsonValue* to) {
    const auto id = integer_in(number);
    const QueueDefinition* queue = id ? context.catalog.queue(QueueId(static_cast<std::uint64_t>(*id))) : nullptr;
    if (queue == nullptr) return;
    JsonMap row;
    row[kName] = queue->name;
    row[kVhost] = vhost_name(context.catalog, queue->vhost);
    const auto at = arrived.find(queue->ref.id);
    if (at != arrived.end()) {
      row["moved to"] = node_name(context.catalog, at->second);
      moved.emplace_back(std::move(row));
      return;
    }
    row["not moved, because"] =
        to == nullptr ? "no node with fewer queues has an in-sync mirror" : "the transfer timed out";
    left.emplace_back(std::move(row));
  };
  for (const JsonValue& move : list_of(arguments, "moves")) add_queue(move, &move);
  for (const JsonValue& queue : list_of(arguments, "stuck")) add_queue(queue, nullptr);
  JsonMap tables;
  if (!moved.empty()) tables["moved"] = std::move(moved);
  if (!left.empty()) tables["left"] = std::move(left);
  tables["nodes"] = node_table(arrived, arguments, context.catalog);
  return AdminResult(JsonValue(std::move(tables)));
}

RequestStep on_planned(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  Balance wanted = plan(rows, arguments, context.catalog);
  JsonList moves;
  JsonList stuck;
  for (const QueueTransfer& move : wanted.transfers) moves.emplace_back(move.queue.value);
  for (const QueueId queue : wanted.unmovable) stuck.emplace_back(queue.value);
  JsonMap kept = arguments;
  kept["moves"] = std::move(moves);
  kept["stuck"] = std::move(stuck);
  if (wanted.transfers.empty()) return report({}, kept, context);
  ShardQuery query{QueryKind::transfers, {}, {}, std::move(wanted.transfers)};
  return ShardQueryStep{std::move(query), false, false, report, std::move(kept)};
}

RequestStep rebalance(const JsonMap& arguments, const AdminContext&) {
  const std::string_view type = text_of(arguments, "type");
  if (type != "all" && type != "classic")
    return AdminResult(AdminError{
        fmt::format("type {} is not supported. Try one of all, classic.", type), kUnavailable, "bad_argument", {}});
  if (auto failure = check_patterns(arguments, {"vhost_pattern", "queue_pattern"}))
    return AdminResult(std::move(*failure));
  ShardQuery query{QueryKind::queues, {}, {std::string(kName), std::string(kVhost), std::string(kMessages)}};
  return ShardQueryStep{std::move(query), false, false, on_planned, arguments};
}

RequestStep post_upgrade(const JsonMap&, const AdminContext& context) {
  return rebalance(JsonMap{{"type", "all"}}, context);
}

const Operation kRebalanceOperations[] = {
    {.name = "rebalance",
     .meaning = "Distributes the owners of mirrored queues over the nodes; type: all or classic",
     .arguments = {{"type"}},
     .options = {{.name = "vhost_pattern", .value = "pattern", .meaning = "only queues of these virtual hosts (.*)"},
                 {.name = "queue_pattern", .value = "pattern", .meaning = "only queues of these names (.*)"}},
     .shape = ResultShape::tables,
     .banner = "Re-balancing leaders of {type} queues...",
     .run = rebalance,
     .routes = {{.method = "POST", .path = "/api/rebalance/queues", .respond = respond_done, .preset = "type=all"}}},
    {.name = "post_upgrade",
     .meaning = "Distributes the owners of mirrored queues over the nodes, as the last step of an upgrade",
     .shape = ResultShape::tables,
     .banner = "Executing post upgrade checks...",
     .run = post_upgrade},
    {.name = "await_online_quorum_plus_one",
     .meaning = "Waits until the cluster would have a majority without the node",
     .banner = "Will wait for a quorum + 1 of nodes to be online, timeout: {timeout_s} seconds...",
     .timeout_s = 120,
     .run = kRunByTool},
};

}  // namespace

std::span<const Operation> rebalance_operations() { return kRebalanceOperations; }

}  // namespace warren::manage
