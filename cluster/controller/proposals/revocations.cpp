#include "cluster/controller/proposals/revocations.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

namespace warren::cluster {
namespace {

bool may_narrow(std::string_view before, std::string_view after) {
  return before != after && after != ".*" && !before.empty() && before != "^$";
}

bool loses_tag(const broker::UserDefinition& user, const std::vector<std::string>& tags) {
  return std::ranges::any_of(user.tags, [&](const std::string& tag) { return std::ranges::count(tags, tag) == 0; });
}

struct RevokesAccess {
  const broker::Catalog& catalog;

  bool operator()(const broker::DeleteUser&) const { return true; }
  bool operator()(const broker::DeleteVhost&) const { return true; }
  bool operator()(const broker::ClearPermission&) const { return true; }
  bool operator()(const broker::SetPassword& command) const {
    const broker::UserDefinition* user = catalog.find_user(command.user);
    return user != nullptr && (!user->password_hash.empty() || command.password_hash.empty());
  }
  bool operator()(const broker::SetUserTags& command) const {
    const broker::UserDefinition* user = catalog.find_user(command.user);
    return user != nullptr && loses_tag(*user, command.tags);
  }
  bool operator()(const broker::PutUser& command) const {
    const broker::UserDefinition* user = catalog.find_user(command.user.name);
    return user != nullptr &&
           (user->password_hash != command.user.password_hash || loses_tag(*user, command.user.tags));
  }
  bool operator()(const broker::SetPermission& command) const {
    const broker::VhostDefinition* vhost = catalog.find_vhost(command.vhost);
    const auto* before = vhost == nullptr ? nullptr : catalog.find_permission(vhost->id, command.user);
    return before != nullptr && (may_narrow(before->configure, command.configure) ||
                                 may_narrow(before->write, command.write) || may_narrow(before->read, command.read));
  }
  // Without topic permissions, a user of the vhost may use all routing keys.
  bool operator()(const broker::SetTopicPermission& command) const {
    const broker::VhostDefinition* vhost = catalog.find_vhost(command.vhost);
    if (vhost == nullptr || catalog.find_permission(vhost->id, command.user) == nullptr) return false;
    const auto* before = catalog.tenants().topic_permission(vhost->id, command.user, command.exchange);
    return may_narrow(before == nullptr ? ".*" : before->write, command.write) ||
           may_narrow(before == nullptr ? ".*" : before->read, command.read);
  }
  template <class Other>
  bool operator()(const Other&) const {
    return false;
  }
};

bool has_applied(NodeId node, raft::Index index, const Revocations::AppliedByPeer& applied, const ClusterView& view) {
  if (const auto known = applied.find(node); known != applied.end() && known->second >= index) return true;
  // A node that catches up from a snapshot sends no notice.
  const NodeStatus* status = view.peer_statuses.find(node);
  return status != nullptr && status->generation == view.generation.id && status->last_applied.index >= index;
}

// Neither a refused connection nor a lack of messages proves that the process has ended.
bool may_serve_clients(const broker::NodeDefinition& node, const ClusterView& view) {
  if (node.id == view.identity.self || node.kind == broker::NodeKind::witness || node.incarnation == 0) return false;
  if (node.running || node.may_return) return true;
  return !view.is_stopping(node.id) && view.outages.refused_since(node.id) == kNever;
}

}  // namespace

bool revokes_access(const broker::Command& command, const broker::Catalog& catalog) {
  return std::visit(RevokesAccess{catalog}, command);
}

void Revocations::release(const AppliedByPeer& applied, const ClusterView& view, Instant now,
                          std::vector<AdminReply>& replies) {
  // The margin lets the cluster commit the end of a node that has failed just before the command.
  const Instant wait_ms = view.outages.ended_after_ms() + 2 * Outages::kQuorumGrace_ms;
  std::erase_if(held_, [&](const Held& held) {
    std::vector<std::string_view> lacking;
    bool may_wait = false;
    view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
      if (!may_serve_clients(node, view) || has_applied(node.id, held.index, applied, view)) return;
      lacking.push_back(node.name);
      may_wait |= node.running || node.may_return || view.reaches(node.id);
    });
    if (may_wait && now < held.since + wait_ms) return false;
    AdminReply& reply = replies.emplace_back(held.reply);
    if (lacking.empty()) return true;
    reply.error = {amqp::ReplyCode::precondition_failed,
                   fmt::format("the change is in effect, except on these nodes, which are unreachable: {}. If they are "
                               "running, they still grant the former access until they rejoin the cluster",
                               fmt::join(lacking, ", ")),
                   broker::ClientError::Cause::not_everywhere};
    return true;
  });
}

void Revocations::on_log_dropped(std::vector<AdminReply>& replies) {
  for (const Held& held : std::exchange(held_, {}))
    replies.push_back({held.reply.request_id,
                       broker::precondition_failed("this node has rejoined a cluster that continued without it, which "
                                                   "may have undone the change; try again")});
}

}  // namespace warren::cluster
