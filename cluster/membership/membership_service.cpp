#include "cluster/membership/membership_service.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <variant>

namespace warren::cluster {
namespace {

// Longest wait until the Raft group has removed a leaving node.
constexpr Instant kLeaveWithin_ms = 5000;
// Request numbers of this service do not collide with those of the driver.
constexpr AdminRequestId kServiceRequests = AdminRequestId{1} << 63;

}  // namespace

std::vector<NodeInfo> node_infos(const broker::Catalog& catalog) {
  std::vector<NodeInfo> nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) { nodes.push_back({node}); });
  return nodes;
}

AdminRequestId MembershipService::next() { return kServiceRequests | ++last_request_; }

std::optional<AdminRequest> MembershipService::on_request(std::uint64_t rpc_id, std::string_view request, bool serves) {
  RpcMessage message;
  if (decode(request, message)) return std::visit([&](auto& any) { return on(rpc_id, any, serves); }, message);
  replies_.push_back({rpc_id, {}});
  return std::nullopt;
}

JoinResponse MembershipService::join_response(std::string_view name) const {
  JoinResponse answer;
  const broker::NodeDefinition* node = catalog_.find_node(name);
  if (node == nullptr) {
    answer.error = "the node was removed while it was joining";
    return answer;
  }
  answer.node_id = node->id.value;
  answer.generation = identity_.generation;
  answer.nodes = node_infos(catalog_);
  return answer;
}

std::optional<AdminRequest> MembershipService::on(std::uint64_t rpc_id, const JoinRequest& request, bool serves) {
  JoinResponse answer;
  if (request.feature_level < kOldestPeerLevel) {
    answer.error = unsupported_peer_text(request.name);
    return reply(rpc_id, answer);
  }
  const broker::NodeDefinition* known = catalog_.find_node(request.name);
  // A node that was added but never started may ask again. Any other would join without the state it should have.
  if (known != nullptr && (known->incarnation != 0 || known->kind != request.kind)) {
    answer.error =
        fmt::format("{{:inconsistent_cluster, 'Node {} thinks it\\'s clustered with node {}, but {} disagrees'}}",
                    identity_.name, request.name, request.name);
    return reply(rpc_id, answer);
  }
  if (catalog_.node_count() >= limits::kMembersMax) {
    answer.error = fmt::format("the cluster already has the maximum of {} nodes", catalog_.node_count());
    return reply(rpc_id, answer);
  }
  if (!serves) {
    answer.error = kNotServing;
    return reply(rpc_id, answer);
  }
  const AdminRequestId number = next();
  pending_requests_[number] = {rpc_id, request.name, {}};
  return AdminRequest{number,
                      {},
                      broker::AddNode{.name = request.name,
                                      .kind = request.kind,
                                      .host = request.host,
                                      .cluster_port = request.port,
                                      .feature_level = request.feature_level}};
}

std::optional<AdminRequest> MembershipService::on(std::uint64_t rpc_id, const LeaveRequest& request, bool) {
  if (request.generation != identity_.generation) return reply(rpc_id, LeaveResponse{{}, true});
  const NodeId leaving(request.node_id);
  const broker::NodeDefinition* named = catalog_.find_node(request.name);
  // If the sender's last attempt to join again got no response, the cluster has a new member that never started. If
  // that member has run, this request is late.
  const bool was_added_again = named != nullptr && named->id > leaving && named->incarnation == 0;
  const NodeId removed = was_added_again ? named->id : leaving;
  const broker::NodeDefinition* node = catalog_.node(removed);
  // The id of a node that joined under an abandoned generation may have been assigned again.
  if (node != nullptr && node->name != request.name) return reply(rpc_id, LeaveResponse{});
  // A catalog that is older than the sender does not show whether it was removed. A committed removal does.
  if (node == nullptr && catalog_.counters().node >= removed) {
    pending_leaves_.push_back({rpc_id, leaving});
    return std::nullopt;
  }
  const AdminRequestId number = next();
  pending_requests_[number] = {rpc_id, {}, leaving};
  return AdminRequest{number, {}, broker::RemoveNode{removed, node == nullptr ? 0 : node->incarnation}};
}

std::optional<AdminRequest> MembershipService::on(std::uint64_t rpc_id, const MemberList& list, bool) {
  if (list.generation == identity_.generation) members_ = list.nodes;
  replies_.push_back({rpc_id, {}});
  return std::nullopt;
}

// A leaving node stays a voter until it is removed from the group: the remaining voters alone may be no majority. If
// they are not, it leaves after a while all the same, as in RabbitMQ, and is removed when a majority is back.
void MembershipService::check_leaving(const raft::Configuration& group, Instant now) {
  std::erase_if(pending_leaves_, [&](PendingLeave& leave) {
    if (leave.deadline == kNever) leave.deadline = now + kLeaveWithin_ms;
    if (group.find(leave.node) != nullptr && now < leave.deadline) return false;
    reply(leave.rpc_id, LeaveResponse{});
    return true;
  });
}

bool MembershipService::on_admin_reply(const AdminReply& admin_reply) {
  const auto found = pending_requests_.find(admin_reply.request_id);
  if (found == pending_requests_.end()) return false;
  const PendingRequest waiting = found->second;
  pending_requests_.erase(found);
  const std::string refusal = admin_reply.error ? admin_reply.error->text : std::string{};
  if (waiting.joining_node.empty() && refusal.empty()) {
    pending_leaves_.push_back({waiting.rpc_id, waiting.leaving_node});
  } else if (waiting.joining_node.empty()) {
    reply(waiting.rpc_id, LeaveResponse{refusal});
  } else if (!refusal.empty()) {
    JoinResponse refused;
    refused.error = refusal;
    reply(waiting.rpc_id, refused);
  } else {
    reply(waiting.rpc_id, join_response(waiting.joining_node));
  }
  return true;
}

}  // namespace warren::cluster
