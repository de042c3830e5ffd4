// Operators' commands that change to which cluster this node belongs, and the removal of other members. No I/O.
#pragma once

#include <cstdint>
#include <optional>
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
// The broker serves clients now, or does not. Also follows each MembershipEffects::set_serving.
struct ServingChanged {
  bool on = false;
};
// The driver sends this a few times a second.
struct CheckWaiting {
  Instant now = 0;
};
struct IdentityStored {
  std::string error = {};  // empty: it is durable
};
// Another node says that the cluster has removed this node.
struct RemovedFromCluster {
  std::string according_to;
};

// A seed has a cluster. An unused founder deletes its data and starts again as a new node.
struct ClusterFound {};

using MembershipInput = std::variant<OperatorRequest, ServingChanged, CheckWaiting, RpcResult, IdentityStored,
                                     RemovedFromCluster, ClusterFound>;

// ---- effects ----

struct OperatorReply {
  std::uint64_t request = 0;
  MembershipReply reply;
};
// The reply to the request is the outcome of this command.
struct OperatorProposal {
  std::uint64_t request = 0;
  broker::Command command;
};

// Effects, in the order in which the driver carries them out.
struct MembershipEffects {
  std::optional<bool> may_have_left;    // store it in the present identity
  std::optional<StoredIdentity> store;  // answered with IdentityStored
  bool restart = false;                 // with the stored identity; operators then reach the new process only
  std::string removed_by = {};          // end the process: the cluster has removed this node, according to that one
  bool is_decommissioned = false;       // log that the cluster has removed this node, as an operator wanted
  bool has_left = false;                // log that this node is in no cluster, because a change was not finished
  std::optional<bool> set_serving;      // answered with ServingChanged
  bool force_recovery = false;
  std::vector<OperatorProposal> proposals;
  std::vector<RpcCall> calls;  // answered with RpcResult
  std::vector<OperatorReply> replies;
};

// Runs one change of membership at a time. Each step can be repeated after an error or a crash: the former cluster
// confirms that the node has left it before another one adds it, and the node gives up its data last.
class MembershipOperations {
 public:
  // start_app fails after this time without a majority. The broker still starts when the majority is back.
  static constexpr Instant kStartWithoutMajority_ms = 30'000;

  // `generation`: of the cluster that this node founds when it is reset; random.
  MembershipOperations(NodeIdentity self, std::uint64_t generation)
      : self_(std::move(self)), generation_(generation), may_have_left_(self_.may_have_left) {}

  void step(const MembershipInput& input, const MembershipView& view, MembershipEffects& effects);
  // Whether the cluster has removed this node at the end of its decommission. Its broker is stopped then.
  bool is_decommissioned() const { return is_decommissioned_; }

 private:
  enum class Step : std::uint8_t { checking, stopping, leaving, joining, storing };
  struct Change {
    std::uint64_t request = 0;
    std::string cluster = {};  // a member of the cluster to join; empty: the node founds one
    broker::NodeKind kind = broker::NodeKind::disc;
    bool accepts_loss = false;  // of this node's queues
    Step step = Step::checking;
    std::uint64_t call = 0;              // the pending RPC
    broker::NodeDefinition peer = {};    // the member that is asked to remove this node
    bool is_peer_running = true;         // that member
    std::vector<NodeId> elsewhere = {};  // members that are in other clusters by now
    bool is_returning = false;           // joins the cluster that it leaves
    bool was_serving = false;            // the broker starts again afterwards
    bool gives_way = false;              // to the cluster of a seed; no operator waits
  };
  // Requests that wait for the broker. A request for the opposite state ends them, so all wait for the same one.
  struct Waiting {
    bool is_for_start = false;
    bool ends_maintenance = false;  // the broker was stopped before this start
    Instant no_majority_since = kNever;
    std::vector<std::uint64_t> requests = {};
  };

  void on(const OperatorRequest& input, const MembershipView& view, MembershipEffects& effects);
  void on(const ServingChanged& input, const MembershipView& view, MembershipEffects& effects);
  void on(const CheckWaiting& input, const MembershipView& view, MembershipEffects& effects);
  void on(const RpcResult& input, const MembershipView& view, MembershipEffects& effects);
  void on(const IdentityStored& input, const MembershipView& view, MembershipEffects& effects);
  void on(const RemovedFromCluster& input, const MembershipView& view, MembershipEffects& effects);
  void on(const ClusterFound& input, const MembershipView& view, MembershipEffects& effects);

  void run(std::uint64_t request, const JoinCluster& command, const MembershipView& view, MembershipEffects&);
  void run(std::uint64_t request, const Reset& command, const MembershipView& view, MembershipEffects&);
  void run(std::uint64_t request, const ChangeNodeType& command, const MembershipView& view, MembershipEffects&);
  void run(std::uint64_t request, const ForgetNode& command, const MembershipView& view, MembershipEffects&);
  void run(std::uint64_t request, const StartApp&, const MembershipView& view, MembershipEffects& effects);
  void run(std::uint64_t request, const StopApp&, const MembershipView&, MembershipEffects& effects);
  // Whether the operation was rejected because it would destroy queues of this node.
  bool rejects_queue_loss(std::uint64_t request, bool accept_loss, const MembershipView& view,
                          MembershipEffects&) const;

  void await_serving(std::uint64_t request, bool on, MembershipEffects& effects);
  void end_start_if_drained(const MembershipView& view, MembershipEffects& effects);
  void reply_to_waiting(const MembershipReply& reply, MembershipEffects& effects);

  void on_checked(const RpcResult& result, const MembershipView& view, MembershipEffects& effects);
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
  bool may_have_left_;  // this node has asked its cluster to remove it, and was not rejected; equal to the stored flag
  bool has_asked_to_leave_ = false;  // this process has
  bool has_reported_leaving_ = false;
  bool is_decommissioned_ = false;
};

}  // namespace warren::cluster
