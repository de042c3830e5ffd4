// Operations that diagnose a cluster (docs/guides/monitoring.md).
#include <memory>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/core/rules.hpp"
#include "manage/http/access.hpp"
#include "manage/http/routes.hpp"
#include "manage/nodes/cluster_report.hpp"
#include "manage/placement/preview.hpp"
#include "manage/queues/requeue_loops.hpp"
#include "manage/queues/stalled_consumers.hpp"
#include "manage/replication/member_rules.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

RequestStep report_problems(ProblemList& problems, const AdminContext& context) {
  const broker::Catalog& catalog = context.catalog;
  const bool sees_all = has_tag(context, RequiredTag::administrator);
  const ClusterStatus cluster = context.cluster_status();
  find_cluster_problems(cluster, catalog, problems);
  find_registry_gaps(cluster, problems);
  // The definitions of a node that does not serve may be outdated.
  if (context.app_running) find_vhost_problems(catalog, problems);
  if (context.app_running && sees_all) find_user_problems(catalog, context.rules.logins, problems);
  const auto is_visible = [&](std::string_view name) {
    const broker::VhostDefinition* vhost = catalog.find_vhost(name);
    return sees_all || name.empty() || (vhost != nullptr && context.user->may_open(catalog, *vhost));
  };
  problems.fit_remedies(context.rules.platform, context.node);
  JsonMap report = problems.report(is_visible, sees_all);
  report["node"] = context.node;
  return AdminResult(JsonValue(std::move(report)));
}

RequestStep examine_placement(const std::shared_ptr<ProblemList>& problems, const AdminContext& context) {
  bool are_queues_moving = context.catalog.rebalance().is_running();
  context.catalog.for_each_node([&](const broker::NodeDefinition& node) { are_queues_moving |= node.decommissioning; });
  if (!context.app_running || context.catalog.node_count() < 2 || are_queues_moving)
    return report_problems(*problems, context);
  cluster::LayoutRequest request = layout_request(context);
  request.rebalance.emplace();
  return preview_plan(std::move(request), context, [problems](const PlanPreview& preview, const AdminContext& now) {
    find_placement_problems(preview, now.catalog, *problems);
    return report_problems(*problems, now);
  });
}

void add_reported_problems(const Rows& rows, const broker::Catalog& catalog, ProblemList& problems) {
  problems.add_rows(rows);
  StalledConsumers stalled;
  stalled.add_rows(rows);
  stalled.report(catalog, problems);
  RequeueLoops loops;
  loops.add_rows(rows);
  loops.report(catalog, problems);
}

RequestStep examine_definitions(const Rows& rows, const JsonMap&, const AdminContext& context) {
  const auto problems = std::make_shared<ProblemList>();
  add_reported_problems(rows, context.catalog, *problems);
  const auto outages = std::make_shared<MemberOutages>();
  CatalogScan scan;
  if (context.app_running) scan.exchanges = exchanges_in(context.catalog, {});
  if (context.app_running) scan.queues = replicated_queues(context.catalog);
  scan.on_queue = [problems, outages, target_group_size = context.cluster_status().target_group_size](
                      CatalogScan&, const broker::QueueDefinition& queue, const AdminContext& now) {
    outages->examine(now.catalog, queue);
    find_member_problems(now.catalog, queue, target_group_size, *problems);
  };
  scan.on_exchange = [problems](CatalogScan&, const broker::Exchange& exchange, const AdminContext& now) {
    find_exchange_problems(now.catalog, exchange, *problems);
  };
  scan.finish = [problems, outages](Rows&, const AdminContext& now) {
    outages->report(*problems);
    return examine_placement(problems, now);
  };
  return run_scan(std::move(scan), context);
}

// The catalog of this node has ended with its removal, so all other rules would mislead.
RequestStep report_decommission(const AdminContext& context) {
  ProblemList problems;
  problems.add("node_decommissioned", Severity::notice, [&] {
    return Problem{
        fmt::format("Node {} has been decommissioned and hosts no queues.", context.node),
        {{.text = "Shut the node down and disable its service.",
          .commands = {ctl_command({"-n", context.node, "shutdown"})},
          .pod_text = "Lower replicas in the Helm values, then delete this pod's persistent volume claims."}}};
  });
  problems.fit_remedies(context.rules.platform, context.node);
  return AdminResult(JsonValue(problems.report([](std::string_view) { return true; }, true)));
}

RequestStep doctor(const JsonMap&, const AdminContext& context) {
  if (context.condition.is_decommissioned) return report_decommission(context);
  return ShardQueryStep{.query = {QueryKind::problems, {}, {}}, .next_step = examine_definitions};
}

// `queue`: the id of the object, if it is a queue. The shards then examine no other queue.
RequestStep examine_object(ProblemObject object, QueueId queue) {
  const auto report = [object = std::move(object), queue](const Rows& rows, const JsonMap&,
                                                          const AdminContext& context) {
    ProblemList problems(object);
    add_reported_problems(rows, context.catalog, problems);
    MemberOutages outages;
    if (const broker::QueueDefinition* whole = context.catalog.queue(queue))
      broker::for_each_partition(context.catalog, *whole, [&](const broker::QueueDefinition& one) {
        outages.examine(context.catalog, one);
        find_member_problems(context.catalog, one, context.cluster_status().target_group_size, problems);
      });
    outages.report(problems);
    return report_problems(problems, context);
  };
  ShardQuery query{QueryKind::problems, {}, {}};
  query.queue = queue;
  return ShardQueryStep{.query = std::move(query), .next_step = report};
}

const broker::QueueDefinition* queue_in(const JsonMap& arguments, const broker::Catalog& catalog) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(vhost_in(arguments));
  return vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, text_of(arguments, "queue"));
}

bool has_queue_in_path(const JsonMap& path, const broker::Catalog& catalog) {
  return queue_in(path, catalog) != nullptr;
}

RequestStep queue_problems(const JsonMap& arguments, const AdminContext& context) {
  const broker::QueueDefinition* queue = queue_in(arguments, context.catalog);
  if (queue == nullptr) return AdminResult(AdminError{"Queue not found", kDataError, "not_found", {}});
  return examine_object(object_of(context.catalog, *queue), queue->ref.id);
}

RequestStep node_problems(const JsonMap& arguments, const AdminContext&) {
  return examine_object({ProblemObject::Type::node, text_in(arguments, "node")}, {});
}

RequestStep connection_problems(const JsonMap& arguments, const AdminContext&) {
  return examine_object({ProblemObject::Type::connection, text_in(arguments, "name")}, {});
}

RequestStep report_with_timeline(const Rows& rows, const JsonMap&, const AdminContext& context) {
  JsonList timeline;
  for (const Row& row : rows) timeline.emplace_back(row.cells);
  const bool sees_all = has_tag(context, RequiredTag::administrator);
  return AdminResult(
      JsonValue(cluster_report(context.cluster_status(), context.catalog, std::move(timeline), sees_all)));
}

RequestStep report_cluster(const JsonMap&, const AdminContext&) {
  return ShardQueryStep{.query = {QueryKind::timeline, {}, {}}, .local_only = true, .next_step = report_with_timeline};
}

const Operation kDoctorOperations[] = {
    {.name = "doctor",
     .meaning = "Diagnoses cluster problems and suggests fixes; fails if any problem is more severe than a notice",
     .app = AppState::any,
     .shape = ResultShape::report,
     .banner = "Examining the cluster of node {node} ...",
     .run = doctor,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/doctor"}}},
    {.name = "queue_problems",
     .meaning = "Shows the problems that doctor finds with one queue",
     .arguments = {{"queue"}},
     .takes_vhost = true,
     .is_command = false,
     .shape = ResultShape::report,
     .run = queue_problems,
     .required_tag = RequiredTag::monitoring,
     .routes = {{.method = "GET", .path = "/api/queues/{vhost}/{queue}/problems", .exists = has_queue_in_path}}},
    {.name = "node_problems",
     .meaning = "Shows the problems that doctor finds with one node",
     .arguments = {{"node"}},
     .is_command = false,
     .app = AppState::any,
     .shape = ResultShape::report,
     .run = node_problems,
     .required_tag = RequiredTag::monitoring,
     .routes = {{.method = "GET", .path = "/api/nodes/{node}/problems", .exists = node_exists}}},
    {.name = "connection_problems",
     .meaning = "Shows the problems that doctor finds with one client connection",
     .arguments = {{"name"}},
     .is_command = false,
     .shape = ResultShape::report,
     .run = connection_problems,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/connections/{name}/problems"}}},
    {.name = "cluster_report",
     .meaning = "Shows the links between nodes, what would happen if a node stopped, and recent failovers",
     .app = AppState::any,
     .shape = ResultShape::report,
     .banner = "Describing the cluster of node {node} ...",
     .run = report_cluster,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/cluster"}}},
};

}  // namespace

std::span<const Operation> doctor_operations() { return kDoctorOperations; }

}  // namespace warren::manage
