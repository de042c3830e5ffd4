// Answers RPCs of other nodes: join, leave, member lists.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/identity.hpp"
#include "cluster/membership/membership_rpc.hpp"

namespace warren::cluster {

// The response to another node's RPC. `rpc_id` is the id that the driver gave the request.
struct RpcReply {
  std::uint64_t rpc_id = 0;
  std::string response;
};

// Handles other nodes' join, leave and member list RPCs. Requires: the catalog outlives the service.
class MembershipService {
 public:
  MembershipService(const NodeIdentity& identity, const broker::Catalog& catalog)
      : identity_(identity), catalog_(catalog) {}

  // Handles another node's RPC, and returns the catalog change to propose, if any. Requests to join or leave are
  // answered later, when that change has a result. `serves` says whether this node serves clients.
  std::optional<AdminRequest> on_request(std::uint64_t rpc_id, std::string_view request, bool serves);
  // Handles the result of an AdminRequest that on_request() returned. Returns false if the reply is for someone else.
  bool on_admin_reply(const AdminReply& answer);
  std::vector<RpcReply> take_replies() { return std::exchange(replies_, {}); }
  // Returns and clears the latest member list that another node of this cluster has sent.
  std::vector<NodeInfo> take_members() { return std::exchange(members_, {}); }
  // Replies to leaving nodes once the Raft group has removed them, or after a timeout.
  void check_leaving(const raft::Configuration& group, Instant now);

 private:
  struct PendingRequest {
    std::uint64_t rpc_id = 0;
    std::string joining_node;  // the name of the node that asks to join; empty if the request is to leave
    NodeId leaving_node = {};
  };
  struct PendingLeave {
    std::uint64_t rpc_id = 0;
    NodeId node;
    // When to reply even if the node is still in the Raft group; set by the next check_leaving().
    Instant deadline = kNever;
  };

  std::optional<AdminRequest> on(std::uint64_t rpc_id, const JoinRequest& request, bool serves);
  std::optional<AdminRequest> on(std::uint64_t rpc_id, const LeaveRequest& request, bool serves);
  std::optional<AdminRequest> on(std::uint64_t rpc_id, const MemberList& list, bool serves);
  template <class Other>
  std::optional<AdminRequest> on(std::uint64_t rpc_id, const Other&, bool) {
    replies_.push_back({rpc_id, {}});
    return std::nullopt;
  }
  std::nullopt_t reply(std::uint64_t rpc_id, const RpcMessage& answer) {
    replies_.push_back({rpc_id, encode(answer)});
    return std::nullopt;
  }
  JoinResponse join_response(std::string_view name) const;
  AdminRequestId next();

  const NodeIdentity identity_;
  const broker::Catalog& catalog_;
  std::map<AdminRequestId, PendingRequest> pending_requests_;
  std::vector<PendingLeave> pending_leaves_;
  AdminRequestId last_request_ = 0;
  std::vector<RpcReply> replies_;
  std::vector<NodeInfo> members_;
};

std::vector<NodeInfo> node_infos(const broker::Catalog& catalog);

}  // namespace warren::cluster
