#include "cluster/controller/members/announcements.hpp"
#include "cluster/controller/disc_rule.hpp"

#include <algorithm>
#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "broker/queue/move_timeouts.hpp"
#include "cluster/controller/members/resignation.hpp"

namespace warren::cluster {
namespace {

// If the catalog does not list this node as running, it announces itself again after this time.
constexpr Instant kAnnounceEach_ms = 500;
// A stopping node waits this long for its announcement to be applied, and for voters to resign.
constexpr Instant kLeaveAtMost_ms = 1000;
// And this long for the last write of a node that keeps its log in memory.
constexpr Instant kLastWriteAtMost_ms = 1000;
// Without a leader, a node trusts its own state again after this time.
constexpr Instant kStallCheckAtMost_ms = 2000;
// A stopping node stays for this time after its queues have moved. Nodes that begin to stop within it stop together.
constexpr Instant kLinger_ms = 300;

broker::NodeUp node_up(const ClusterView& view, Epoch epochs) {
  const NodeIdentity& self = view.identity;
  return {.node = self.self,
          .incarnation = self.incarnation,
          .host = self.host,
          .cluster_port = self.cluster_port,
          .last_epoch = epochs,
          .feature_level = self.feature_level,
          .zone = self.zone};
}

// Whether a failover in parts has begun, which ends with this node marked as down.
bool is_losing_queues(const ClusterView& view) {
  return view.self() != nullptr && view.self()->leaving != broker::NodeExit::none;
}

// Whether the catalog lists a node as running of which this one has no sign of life.
bool has_absent_peer(const ClusterView& view) {
  bool any = false;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    any |= node.running && view.detector.reachability(view.identity.self, node.id) != Reachability::reachable;
  });
  return any;
}

bool has_queues_to_transfer(const ClusterView& view) {
  const NodeId self = view.identity.self;
  if (!view.has_registered() || !view.self()->running || view.catalog.queues_of(self) == 0) return false;
  bool any = false;
  view.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    view.catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      any |=
          queue.owner == self && !queue.in_sync.empty() && (!queue.has_members() || has_majority(view.catalog, queue));
    });
  });
  return any;
}

// The other members then need no election. Prefers a disc member, because a ram leader would lose its latest entries.
void transfer_leadership(const ClusterView& view, StepEffects& effects) {
  const auto& members = view.raft.configuration.members();
  const auto successor = std::ranges::find_if(members, [&](const raft::Member& member) {
    return member.id != view.identity.self && is_staying_disc_voter(member, view);
  });
  if (view.is_leader() && successor != members.end())
    effects.raft_inputs.emplace_back(raft::TransferLeadership{0, successor->id});
}

}  // namespace

// ---- start ----

bool Announcements::must_announce_first(const ClusterView& view) const {
  return view.is_only_member() && serves_ && !is_shutting_down_ && view.self() != nullptr && !view.has_registered();
}

std::optional<broker::CatalogProposal> Announcements::admit(broker::CatalogProposal proposal, const ClusterView& view) {
  if (!must_announce_first(view)) return proposal;
  waiting_.push_back(std::move(proposal));
  return std::nullopt;
}

std::vector<broker::CatalogProposal> Announcements::take_admitted(const ClusterView& view) {
  if (waiting_.empty() || must_announce_first(view)) return {};
  return std::exchange(waiting_, {});
}

void Announcements::step(const AnnounceAgain& input, const ClusterView& view, Instant now, StepEffects& effects) {
  if (input.at_once) announced_at_ = 0;
  // Each part of the failover extends the stop.
  if (is_shutting_down_ && is_losing_queues(view)) leave_by_ = std::max(leave_by_, now + kLeaveAtMost_ms);
  effects.updates_soon = is_shutting_down_;
  announce_up(view, now, effects);
}

// Proposes that the catalog lists this process as running.
void Announcements::announce_up(const ClusterView& view, Instant now, StepEffects& effects) {
  // Only as a voter, because a running node counts towards quorums.
  if (!serves_ || is_shutting_down_ || view.self() == nullptr || !view.raft.leader || !view.is_voter()) return;
  if (view.is_paused || (view.has_registered() && view.self()->running && !unreported_epochs_)) return;
  if (announced_at_ != 0 && now < announced_at_ + kAnnounceEach_ms) return;
  if (view.proposals.contains(up_) || is_losing_queues(view) || awaits_failover(view, now)) return;
  // A node that reaches the leader, but that most nodes do not reach, would be marked as down again at once.
  if (!view.self()->running && view.detector.is_cut_off_from_majority()) return;
  announced_at_ = std::max<Instant>(now, 1);
  announced_epochs_ = unreported_epochs_;
  up_ = effects.propose({node_up(view, unreported_epochs_)});
}

// After a crash of the whole cluster, the catalog lists every former process as running. NodeUp takes this node out of
// all in-sync sets, so the queues of an owner that stays away could no longer fail over to it. And it may hand the
// queues of this node to a mirror that stays away. So the nodes that stay away must be marked as down first.
bool Announcements::awaits_failover(const ClusterView& view, Instant now) {
  if (view.has_registered() || !view.self()->running || !has_absent_peer(view)) return false;
  // The other nodes may reach that node, and then never mark it.
  awaits_failover_until_ = std::min(awaits_failover_until_, now + 2 * view.detector.settings().failed_after_ms());
  return now < awaits_failover_until_;
}

void Announcements::on_applied(ProposalSeq seq) {
  // If more epochs were added while the proposal was on its way, another one must report them.
  if (seq == up_ && announced_epochs_ == unreported_epochs_) unreported_epochs_ = {};
}

// Proposes NodeUp again. It changes nothing, but when it is applied, this node has also applied all earlier entries.
void Announcements::step(const ProcessStalled&, const ClusterView& view, Instant now, StepEffects& effects) {
  if (!view.has_peers || !serves_ || is_shutting_down_ || !view.is_voter() || may_be_replaced(view.proposals, now))
    return;
  stall_check_until_ = now + kStallCheckAtMost_ms;
  stall_check_ = effects.propose({node_up(view, {})});
}

// ---- stop ----

void Announcements::step(const ServeClients& input, const ClusterView& view, Instant now, StepEffects& effects) {
  if (std::exchange(serves_, input.on) == input.on) return;
  announced_at_ = 0;
  up_ = 0;
  announce_down_by_ = 0;
  if (input.on) return announce_up(view, now, effects);
  announce_down_by_ = now + broker::timeouts::kTransfersAtStop_ms;
  announce_down(view, now, effects);
}

void Announcements::step(const ProcessStops&, const ClusterView& view, Instant now, StepEffects& effects) {
  // A single node has no peer to inform: its next start cleans up.
  if (std::exchange(is_shutting_down_, true) || view.is_only_member()) return;
  leave_by_ = now + broker::timeouts::kTransfersAtStop_ms + kLinger_ms + kLeaveAtMost_ms;
  transfer_leadership(view, effects);
  if (!serves_ && announce_down_by_ == 0) return;
  announce_down_by_ = now + broker::timeouts::kTransfersAtStop_ms;
  if (view.may_stop_together()) linger_until_ = now + kLinger_ms;
  announce_down(view, now, effects);
}

// Waits until the mirrored queues have moved to other nodes.
void Announcements::announce_down(const ClusterView& view, Instant now, StepEffects& effects) {
  // Proposals can be applied in another order than they were made. If an earlier NodeUp follows the NodeDown, the
  // catalog lists this node as running again, and the stop is announced once more.
  const bool is_listed = !serves_ && !is_shutting_down_ && view.has_registered() && view.self()->running;
  if (is_listed && announce_down_by_ == 0 && !view.proposals.contains(down_) && !is_losing_queues(view))
    announce_down_by_ = now + broker::timeouts::kTransfersAtStop_ms;
  if (announce_down_by_ == 0 || view.stops_together()) return;
  if (now < announce_down_by_ && has_queues_to_transfer(view)) {
    // The node stays a little after the last transfer. Replies of the new owners are still on their way to its clients,
    // whose publishes would otherwise end without a confirm.
    linger_until_ = now + kLinger_ms;
    return;
  }
  if (now < linger_until_) return;
  announce_down_by_ = 0;
  const NodeIdentity& identity = view.identity;
  // The catalog may still list the former process of this node as running. NodeDown ends only the process it names.
  if (view.self() != nullptr && view.self()->running && !view.has_registered())
    effects.propose({broker::NodeDown{identity.self, view.self()->incarnation}});
  down_ = effects.propose({broker::NodeDown{identity.self, identity.incarnation, true}});
}

// Without a majority there is nothing to wait for. With one, the other voters may need this one to resign.
bool Announcements::may_leave(const ClusterView& view, Instant now) const {
  if (!is_shutting_down_) return false;
  if (now >= leave_by_ || !view.is_majority_reachable() || view.stops_together()) return true;
  // A node that was removed from the catalog may still be a voter.
  return (view.self() == nullptr || !view.self()->running) && !(view.is_voter() && plan_resignations(view));
}

bool Announcements::has_left(const ClusterView& view, Instant now) const {
  if (view.identity.kind == broker::NodeKind::disc) return may_leave(view, now);
  // A node that keeps its log in memory must first write what a restart needs (decision 54).
  return is_shutting_down_ && (view.raft.has_stopped || now >= leave_by_ + kLastWriteAtMost_ms);
}

// ---- both ----

// The feature level rises when the last member announces a higher one.
void Announcements::log_new_level(const ClusterView& view, StepEffects& effects) {
  const FeatureLevel level = view.catalog.feature_level();
  if (level <= known_level_ || std::exchange(known_level_, level) == 0) return;
  effects.output.log_lines.emplace_back("cluster: all nodes are upgraded, and the feature level has risen to " +
                                        std::to_string(level) + "; a downgrade is no longer possible");
}

void Announcements::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  log_new_level(view, effects);
  announce_up(view, now, effects);
  announce_down(view, now, effects);
  if (view.identity.kind == broker::NodeKind::disc || !may_leave(view, now)) return;
  const auto stays = [&](const raft::Member& member) { return is_staying_disc_voter(member, view); };
  effects.raft_inputs.emplace_back(raft::Stop{std::ranges::none_of(view.raft.configuration.members(), stays)});
}

void Announcements::step(const LogReplaced& input, const ClusterView& view, Instant, StepEffects&) {
  if (!input.is_dropped) return;
  announced_at_ = 0;
  up_ = 0;
  // The local queues have epochs of the dropped log.
  report_epochs(view.catalog.last_epoch());
}

}  // namespace warren::cluster
