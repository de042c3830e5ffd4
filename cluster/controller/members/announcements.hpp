// Announces in the catalog that this node starts and stops serving clients. Other nodes only ever mark a node as down
// (docs/internals/failover.md); that it is up, it always says itself.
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
// This process was stalled, and other nodes may have taken over its queues meanwhile. It proposes an entry, and its
// queues pause until that is committed, or until a short timeout if there is no leader.
struct ProcessStalled {};
// The announcement may be possible now, or needed again.
struct AnnounceAgain {
  bool at_once = false;  // do not wait for the result of the last one
};

// Keeps the catalog's view of this node in line with what the node wants.
//
// While it wants to serve, it proposes NodeUp whenever the catalog does not list its process as running: after a start,
// and after it was marked as down in its absence. NodeUp names the process by its incarnation, and so also ends
// whatever belonged to the former one.
//
// An orderly stop takes the steps that spare clients a failover, each with a time limit:
//
//   1. It gives up the leadership, and its queues are transferred to in-sync mirrors.
//   2. It lingers, so that its clients get the last replies of the new owners.
//   3. It proposes NodeDown.
//   4. It waits until that is applied, and until the remaining voters do not need it (resignation.hpp).
//
// If all voters stop together, they skip these steps. No node is left that would serve, and the last one to take them
// would be the only one that can start, with the only valid copy of each mirrored queue.
class Announcements {
 public:
  explicit Announcements(bool serves) : serves_(serves) {}

  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const AnnounceAgain& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ServeClients& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ProcessStops& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ProcessStalled& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const LogReplaced& input, const ClusterView& view, Instant now, StepEffects& effects);
  // This proposal of this node was applied.
  void on_applied(ProposalSeq seq);

  // Returns the proposal if it may be made now, and otherwise keeps it for take_admitted(). NodeUp deletes everything
  // that belongs to a former process, so on a single node that is not registered yet, other proposals wait for it.
  std::optional<broker::CatalogProposal> admit(broker::CatalogProposal proposal, const ClusterView& view);
  std::vector<broker::CatalogProposal> take_admitted(const ClusterView& view);

  // This node has messages of epochs up to this one, from a log that it has dropped. The next NodeUp makes the catalog
  // continue above it, so that no new message gets one of their positions.
  void report_epochs(Epoch up_to) { unreported_epochs_ = std::max(unreported_epochs_, up_to); }
  // The highest epoch that the catalog may not know yet; zero: none.
  Epoch unreported_epochs() const { return unreported_epochs_; }

  bool serves() const { return serves_; }
  bool is_shutting_down() const { return is_shutting_down_; }
  // The proposal that announces this node.
  ProposalSeq last() const { return up_; }
  // A client that connects before the last stop is applied would lose its exclusive queues.
  bool refuses_clients(const LocalProposals& proposals) const { return !serves_ || proposals.is_unapplied(down_); }
  // Whether this node has been stalled, and does not know yet whether it still owns its queues (ProcessStalled).
  bool may_be_replaced(const LocalProposals& proposals, Instant now) const {
    return stall_check_ != 0 && now < stall_check_until_ && proposals.is_unapplied(stall_check_);
  }
  // The process may end: the catalog lists this node as stopped and the other voters do not need it, or the wait for
  // that has timed out.
  bool has_left(const ClusterView& view, Instant now) const;

 private:
  void announce_up(const ClusterView& view, Instant now, StepEffects& effects);
  bool awaits_failover(const ClusterView& view, Instant now);
  void announce_down(const ClusterView& view, Instant now, StepEffects& effects);
  bool may_leave(const ClusterView& view, Instant now) const;
  bool must_announce_first(const ClusterView& view) const;

  bool serves_;  // an operator wants this node to serve clients
  bool is_shutting_down_ = false;
  Instant leave_by_ = 0;  // the process may end at this time, whatever it still waits for

  ProposalSeq up_ = 0;        // announces this node
  Instant announced_at_ = 0;  // when `up_` was proposed; zero: the next one need not wait
  Epoch announced_epochs_;    // those that `up_` reports
  Epoch unreported_epochs_;
  std::vector<broker::CatalogProposal> waiting_;  // until the catalog lists this process
  Instant awaits_failover_until_ = kNever;        // kNever: that wait has not begun

  ProposalSeq down_ = 0;          // announces that this node stops
  Instant announce_down_by_ = 0;  // latest time for it; zero: done or not needed
  Instant linger_until_ = 0;      // NodeDown is not proposed before this time

  ProposalSeq stall_check_ = 0;  // the proposal made after a stall; zero: none
  Instant stall_check_until_ = 0;
};

}  // namespace warren::cluster
