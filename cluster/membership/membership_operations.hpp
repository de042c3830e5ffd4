// Runs the operator commands that move this node into or out of a cluster, or remove other members. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/membership/commands.hpp"
#include "cluster/membership/membership_io.hpp"
#include "cluster/membership/membership_view.hpp"

namespace warren::cluster {

// ---- inputs ----

struct OperatorRequest {
  std::uint64_t request = 0;
  MembershipCommand command;
};
// The broker has started or stopped serving clients. The driver also sends this in response to every
// MembershipEffects::set_serving.
struct ServingChanged {
  bool on = false;
};
// A periodic input, a few times a second, that completes or times out requests waiting for the broker to start.
struct CheckWaiting {
  Instant now = 0;
};
struct IdentityStored {
  std::string error = {};  // why the identity could not be stored; empty if it is durable
};
// The response to MembershipEffects::find_empty_queues_of.
struct EmptyQueuesFound {
  std::set<QueueId> queues;  // the node's empty queues; no entries if the node did not answer
};
// Another node says that the cluster has removed this node.
struct RemovedFromCluster {
  std::string according_to;
};

// A seed node belongs to another cluster. If this node has founded a cluster that is still unused, it deletes its data
// and restarts as a new node.
struct ClusterFound {};

using MembershipInput = std::variant<OperatorRequest, ServingChanged, CheckWaiting, RpcResult, IdentityStored,
                                     EmptyQueuesFound, RemovedFromCluster, ClusterFound>;

// ---- effects ----

struct OperatorReply {
  std::uint64_t request = 0;
  MembershipReply reply;
};
// A catalog command to propose for an operator's request. The command's outcome is the reply to the request.
struct OperatorProposal {
  std::uint64_t request = 0;
  broker::Command command;
};

// Effects, in the order in which the driver carries them out.
struct MembershipEffects {
  std::optional<bool> may_have_left;    // new value to store for NodeIdentity::may_have_left
  std::optional<StoredIdentity> store;  // an identity to store; the driver answers with IdentityStored
  bool restart = false;                 // restart with the stored identity; this process takes no more commands
  std::string removed_by = {};          // if set, exit: the named node reports that the cluster has removed this node
  bool is_decommissioned = false;       // log that the cluster has removed this node to complete its decommission
  bool has_left = false;                // log that an unfinished change has left this node without a cluster
  std::optional<bool> set_serving;      // if set, start or stop serving clients; the driver answers with ServingChanged
  NodeId find_empty_queues_of = {};     // if set, ask this node for its empty queues; answered with EmptyQueuesFound
  bool force_recovery = false;
  std::vector<OperatorProposal> proposals;
  std::vector<RpcCall> calls;  // RPCs to send; the driver answers each with RpcResult
  std::vector<OperatorReply> replies;
};

// Runs one membership change at a time. Each step can be repeated after an error or a crash: the old cluster confirms
// that the node has left before the new cluster adds it, and the node deletes its data last.
class MembershipOperations {
 public:
  // How long start_app waits for a majority before it fails. The broker still starts when the majority is back.
  static constexpr Instant kStartWithoutMajority_ms = 30'000;

  // `generation`: a random id for the new cluster that this node founds if it is reset.
  MembershipOperations(NodeIdentity self, std::uint64_t generation)
      : self_(std::move(self)), generation_(generation), may_have_left_(self_.may_have_left) {}

  void step(const MembershipInput& input, const MembershipView& view, MembershipEffects& effects);
  // Whether the cluster has removed this node at the end of its decommission. The node then serves no clients.
  bool is_decommissioned() const { return is_decommissioned_; }

 private:
  // The steps of a membership change, in order. If the broker had to be stopped, the node counts its messages again
  // afterwards.
  enum class Step : std::uint8_t { checking, counting, replacing, stopping, leaving, joining, storing };
  struct Change {
    std::uint64_t request = 0;
    std::string cluster = {};  // the name of a member of the cluster to join; if empty, the node founds a cluster
    broker::NodeKind kind = broker::NodeKind::disc;
    bool accepts_loss = false;               // the operator accepts the loss of messages
    std::optional<ForgetNode> forgets = {};  // if set, the change removes the named node instead of changing this node
    // The incarnation of a member of `cluster` that this node must replace; 0: none.
    std::uint64_t lost_incarnation = 0;
    Step step = Step::checking;
    std::uint64_t call = 0;              // the id of the pending RPC
    broker::NodeDefinition peer = {};    // the member that is asked to remove this node
    bool is_peer_running = true;         // whether `peer` is running and reachable
    std::vector<NodeId> elsewhere = {};  // former peers that have since moved to other clusters
    bool is_returning = false;           // the node rejoins the cluster that it leaves, to change its node type
    bool was_serving = false;            // the broker was serving clients, and resumes after the change
    bool gives_way = false;  // the node abandons its unused cluster to join a seed's cluster; no operator is waiting
  };
  // The start_app or stop_app requests that wait for the broker to reach that state. A request for the opposite state
  // cancels them, so all of them wait for the same state.
  struct Waiting {
    bool is_for_start = false;
    bool ends_maintenance = false;  // the broker was stopped, so starting it also ends maintenance mode
    Instant no_majority_since = kNever;
    std::vector<std::uint64_t> requests = {};
  };

  void on(const OperatorRequest& input, const MembershipView& view, MembershipEffects& effects);
  void on(const ServingChanged& input, const MembershipView& view, MembershipEffects& effects);
  void on(const CheckWaiting& input, const MembershipView& view, MembershipEffects& effects);
  void on(const RpcResult& input, const MembershipView& view, MembershipEffects& effects);
  void on(const IdentityStored& input, const MembershipView& view, MembershipEffects& effects);
  void on(const EmptyQueuesFound& input, const MembershipView& view, MembershipEffects& effects);
  void on(const RemovedFromCluster& input, const MembershipView& view, MembershipEffects& effects);
  void on(const ClusterFound& input, const MembershipView& view, MembershipEffects& effects);

  void run(std::uint64_t request, const JoinCluster& command, const MembershipView& view, MembershipEffects&);
  void run(std::uint64_t request, const Reset& command, const MembershipView& view, MembershipEffects&);
  void run(std::uint64_t request, const ChangeNodeType& command, const MembershipView& view, MembershipEffects&);
  void run(std::uint64_t request, const ForgetNode& command, const MembershipView& view, MembershipEffects&);
  void run(std::uint64_t request, const StartApp&, const MembershipView& view, MembershipEffects& effects);
  void run(std::uint64_t request, const StopApp&, const MembershipView&, MembershipEffects& effects);

  void await_serving(std::uint64_t request, bool on, MembershipEffects& effects);
  void end_start_if_drained(const MembershipView& view, MembershipEffects& effects);
  void reply_to_waiting(const MembershipReply& reply, MembershipEffects& effects);

  void on_checked(const RpcResult& result, const MembershipView& view, MembershipEffects& effects);
  // The node whose data the current change destroys; none if the catalog does not list it.
  NodeId node_to_remove(const MembershipView& view) const;
  // Calls proceed(), unless the change would lose messages and the operator has not accepted that.
  void check_loss(const MembershipView& view, MembershipEffects& effects);
  void proceed(const MembershipView& view, MembershipEffects& effects);
  void forget(const MembershipView& view, MembershipEffects& effects);
  void on_replaced(const RpcResult& result, const MembershipView& view, MembershipEffects& effects);
  void leave(const MembershipView& view, MembershipEffects& effects);
  void set_may_have_left(bool may_have_left, MembershipEffects& effects);
  void on_deserted(MembershipEffects& effects);
  void on_left(const RpcResult& result, const MembershipView& view, MembershipEffects& effects);
  void join_or_found(MembershipEffects& effects);
  void on_joined(const RpcResult& result, MembershipEffects& effects);
  void call(Step step, std::string to, std::string request, MembershipEffects& effects);
  void store(NodeIdentity identity, MembershipEffects& effects);
  void fail(MembershipFailure error, MembershipEffects& effects);
  void finish(MembershipReply reply, MembershipEffects& effects);

  const NodeIdentity self_;
  const std::uint64_t generation_;
  std::optional<Change> change_;
  std::uint64_t last_call_ = 0;
  Waiting waiting_;
  // Whether this node has asked its cluster to remove it, and was not rejected. Equals the stored
  // NodeIdentity::may_have_left.
  bool may_have_left_;
  bool has_asked_to_leave_ = false;  // this process, rather than an earlier one, has sent a LeaveRequest
  bool has_reported_leaving_ = false;
  bool is_decommissioned_ = false;
};

}  // namespace warren::cluster
