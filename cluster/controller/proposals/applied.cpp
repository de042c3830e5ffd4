// Proposals after they are committed: a requester gets its result when the reachable nodes have applied the command.
#include <algorithm>
#include <utility>

#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/members/freshness.hpp"
#include "cluster/controller/proposals/proposals.hpp"

namespace warren::cluster {
namespace {

// Longest wait for nodes that have not confirmed an applied change, unless it is a declaration.
constexpr Instant kApplyWaitAtMost_ms = 150;

// Whether a declaration may have been refused only because it has met the entry that marks this node as down. If its
// connection has closed meanwhile, a repetition would come after the clean-up, and its queue would stay.
bool must_repeat(const LocalProposal& own, const ClusterView& view) {
  if (!own.error || !own.down_count || view.self() == nullptr || view.self()->down_count == *own.down_count)
    return false;
  return std::ranges::none_of(view.proposals.all(), [&](const LocalProposal& other) {
    const auto* clean_up = other.part ? std::get_if<broker::DeleteExclusiveQueues>(&*other.part) : nullptr;
    return clean_up != nullptr && clean_up->owner == own.session;
  });
}

// Must be decided when the command is applied: later, another client may have declared the deleted object again.
void find_next_part(LocalProposal& own, const ClusterView& view) {
  if (must_repeat(own, view))
    own.committed = true;  // it has changed nothing, so the repetition need not wait for a disc node
  else if (own.part)
    own.part = own.error ? std::nullopt : view.catalog.rest_of(*own.part);
}

}  // namespace

void Proposals::step(CommandApplied input, const ClusterView& view, Instant now, StepEffects& effects) {
  const LogCommand& logged = input.item.command;
  if (input.error) dedup_.record_rejection(logged, *input.error);
  if (logged.proposer != view.identity.self) {
    proposers_to_notify_.insert(logged.proposer);
    return;
  }
  LocalProposal* own = logged.incarnation == view.identity.incarnation ? pending_.find(logged.seq) : nullptr;
  if (own == nullptr) return;
  effects.applied.push_back(logged.seq);
  // Keep the result of the first time that it was applied.
  if (!std::exchange(own->applied, true)) {
    own->index = input.item.log_id.index;
    own->applied_at = now;
    last_applied_at_ = now;
    own->changed = input.changed;
    // The repetition of a change that was reported as failed, but committed after all, changes nothing itself.
    if (own->is_by_user && own->type == kDefinitions && !input.error)
      effects.is_used = std::exchange(has_failed_change_, false) || own->changed;
    own->error = std::move(input.error);
    find_next_part(*own, view);
  }
  complete_if_done(logged.seq, view, now, effects);
}

// Proposals that a snapshot contains never arrive as log entries: completes them here.
void Proposals::step(SnapshotApplied input, const ClusterView& view, Instant now, StepEffects& effects) {
  dedup_.restore(std::move(input.proposals));
  const NodeId self = view.identity.self;
  std::vector<ProposalSeq> contained;
  for (const LocalProposal& own : pending_.all())
    if (!own.applied && dedup_.is_applied(self, view.identity.incarnation, own.seq)) contained.push_back(own.seq);
  for (const ProposalSeq seq : contained) {
    LocalProposal* own = pending_.find(seq);
    effects.applied.push_back(seq);
    own->applied = true;
    own->error = dedup_.rejection_of(self, seq);
    own->changed = !own->error;
    find_next_part(*own, view);
    own->index = view.raft.applied;
    own->applied_at = now;
    complete_if_done(seq, view, now, effects);
  }
}

void Proposals::step(const BatchApplied& input, const ClusterView&, Instant, StepEffects& effects) {
  for (const NodeId node : std::exchange(proposers_to_notify_, {})) effects.send(node, AppliedNotice{input.last});
  effects.updates_soon = pending_.size() != 0 && !pending_.all().back().sent;
}

void Proposals::step(const Received<AppliedNotice>& notice, const ClusterView& view, Instant now,
                     StepEffects& effects) {
  raft::Index& known = applied_by_peer_[notice.from];
  known = std::max(known, notice.message.index);
  complete_applied(view, now, effects);
}

// A client finds a confirmed change on every reachable node, as with RabbitMQ, whose nodes commit together. A
// starting node serves clients only after all others know it. A slow node delays this by at most kApplyWaitAtMost_ms.
//
// A client may also publish through any node as soon as its declaration is answered. So a declaration waits for every
// node that may be serving clients, until that node must know that its definitions may be stale.
bool Proposals::is_applied_everywhere(const LocalProposal& own, const ClusterView& view, Instant now) const {
  if (!own.has_requester() && own.seq != view.announcement) return true;
  const bool awaits_leases = own.is_declaration && !own.error;
  bool everywhere = true;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    const auto known = applied_by_peer_.find(node.id);
    if (node.id == view.identity.self || (known != applied_by_peer_.end() && known->second >= own.index)) return;
    if (node.running && view.reaches(node.id)) everywhere &= now >= own.applied_at + kApplyWaitAtMost_ms;
    // A node that a forced recovery has left behind follows another log.
    const bool may_serve = node.running || (node.may_return && view.raft.configuration.find(node.id) != nullptr);
    if (awaits_leases && may_serve) everywhere &= now >= view.freshness.stale_from(node, own.applied_at);
  });
  return everywhere;
}

void Proposals::complete_applied(const ClusterView& view, Instant now, StepEffects& effects) {
  std::vector<ProposalSeq> done;
  for (const LocalProposal& own : pending_.all()) {
    // They are applied nearly in this order, but one that was lost must not delay the later ones.
    if (!own.applied && now < own.created_at + kApplyWaitAtMost_ms) break;
    // They are sent in this order, except that one with a part may be skipped. Thousands may not be sent yet.
    if (!own.was_sent && !own.part) break;
    if (own.is_done() && is_applied_everywhere(own, view, now)) done.push_back(own.seq);
  }
  for (const ProposalSeq seq : done) complete_if_done(seq, view, now, effects);
  revocations_.release(applied_by_peer_, view, now, effects.output.admin_replies);
}

}  // namespace warren::cluster
