// Checks whether replicated queues need this node, for scripts that stop one node after the other.
#include <fmt/core.h>

#include <memory>
#include <utility>

#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/queue_types.hpp"
#include "cluster/placement/layout.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

// One check, with RabbitMQ's texts.
struct CriticalCheck {
  std::vector<QueueId> (*candidates)(const broker::Catalog&);
  bool (*is_critical)(const broker::Catalog&, const broker::QueueDefinition&, NodeId);
  std::string_view kind;     // of the error
  std::string_view if_none;  // completes "reported no"
  std::string_view loss;     // completes "would lose"
  std::string_view reason;   // of the HTTP API
};

constexpr CriticalCheck kMirrorSyncCheck{
    [](const broker::Catalog& catalog) { return queues_in(catalog, {}); },
    [](const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId node) {
      bool is_alone = false;
      broker::for_each_partition(catalog, queue,
                                 [&](const auto& one) { is_alone |= one.owner == node && one.in_sync.empty(); });
      return is_alone && !queue.has_members() && catalog.has_mirror_policy(queue.ref.id);
    },
    "mirror_sync_critical",
    "classic mirrored queues without online synchronised mirrors",
    "its only synchronised replica (master)",
    "There are classic mirrored queues without online synchronised mirrors"};

constexpr CriticalCheck kQuorumCheck{
    queues_with_members,
    [](const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId node) {
      return queue.has_members() && is_quorum_critical(catalog, queue, node);
    },
    "quorum_critical",
    "quorum queues with minimum quorum",
    "quorum",
    "There are quorum queues that would lose their quorum if the target node is shut down"};

AdminResult critical_queues(const CriticalCheck& check, JsonList queues, std::string_view node) {
  if (queues.empty()) return JsonValue(fmt::format("Node {} reported no {}", node, check.if_none));
  std::string lines;
  for (const JsonValue& queue : queues)
    lines += fmt::format("{}{} would lose {} if node {} is stopped", lines.empty() ? "" : "\n",
                         text_of(queue.get_object(), "readable_name"), check.loss, node);
  JsonMap details{{"reason", check.reason}};
  details["queues"] = std::move(queues);
  return AdminError{std::move(lines), kUnavailable, std::string(check.kind), std::move(details)};
}

Row critical_row(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const std::string_view vhost = vhost_name(catalog, queue.vhost);
  // The row of a classic queue stands for all its partitions.
  const std::string readable =
      queue.has_members() ? queue_phrase(catalog, queue) : fmt::format("queue '{}' in vhost '{}'", queue.name, vhost);
  return {queue.name,
          {{"name", queue.name},
           {"readable_name", readable},
           {"type", broker::queue_type_name(queue.type)},
           {"virtual_host", vhost}}};
}

template <const CriticalCheck& kCheck>
RequestStep check_critical(const JsonMap&, const AdminContext& context) {
  if (context.catalog.node_count() <= 1)
    return AdminResult(JsonValue(fmt::format("Node {} {}", context.node, kCheckDoesNotApply)));
  const broker::NodeDefinition* self = context.catalog.find_node(context.node);
  CatalogScan scan{kCheck.candidates(context.catalog)};
  scan.on_queue = [here = self == nullptr ? NodeId() : self->id](
                      CatalogScan& critical, const broker::QueueDefinition& queue, const AdminContext& now) {
    if (!kCheck.is_critical(now.catalog, queue, here)) return;
    constexpr std::uint64_t kCriticalRowUnits = 150;
    critical.work.spend(kCriticalRowUnits);
    critical.rows.push_back(critical_row(now.catalog, queue));
  };
  return and_then(run_scan(std::move(scan), context),
                  [node = std::string(context.node)](AdminResult rows) -> RequestStep {
                    if (!rows) return rows;
                    const auto queues = std::make_shared<JsonList>(std::move(rows->as_array()));
                    return compute_result(queues->size() > limits::kShortRowsMax,
                                          [queues, node] { return critical_queues(kCheck, std::move(*queues), node); });
                  });
}

// Whether the node is about to receive a replica that the queue needs to survive one more failure. A replica that
// cannot be created, because a node is down or waits for an operator, does not count: a script would wait for it in
// vain.
bool is_repairing(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                  const broker::NodeDefinition& node, const ClusterStatus& settings) {
  if (!catalog.node_reachable(node.id) || !catalog.node_reachable(queue.owner)) return false;
  const bool is_behind = queue.mirrored_by(node.id) && !contains(queue.in_sync, node.id);
  if (!queue.has_members())
    return is_behind && queue.in_sync.empty() && broker::syncs_automatically(catalog.policy_of(queue.ref.id).get());
  const std::size_t serving = serving_members(catalog, queue);
  if (serving > broker::majority_of(queue)) return false;
  return is_behind || (settings.restores_members && !queue.has_replica_on(node.id) && broker::takes_new_queues(node) &&
                       planned_members(queue) < cluster::target_members(catalog, queue, settings.target_group_size));
}

RequestStep check_catch_up(const JsonMap& arguments, const AdminContext& context) {
  CatalogScan scan{queues_with_members(context.catalog)};
  for (const QueueId id : queues_in(context.catalog, {}))
    if (!context.catalog.queue(id)->has_members()) scan.queues.push_back(id);
  scan.on_queue = [of_all = flag_of(arguments, "all_nodes"), settings = context.cluster_status()](
                      CatalogScan& found, const broker::QueueDefinition& whole, const AdminContext& now) {
    const auto examine = [&](const broker::QueueDefinition& queue) {
      now.catalog.for_each_node([&](const broker::NodeDefinition& node) {
        if (found.rows.empty() && (of_all || node.name == now.node) && is_repairing(now.catalog, queue, node, settings))
          found.rows.push_back({fmt::format("Node {} is catching up: {} needs this replica to survive a failure",
                                            node.name, queue_phrase(now.catalog, queue)),
                                {}});
      });
    };
    if (whole.has_members()) return examine(whole);
    broker::for_each_partition(now.catalog, whole, examine);
  };
  scan.finish = [](Rows& rows, const AdminContext&) -> RequestStep {
    if (!rows.empty()) return refuse(rows.front().sort_key, kTemporary, "catching_up");
    return AdminResult(JsonValue("No queue is waiting for a replica to catch up"));
  };
  return run_scan(std::move(scan), context);
}

const Operation kCriticalNodeOperations[] = {
    {.name = "check_caught_up",
     .meaning = "Fails with exit code 75 while the node is syncing a replica that a queue needs to survive a failure",
     .options = {{.name = "all_nodes", .meaning = "check all running nodes, not just this one"}},
     .shape = ResultShape::text,
     .banner = "Checking if node {node} has caught up ...",
     .run = check_catch_up,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/caught-up", respond_health}}},
    {.name = "check_if_node_is_mirror_sync_critical",
     .meaning = "Fails if stopping the node would leave mirrored queues without an in-sync mirror",
     .shape = ResultShape::text,
     .banner = "Checking if node {node} is critical for data safety of any classic mirrored queues ...",
     .run = check_critical<kMirrorSyncCheck>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/node-is-mirror-sync-critical", respond_health}}},
    {.name = "await_online_synchronized_mirror",
     .meaning = "Waits until every mirrored queue of the node has an in-sync mirror",
     .banner = "Will wait for a synchronised mirror be online for all classic mirrored queues, timeout: {timeout_s} "
               "seconds...",
     .timeout_s = 120,
     .run = kRunByTool},
    {.name = "check_if_node_is_quorum_critical",
     .meaning = "Fails if stopping the node would leave quorum queues, streams or delayed exchanges without a majority "
                "of in-sync members",
     .shape = ResultShape::text,
     .banner = "Checking if node {node} is critical for quorum of any quorum queues ...",
     .run = check_critical<kQuorumCheck>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/node-is-quorum-critical", respond_health}}},
    {.name = "await_online_quorum_plus_one",
     .meaning = "Waits until the cluster and its quorum queues, streams and delayed exchanges would keep a majority "
                "without the node",
     .banner = "Will wait for a quorum + 1 of nodes to be online, timeout: {timeout_s} seconds...",
     .timeout_s = 120,
     .run = kRunByTool},
};

}  // namespace

std::span<const Operation> critical_node_operations() { return kCriticalNodeOperations; }

}  // namespace warren::manage
