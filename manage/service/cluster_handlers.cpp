// Operations on the node and its cluster.
#include <fmt/core.h>

#include "base/limits.hpp"
#include "manage/service/request_step.hpp"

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
  if (context.app_running && offline)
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
    return AdminResult(AdminError{"the cluster name must have 1 to 255 bytes", kDataError, "bad_argument", {}});
  return command_step(ChangeCatalog{broker::SetClusterName{std::string(name)}});
}

constexpr Handler kClusterHandlers[] = {
    {"ping", ping},
    {"status", [](const JsonMap&, const AdminContext&) -> RequestStep { return command_step(GetProcessStatus{}); }},
    {"cluster_status",
     [](const JsonMap&, const AdminContext&) -> RequestStep { return command_step(GetClusterStatus{}); }},
    {"start_app", [](const JsonMap&, const AdminContext&) -> RequestStep { return command_step(cluster::StartApp{}); }},
    {"stop_app", [](const JsonMap&, const AdminContext&) -> RequestStep { return command_step(cluster::StopApp{}); }},
    {"stop", [](const JsonMap&, const AdminContext&) -> RequestStep { return command_step(StopProcess{}); }},
    {"drain", [](const JsonMap&, const AdminContext&) -> RequestStep { return command_step(SetMaintenance{true}); }},
    {"revive", [](const JsonMap&, const AdminContext&) -> RequestStep { return command_step(SetMaintenance{false}); }},
    {"join_cluster", join_cluster},
    {"change_cluster_node_type", change_kind},
    {"forget_cluster_node", forget},
    {"reset",
     [](const JsonMap& arguments, const AdminContext&) -> RequestStep {
       return command_step(cluster::Reset{false, accepts_loss(arguments)});
     }},
    {"force_reset",
     [](const JsonMap& arguments, const AdminContext&) -> RequestStep {
       return command_step(cluster::Reset{true, accepts_loss(arguments)});
     }},
    {"force_boot", force_boot},
    {"set_cluster_name", set_cluster_name},
};

}  // namespace

std::span<const Handler> cluster_handlers() { return kClusterHandlers; }

}  // namespace warren::manage
