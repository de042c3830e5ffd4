// Announces in the catalog that this node starts or stops serving clients. Other nodes can only mark a node as down
// (docs/internals/failover.md); only the node itself can mark itself as up.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"

namespace warren::cluster {

// An operator starts or stops serving clients (start_app, stop_app).
struct ServeClients {
  bool on = true;
};
// This process was stalled, and other nodes may have taken over its queues meanwhile. The node proposes a log entry to
// catch up. Its queues pause until that entry is applied, or until a short timeout if there is no leader.
struct ProcessStalled {};
// Makes the node check again whether to propose NodeUp, because something relevant has changed.
struct AnnounceAgain {
  bool at_once = false;  // skip the minimum interval since the previous NodeUp
};

// Keeps this node's state in the catalog (running or down) in line with whether the node wants to serve clients.
//
// While the node wants to serve, it proposes NodeUp whenever the catalog does not list its process as running: after a
// start, and after it was marked as down while unreachable. NodeUp identifies the process by its incarnation, and so
// also cleans up whatever belonged to the previous process.
//
// A graceful shutdown takes these steps to spare clients a failover, each with a timeout:
//
//   1. The node gives up Raft leadership, and its queues are transferred to in-sync mirrors.
//   2. It lingers, so that its clients receive the last replies from the new owners.
//   3. It proposes NodeDown.
//   4. It waits until NodeDown is applied, and until the remaining voters do not need its vote (resignation.hpp).
//
// If all voters stop together, they skip these steps. No node would be left to serve clients, and the last node to take
// the steps would be the only one able to start, with the only valid replica of each mirrored queue.
class Announcements {
 public:
  explicit Announcements(bool serves) : serves_(serves) {}

  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const AnnounceAgain& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ServeClients& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ProcessStops& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ProcessStalled& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const LogReplaced& input, const ClusterView& view, Instant now, StepEffects& effects);
  // Call it when this node's proposal `seq` has been applied to the catalog.
  void on_applied(ProposalSeq seq);

  // Returns the proposal if it may be made now, and otherwise holds it for take_admitted(). In a single-node cluster,
  // proposals wait until the node's NodeUp is applied, because NodeUp deletes everything that belongs to an earlier
  // process.
  std::optional<broker::CatalogProposal> admit(broker::CatalogProposal proposal, const ClusterView& view);
  std::vector<broker::CatalogProposal> take_admitted(const ClusterView& view);

  // Records that this node holds messages from queue epochs up to `up_to`, which a discarded Raft log had assigned. The
  // next NodeUp makes the catalog assign only higher epochs, so that no new message reuses the position of such a
  // message.
  void report_epochs(Epoch up_to) { unreported_epochs_ = std::max(unreported_epochs_, up_to); }
  // The highest epoch passed to report_epochs() that the catalog may not know yet; zero: none.
  Epoch unreported_epochs() const { return unreported_epochs_; }

  bool serves() const { return serves_; }
  bool is_shutting_down() const { return is_shutting_down_; }
  // The sequence number of this node's latest NodeUp proposal.
  ProposalSeq last() const { return up_; }
  // Whether new clients are refused. They are refused from stop_app until start_app, and at least until the resulting
  // NodeDown is applied, because a client that connected earlier would lose its exclusive queues.
  bool refuses_clients(const LocalProposals& proposals) const { return !serves_ || proposals.is_unapplied(down_); }
  // Whether this node has been stalled, and does not know yet whether it still owns its queues (ProcessStalled).
  bool may_be_replaced(const LocalProposals& proposals, Instant now) const {
    return stall_check_ != 0 && now < stall_check_until_ && proposals.is_unapplied(stall_check_);
  }
  // Whether the stopping process may exit: the catalog lists this node as stopped and the other voters do not need its
  // vote, or the wait for that has timed out.
  bool has_left(const ClusterView& view, Instant now) const;

 private:
  void log_new_level(const ClusterView& view, StepEffects& effects);
  void announce_up(const ClusterView& view, Instant now, StepEffects& effects);
  bool awaits_failover(const ClusterView& view, Instant now);
  void announce_down(const ClusterView& view, Instant now, StepEffects& effects);
  bool may_leave(const ClusterView& view, Instant now) const;
  bool must_announce_first(const ClusterView& view) const;

  bool serves_;  // an operator wants this node to serve clients
  bool is_shutting_down_ = false;
  Instant leave_by_ = 0;  // the shutdown deadline, at which the process may exit even if it is still waiting

  ProposalSeq up_ = 0;        // the latest NodeUp proposal
  Instant announced_at_ = 0;  // when `up_` was proposed; zero: the next NodeUp need not wait
  Epoch announced_epochs_;    // the highest epoch that `up_` reports
  Epoch unreported_epochs_;
  FeatureLevel known_level_ = 0;                  // the highest committed feature level that this process has seen
  std::vector<broker::CatalogProposal> waiting_;  // proposals that are held back until the catalog lists this process
  Instant awaits_failover_until_ = kNever;        // deadline for awaits_failover(); kNever: the wait has not begun

  ProposalSeq down_ = 0;          // the NodeDown proposal that announces this node's stop
  Instant announce_down_by_ = 0;  // deadline for proposing NodeDown; zero: done or not needed
  Instant linger_until_ = 0;      // NodeDown is not proposed before this time

  ProposalSeq stall_check_ = 0;  // the proposal made after a stall; zero: none
  Instant stall_check_until_ = 0;
};

}  // namespace warren::cluster
