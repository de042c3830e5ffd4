// Operations that move queues between nodes (docs/guides/growing.md). They only record a request in the catalog, and
// the leader carries it out (cluster/placement). So they return at once, and warrenctl waits by asking for
// placement_status.
#include <fmt/format.h>

#include <memory>
#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "broker/queue/queue_types.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/placement/placement_report.hpp"

namespace warren::manage {
namespace {

// Proposes the command unless its plan cannot be carried out, or this is a dry run. The result describes the plan.
RequestStep propose_if_it_fits(broker::Command command, bool is_dry_run, const PlanPreview& preview, const DiskUse& use,
                               const AdminContext& context) {
  if (broker::are_members_suspended(context.catalog))
    return refuse(
        "queues cannot move while this node is running without its peer in a two-node cluster; start the peer, or "
        "remove it with forget_cluster_node",
        kUnavailable, "members_suspended");
  if (auto error = use.check_room(context.catalog, preview)) return AdminResult(*std::move(error));
  JsonValue plan(JsonMap{{"dry_run", is_dry_run},
                         {"move_count", preview.moves.size()},
                         {"moves", planned_rows(context.catalog, preview, use)},
                         {"shares", share_rows(context.catalog, preview, preview.shares_after)}});
  if (is_dry_run) return AdminResult(std::move(plan));
  return propose(std::move(command), std::move(plan));
}

// ---- rebalance ----

RequestStep start_rebalance(broker::RebalanceScope scope, bool is_dry_run) {
  return query_disk_use(
      [scope = std::move(scope), is_dry_run](const std::shared_ptr<const DiskUse>& use, const AdminContext& context) {
        const broker::StartRebalance command{scope, use->large_queues()};
        cluster::LayoutRequest request = layout_request(context);
        request.rebalance = scope;
        request.large_queues = command.large_queues;
        return preview_plan(std::move(request), context, [=](const PlanPreview& preview, const AdminContext& now) {
          return propose_if_it_fits(command, is_dry_run, preview, *use, now);
        });
      });
}

RequestStep rebalance(const JsonMap& arguments, const AdminContext&) {
  broker::RebalanceScope scope{.vhost_pattern = text_in(arguments, "vhost_pattern"),
                               .queue_pattern = text_in(arguments, "queue_pattern"),
                               .keeps_replicas = flag_of(arguments, "owners_only")};
  const std::string_view type = text_of(arguments, "type");
  for (const auto known : {broker::QueueType::classic, broker::QueueType::quorum, broker::QueueType::stream})
    if (type == broker::queue_type_name(known)) scope.type = known;
  if (type != "all" && !scope.type)
    return refuse(fmt::format("type {} is not supported. Try one of all, quorum, classic, stream.", type), kUnavailable,
                  "bad_argument");
  if (auto error = check_patterns(arguments, {"vhost_pattern", "queue_pattern"})) return AdminResult(*std::move(error));
  return start_rebalance(std::move(scope), flag_of(arguments, "dry_run"));
}

// Tools run it after the upgrade of each node, and must not fail because a rebalance is running already.
RequestStep post_upgrade(const JsonMap& arguments, const AdminContext& context) {
  const broker::RebalanceDefinition& present = context.catalog.rebalance();
  return start_rebalance(present.is_running() ? present.scope : broker::RebalanceScope{.keeps_replicas = true},
                         flag_of(arguments, "dry_run"));
}

RequestStep cancel_rebalance(const JsonMap&, const AdminContext&) { return propose(broker::EndRebalance{}); }

// ---- decommission ----

AdminError no_such_member() { return admin_error(membership_error(cluster::MembershipErrorKind::not_a_cluster_node)); }

std::optional<AdminError> check_can_be_emptied(NodeId id, const PlanPreview& preview, const broker::Catalog& catalog) {
  const broker::NodeDefinition* node = catalog.node(id);
  if (node == nullptr) return no_such_member();
  // A repeated command only waits for the first one.
  if (node->decommissioning) return std::nullopt;
  if (const broker::CheckError error = broker::check_dispensable(catalog, *node))
    return AdminError{error->text, kUnavailable, "node_needed", {}};
  if (preview.stuck.empty()) return std::nullopt;
  std::string text =
      fmt::format("cannot decommission node {}:\n  {}", node->name, fmt::join(stuck_texts(catalog, preview), "\n  "));
  if (!node->running)
    text += "\nStart the node. If it is permanently lost, 'forget_cluster_node --accept-loss' abandons these queues.";
  return AdminError{std::move(text), kUnavailable, "queues_cannot_move", {}};
}

RequestStep decommission(const JsonMap& arguments, const AdminContext& context) {
  const broker::NodeDefinition* node = context.catalog.find_node(text_of(arguments, "member"));
  if (node == nullptr) return AdminResult(no_such_member());
  return query_disk_use([id = node->id, is_dry_run = flag_of(arguments, "dry_run")](
                            const std::shared_ptr<const DiskUse>& use, const AdminContext& later) {
    cluster::LayoutRequest request = layout_request(later);
    request.decommissioned = id;
    return preview_plan(
        std::move(request), later, [=](const PlanPreview& preview, const AdminContext& now) -> RequestStep {
          if (auto error = check_can_be_emptied(id, preview, now.catalog)) return AdminResult(*std::move(error));
          return propose_if_it_fits(broker::SetDecommissioning{id, true}, is_dry_run, preview, *use, now);
        });
  });
}

RequestStep cancel_decommission(const JsonMap& arguments, const AdminContext& context) {
  const broker::NodeDefinition* node = context.catalog.find_node(text_of(arguments, "member"));
  if (node == nullptr) return AdminResult(no_such_member());
  return propose(broker::SetDecommissioning{node->id, false});
}

// ---- state ----

RequestStep placement_status(const JsonMap&, const AdminContext& context) {
  cluster::LayoutRequest request = layout_request(context);
  if (const broker::RebalanceDefinition& present = context.catalog.rebalance(); present.is_running()) {
    request.rebalance = present.scope;
    request.large_queues = present.large_queues;
  }
  return preview_plan(std::move(request), context, [](const PlanPreview& preview, const AdminContext& now) {
    return query_move_progress(preview.moving, now,
                               [preview](const ProgressOfMoves& progress, const AdminContext& later) {
                                 return RequestStep(AdminResult(JsonValue(placement_report(preview, progress, later))));
                               });
  });
}

RequestStep describe_move(const JsonMap& arguments, const ProgressOfMoves& progress, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(*std::move(unknown));
  const broker::QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr)
    return refuse(fmt::format("no queue '{}' in vhost '{}'", text_of(arguments, "queue"), vhost_in(arguments)),
                  kUnavailable, "not_found");
  return AdminResult(JsonValue(JsonList{move_row(context.catalog, *queue, progress)}));
}

RequestStep show_move_state(const JsonMap& arguments, const AdminContext& context) {
  std::vector<QueueId> moving;
  const broker::QueueDefinition* queue = queue_in(arguments, context);
  if (queue != nullptr && cluster::is_moving(context.catalog, *queue)) moving.push_back(queue->ref.id);
  return query_move_progress(moving, context, [arguments](const ProgressOfMoves& progress, const AdminContext& later) {
    return describe_move(arguments, progress, later);
  });
}

// RabbitMQ answers a rebalance with status 204.
HttpResponse respond_plan(const ApiRequest& request, const AdminResult& result) {
  const bool is_dry_run = result && flag_of(result->get_object(), "dry_run");
  return is_dry_run ? respond_value(request, result) : respond_done(request, result);
}

constexpr Option kOnlyPlan{.name = "dry_run", .meaning = "only list the planned moves and the resulting distribution"};
constexpr Option kNoWaitForMoves{.name = "no_wait", .meaning = "do not wait for completion; see placement_status"};

const Operation kPlacementOperations[] = {
    {.name = "rebalance",
     .meaning = "Moves queues and their messages until they are spread evenly across the nodes; type: all, classic, "
                "quorum or stream",
     .arguments = {{"type"}},
     .options = {kVhostPatternOption,
                 kQueuePatternOption,
                 {.name = "owners_only",
                  .meaning = "only transfer ownership among existing replicas; copy no messages"},
                 kOnlyPlan,
                 kNoWaitForMoves},
     .shape = ResultShape::tables,
     .banner = "Re-balancing leaders of {type} queues...",
     .run = rebalance,
     .routes = {{.method = "POST", .path = "/api/rebalance/queues", .respond = respond_plan, .preset = "type=all"}}},
    {.name = "cancel_rebalance",
     .meaning = "Cancels a rebalance and rolls back the moves in progress; completed moves are kept",
     .banner = "Cancelling the rebalance ...",
     .run = cancel_rebalance,
     .routes = {{"DELETE", "/api/rebalance/queues", respond_done}}},
    {.name = "post_upgrade",
     .meaning = "Rebalances the owners of replicated queues across the nodes, as the last step of an upgrade",
     .options = {kOnlyPlan, kNoWaitForMoves},
     .shape = ResultShape::tables,
     .banner = "Executing post upgrade checks...",
     .run = post_upgrade},
    {.name = "decommission",
     .meaning = "Moves all queues and their messages off a node, then removes the node from the cluster",
     .arguments = {{"member"}},
     .options = {kOnlyPlan, kNoWaitForMoves},
     .shape = ResultShape::tables,
     .banner = "Decommissioning node {member} ...",
     .run = decommission,
     .routes = {{"POST", "/api/nodes/{member}/decommission", respond_plan}}},
    {.name = "cancel_decommission",
     .meaning = "Cancels the decommissioning of a node; queues that have already moved stay where they are",
     .arguments = {{"member"}},
     .banner = "Cancelling the decommissioning of node {member} ...",
     .run = cancel_decommission,
     .routes = {{"DELETE", "/api/nodes/{member}/decommission", respond_done}}},
    {.name = "placement_status",
     .meaning =
         "Shows how queues are distributed across the nodes, the progress of running moves, and what is blocking them",
     .app = AppState::any,
     .shape = ResultShape::report,
     .banner = "Describing the placement of queues, as node {node} sees it ...",
     .run = placement_status,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/placement"}}},
    {.name = "move_state",
     .meaning = "Shows the owner of a queue, and the source and destination nodes if it is moving",
     .arguments = {{"queue"}},
     .options = {kPartitionOption},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Showing the move state of queue '{queue}' in vhost '{vhost}' ...",
     .columns = {"vhost", "name", "owner", "from", "to", "state", "bytes_left", "time_left_s"},
     .run = show_move_state},
};

}  // namespace

std::span<const Operation> placement_operations() { return kPlacementOperations; }

}  // namespace warren::manage
