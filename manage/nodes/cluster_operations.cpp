// Operations on the node and its cluster.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/limits.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

NodeCommandStep command_step(NodeCommand request) { return {std::move(request), {}}; }

bool accepts_loss(const JsonMap& arguments) { return flag_of(arguments, "accept_loss"); }

RequestStep ping(const JsonMap&, const AdminContext&) { return AdminResult(JsonValue("Ping succeeded")); }

RequestStep join_cluster(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view member = text_of(arguments, "member");
  const bool ram = flag_of(arguments, "ram");
  if (ram && flag_of(arguments, "disc"))
    return AdminResult(AdminError{fmt::format("Bad argument: {}", kBadNodeKind), kDataError, "bad_argument", {}});
  if (member == context.node)
    return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::with_itself, member)));
  return command_step(cluster::JoinCluster{std::string(member), ram ? broker::NodeKind::ram : broker::NodeKind::disc,
                                           accepts_loss(arguments)});
}

RequestStep change_kind(const JsonMap& arguments, const AdminContext&) {
  const std::string_view kind = text_of(arguments, "kind");
  const bool ram = kind == "ram";
  if (!ram && kind != "disc" && kind != "disk")
    return AdminResult(AdminError{fmt::format("Bad argument: {}", kBadNodeKind), kDataError, "bad_argument", {}});
  return command_step(
      cluster::ChangeNodeType{ram ? broker::NodeKind::ram : broker::NodeKind::disc, accepts_loss(arguments)});
}

// A node with a stopped broker has an outdated catalog, so only the controller checks the member.
RequestStep forget(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view member = text_of(arguments, "member");
  const bool offline = flag_of(arguments, "offline");
  if (context.app_running && offline && context.condition.unreachable.empty())
    return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::online_node_offline_flag)));
  if (!context.app_running && !offline)
    return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::offline_node_no_offline_flag)));
  if (context.app_running) {
    const broker::NodeDefinition* node = context.catalog.find_node(member);
    if (node == nullptr)
      return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::not_a_cluster_node)));
    if (member == context.node)
      return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::still_running, member)));
  }
  return command_step(cluster::ForgetNode{std::string(member), offline, accepts_loss(arguments)});
}

RequestStep force_boot(const JsonMap&, const AdminContext& context) {
  if (context.app_running && context.condition.no_majority.empty()) return AdminResult(app_must_stop());
  return command_step(ForceBoot{});
}

RequestStep set_cluster_name(const JsonMap& arguments, const AdminContext&) {
  const std::string_view name = text_of(arguments, "name");
  if (name.empty() || name.size() > warren::limits::kShortStringBytesMax)
    return AdminResult(AdminError{"the cluster name must be 1 to 255 bytes long", kDataError, "bad_argument", {}});
  return command_step(ChangeCatalog{broker::SetClusterName{std::string(name)}});
}

RequestStep get_cluster_name(const JsonMap&, const AdminContext&) {
  return NodeCommandStep{GetClusterStatus{}, {}, [](const ClusterStatus& status, const JsonMap&) -> AdminResult {
                           return JsonValue(JsonMap{{"name", status.cluster_name}});
                         }};
}

// A member that does not answer gets a row too, because a step of the change may not have reached it.
RequestStep secrets_of_members(const Rows& answers, const JsonMap&, const AdminContext& context) {
  Rows rows;
  context.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    Row row{node.name, {{"node", node.name}, {"first", ""}, {"second", ""}, {"file", "unknown"}}};
    if (const auto answer = std::ranges::find(answers, node.name, &Row::sort_key); answer != answers.end())
      for (const auto& cell : answer->cells) row.cells[cell.key()] = cell.value();
    rows.push_back(std::move(row));
  });
  return rows_result(std::move(rows));
}

RequestStep list_cluster_secrets(const JsonMap&, const AdminContext&) {
  return ShardQueryStep{.query = {QueryKind::secrets, {}, {}}, .next_step = secrets_of_members};
}

// For commands without arguments.
template <class Command>
RequestStep run_command(const JsonMap&, const AdminContext&) {
  return command_step(Command{});
}

template <bool kOn>
RequestStep set_maintenance(const JsonMap&, const AdminContext&) {
  return command_step(SetMaintenance{kOn});
}

template <bool kForce>
RequestStep reset_node(const JsonMap& arguments, const AdminContext&) {
  return command_step(cluster::Reset{kForce, accepts_loss(arguments)});
}

// Without this option, the node rejects operations that would destroy the only replica of any messages.
constexpr Option kAcceptLoss{.name = "accept_loss", .meaning = "destroy data that exists only on that node"};
// warrenctl uses this itself, if the node is not running.
constexpr Option kDataDirectory{.name = "data_dir",
                                .value = "directory",
                                .meaning = "the data directory of a stopped node, if it is not found automatically"};

const Operation kClusterOperations[] = {
    {.name = "ping",
     .meaning = "Checks that the node's process is running and responding",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Will ping {node}. This only checks if the OS process is running. Timeout: {timeout} ms.",
     .timeout_s = 60,
     .run = ping},
    {.name = "status",
     .meaning = "Shows the node's status: version, data directory and resource usage",
     .options = {{.name = "unit", .value = "unit", .meaning = "bytes, kb, mb, gb or tb (gb)"}},
     .app = AppState::any,
     .shape = ResultShape::status,
     .banner = "Status of node {node} ...",
     .run = run_command<GetProcessStatus>},
    {.name = "start_app",
     .meaning = "Starts the broker in a running process",
     .app = AppState::any,
     .banner = "Starting node {node} ...",
     .run = run_command<cluster::StartApp>},
    {.name = "stop_app",
     .meaning = "Stops the broker but keeps the process and its control socket",
     .app = AppState::any,
     .banner = "Stopping rabbit application on node {node} ...",
     .run = run_command<cluster::StopApp>},
    {.name = "stop",
     .meaning = "Stops the broker and its process; with a pid file, waits for that process to exit",
     .arguments = {{"pid_file", Presence::optional}},
     .options = {{.name = "idempotent", .meaning = "succeed even if the node is not running"}},
     .app = AppState::any,
     .banner = "Stopping and halting node {node} ...",
     .run = run_command<StopProcess>},
    {.name = "shutdown",
     .meaning = "Stops the broker and its process, and waits for the process to exit",
     .options = {{.name = "wait", .meaning = "wait for the process to exit (default)"},
                 {.name = "no_wait", .meaning = "do not wait for the process to exit"}},
     .app = AppState::any,
     .banner = "Shutting down RabbitMQ node {node} running at PID {pid}",
     .run = kRunByTool},
    {.name = "await_startup",
     .meaning = "Waits until the node has started",
     .app = AppState::any,
     .timeout_s = 300,
     .run = kRunByTool},
    {.name = "wait",
     .meaning = "Waits until the node identified by a pid file or pid has started",
     .arguments = {{"pid_file", Presence::optional}},
     .options = {{.name = "pid", .letter = 'P', .value = "pid", .meaning = "the pid, instead of a pid file"}},
     .app = AppState::any,
     .timeout_s = 10,
     .run = kRunByTool},
    {.name = "drain",
     .meaning = "Puts the node into maintenance mode, in which it serves no clients",
     .banner = "Will put node {node} into maintenance mode. The node will no longer serve any client traffic!",
     .run = set_maintenance<true>,
     .routes = {{.method = "POST",
                 .path = "/api/nodes/{node}/drain",
                 .respond = respond_done,
                 .exists = node_exists,
                 .runs_on_node = true}}},
    {.name = "revive",
     .meaning = "Takes the node out of maintenance mode",
     .banner = "Will put node {node} back into regular operating mode. The node will again serve client traffic and "
               "host primary queue replicas.",
     .run = set_maintenance<false>,
     .routes = {{.method = "POST",
                 .path = "/api/nodes/{node}/revive",
                 .respond = respond_done,
                 .exists = node_exists,
                 .runs_on_node = true}}},
    {.name = "cluster_status",
     .meaning = "Shows the members of the cluster and their problems",
     .app = AppState::any,
     .shape = ResultShape::cluster_status,
     .banner = "Cluster status of node {node} ...",
     .run = run_command<GetClusterStatus>},
    {.name = "join_cluster",
     .meaning = "Joins the cluster of another node; destroys this node's data",
     .arguments = {{"member"}},
     .options = {{.name = "disc", .meaning = "keep definitions on disk (default)"},
                 {.name = "ram", .meaning = "keep definitions in memory only"},
                 kAcceptLoss},
     .app = AppState::any,
     .banner = "Clustering node {node} with {member}",
     .run = join_cluster},
    {.name = "change_cluster_node_type",
     .meaning = "Changes the node to a disc or ram node; destroys its queues",
     .arguments = {{"kind"}},
     .options = {kAcceptLoss},
     .app = AppState::stopped,
     .banner = "Turning {node} into a {kind} node",
     .run = change_kind},
    {.name = "forget_cluster_node",
     .meaning = "Removes a stopped node from the cluster; destroys queues that exist only on it",
     .arguments = {{"member"}},
     .options = {{.name = "offline", .meaning = "run the operation on a stopped node"}, kAcceptLoss, kDataDirectory},
     .app = AppState::any,
     .banner = "Removing node {member} from the cluster",
     .run = forget},
    {.name = "reset",
     .meaning = "Removes the node from its cluster and destroys all of its data",
     .options = {kAcceptLoss},
     .app = AppState::stopped,
     .banner = "Resetting node {node} ...",
     .run = reset_node<false>},
    {.name = "force_reset",
     .meaning = "Destroys all data of the node without contacting its cluster",
     .options = {{.name = "accept_loss", .meaning = "has no effect, because this command never asks"}},
     .app = AppState::stopped,
     .banner = "Forcefully resetting node {node} ...",
     .run = reset_node<true>},
    {.name = "force_boot",
     .meaning = "Forces a node that has no majority to continue without the missing nodes, or a stopped node to do so "
                "at its next start; as a last resort, turns the most up-to-date ram node into a disc node",
     .options = {kDataDirectory},
     .app = AppState::any,
     .run = force_boot},
    {.name = "set_cluster_name",
     .meaning = "Sets the cluster name",
     .arguments = {{"name"}},
     .banner = "Setting cluster name to {name} ...",
     .run = set_cluster_name,
     .routes = {{"PUT", "/api/cluster-name"}}},
    {.name = "get_cluster_name",
     .meaning = "Shows the cluster name",
     .is_command = false,
     .app = AppState::any,
     .run = get_cluster_name,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/cluster-name"}}},
    {.name = "reload_cluster_secret",
     .meaning = "Reloads the node's cluster secret file; an invalid file leaves the current secret in use",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Reloading the cluster secret of node {node} ...",
     .run = run_command<ReloadClusterSecret>},
    {.name = "list_cluster_secrets",
     .meaning =
         "Lists the fingerprints of the cluster secrets that each node accepts, and the state of its secret file",
     .app = AppState::any,
     .shape = ResultShape::rows,
     .banner = "Listing the cluster secrets of all nodes ...",
     .columns = {"node", "first", "second", "file"},
     .run = list_cluster_secrets},
    {.name = "await_online_nodes",
     .meaning = "Waits until at least the given number of cluster nodes are running",
     .arguments = {{"count"}},
     .app = AppState::any,
     .banner = "Will wait for at least {count} nodes to join the cluster of {node}. Timeout: {timeout_s} seconds.",
     .timeout_s = 300,
     .run = kRunByTool},
};

}  // namespace

std::span<const Operation> cluster_operations() { return kClusterOperations; }

}  // namespace warren::manage
