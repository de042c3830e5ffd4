#include "cluster/controller/proposals/proposals.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/catalog/codec/command_codec.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/proposals/command_kind.hpp"
#include "cluster/membership/commands.hpp"

namespace warren::cluster {
namespace {

using broker::ClientError;

// A proposal without a result after this time is reported as failed to an operator. Clients get the wait limit, if that
// is longer.
constexpr Instant kResultWithin_ms = 10'000;
// A proposal sent to a leader may be lost: it is sent again after this time.
constexpr Instant kResendAfter_ms = 1000;
// And after this time, if it is reported as committed but does not arrive.
constexpr Instant kAppliedWithin_ms = 5000;
// Proposals of one node that are sent and not applied. The leader applies all that it commits in one step.
constexpr std::size_t kSentMax = 128;
// So many pending proposals are too expensive to examine at each update.
constexpr std::size_t kLongBacklog = 8 * kSentMax;
// After this node was paused or cut off, clients have this long to use its queues again before any of them expires.
constexpr Instant kExpiryPause_ms = 5000;

ClientError precondition_error(std::string text) { return {amqp::ReplyCode::precondition_failed, std::move(text)}; }

ClientError error_of(raft::ProposalError why) {
  switch (why) {
    case raft::ProposalError::no_required_member: return *no_disc_error();
    case raft::ProposalError::too_large:
      return precondition_error(
          fmt::format("the definition is too large: a single change is limited to {} bytes", limits::kCommandBytesMax));
    default: return precondition_error("the cluster cannot change definitions right now; try again later");
  }
}

// Retried under the next leader, or when the leader has room.
bool is_retryable(raft::ProposalError why) {
  return why == raft::ProposalError::not_leader || why == raft::ProposalError::transferring_leadership ||
         why == raft::ProposalError::overloaded;
}

ForwardResult forward_result(ProposalSeq seq, const raft::ProposalResult& result) {
  if (std::holds_alternative<raft::ProposalCommitted>(result)) return {seq, ForwardResult::Outcome::committed};
  if (const auto* rejected = std::get_if<raft::ProposalRejected>(&result))
    return {seq, ForwardResult::Outcome::rejected, rejected->reason};
  return {seq, ForwardResult::Outcome::unknown};
}

// After a forced recovery, a node that is cut off may serve its own replica of a mirrored queue, whose consumers this
// side never sees.
bool may_have_second_owner(QueueId id, const broker::Catalog& catalog) {
  const broker::QueueDefinition* queue = catalog.queue(id);
  if (queue == nullptr || !queue->history->last_split_epoch) return false;
  bool is_any_cut_off = false;
  catalog.for_each_node(
      [&](const broker::NodeDefinition& node) { is_any_cut_off |= !node.running && node.may_return; });
  return is_any_cut_off;
}

// A proposal that is lost on its way is sent again, and then applied after later ones. If that happened to the
// declaration of an exclusive queue, the clean-up after its connection would miss the queue. `unapplied`: the sessions
// of the earlier proposals that are not applied yet.
bool awaits_declaration(const LocalProposal& own, const std::vector<SessionRef>& unapplied) {
  const auto* clean_up = own.part ? std::get_if<broker::DeleteExclusiveQueues>(&*own.part) : nullptr;
  return clean_up != nullptr && std::ranges::find(unapplied, clean_up->owner) != unapplied.end();
}

// The catalog refuses such a queue while its node is marked as down, because it might never be deleted.
bool declares_transient_queue(const broker::Command& command) {
  const auto* declare = std::get_if<broker::DeclareQueue>(&command);
  return declare != nullptr && !declare->queue.survives_restart();
}

// None: no queue waits for the result of this command.
std::optional<PendingDeletion> pending_deletion_of(const broker::Command& command) {
  using Kind = PendingDeletion::Kind;
  if (const auto* veto = std::get_if<broker::VetoDeletion>(&command))
    return PendingDeletion{veto->partition, Kind::veto};
  const auto* deletion = std::get_if<broker::DeleteOwnedQueue>(&command);
  if (deletion == nullptr) return std::nullopt;
  const bool is_requested = deletion->cause == broker::DeletionCause::request;
  return PendingDeletion{deletion->queue, is_requested ? Kind::requested : Kind::automatic};
}

std::string encode_entry(ProposalSeq seq, std::string user, const broker::Command& command, const ClusterView& view,
                         ProposalSeq lowest_pending) {
  return encode(LogCommand{view.identity.self, view.identity.incarnation, seq, is_transient(command, view.catalog),
                           std::move(user), broker::encode(command), lowest_pending});
}

}  // namespace

std::optional<ClientError> no_disc_error() {
  return precondition_error("no disc node is running: definitions cannot be changed");
}

std::optional<broker::SessionMessage> result_message(const broker::CatalogProposal& proposal,
                                                     std::optional<ClientError> error, bool changed) {
  if (const std::optional<PendingDeletion> deletion = pending_deletion_of(proposal.command))
    return broker::SessionMessage{proposal.from, broker::DeletionResult{deletion->queue, std::move(error)}};
  if (!proposal.from.id) return std::nullopt;
  return broker::SessionMessage{proposal.from, broker::ProposalReply{proposal.channel, std::move(error), changed}};
}

// ---- this node's proposals ----

LocalProposal& Proposals::add(raft::EntryType type, std::string user, const broker::Command& command,
                              const ClusterView& view, Instant now) {
  LocalProposal proposal;
  proposal.seq = pending_.last_seq() + 1;
  proposal.type = type;
  proposal.created_at = now;
  proposal.is_declaration = is_declaration(command);
  proposal.log_command = encode_entry(proposal.seq, std::move(user), command, view, pending_.lowest_pending());
  if (view.has_peers && view.self() != nullptr && declares_transient_queue(command))
    proposal.down_count = view.self()->down_count;
  if (may_have_parts(command) || proposal.down_count) proposal.part = command;
  return pending_.add(std::move(proposal));
}

void Proposals::add(const OwnCommand& own, const ClusterView& view, Instant now) {
  add(kTopology, {}, own.command, view, now).marks_down = own.marks_down;
}

void Proposals::step(broker::CatalogProposal proposal, const ClusterView& view, Instant now, StepEffects& effects) {
  if (auto why = check_limits(view.definition_limits, proposal.command, view.catalog))
    return effects.output.session_messages.push_back(
        {proposal.from, broker::ProposalReply{proposal.channel, *std::move(why), false}});
  const auto* deletion = std::get_if<broker::DeleteOwnedQueue>(&proposal.command);
  if (std::optional<ClientError> why = deletion == nullptr ? std::nullopt : reason_to_keep(*deletion, view, now))
    return effects.output.session_messages.push_back(*result_message(proposal, std::move(why), false));
  // Other proposals without a session are clean-up after an event.
  const raft::EntryType type = proposal.from.id || deletion != nullptr ? entry_type_of(proposal.command) : kTopology;
  if (type == kDefinitions)
    if (std::optional<ClientError> why = client_rejection_reason(type, view, now))
      return reject(proposal, *std::move(why), now, effects);
  LocalProposal& own = add(type, std::move(proposal.user), proposal.command, view, now);
  own.session = proposal.from;
  own.channel = proposal.channel;
  own.deletion = pending_deletion_of(proposal.command);
  if (pending_.size() <= kSentMax) return send(view, now, effects);
  effects.updates_soon = true;
}

void Proposals::reject(const broker::CatalogProposal& proposal, ClientError why, Instant now, StepEffects& effects) {
  report_rejected(why, proposal.user, now, effects);
  if (std::optional<broker::SessionMessage> result = result_message(proposal, std::move(why), false))
    effects.output.session_messages.push_back(*std::move(result));
}

void Proposals::on_isolated(Instant now) { expiry_resumes_at_ = now + kExpiryPause_ms; }

// The queue asks again after a while, if it is still unused then. A proposal that waited here for a majority would
// instead be applied just when the clients of the other nodes can reach the queue again.
std::optional<ClientError> Proposals::reason_to_keep(const broker::DeleteOwnedQueue& deletion, const ClusterView& view,
                                                     Instant now) const {
  if (deletion.cause == broker::DeletionCause::request) return std::nullopt;
  if (deletion.cause == broker::DeletionCause::expiry && now < expiry_resumes_at_)
    return precondition_error("this node has only just regained contact with the cluster");
  if (may_have_second_owner(deletion.queue.id, view.catalog))
    return precondition_error("the other side of a network partition may be using the queue");
  return rejection_reason(kTopology, view);
}

void Proposals::report_rejected(const ClientError& why, std::string_view user, Instant now, StepEffects& effects) {
  std::optional<DefinitionRejected> event = rejection_limiter_.record(why.text, user, now);
  if (!event) return;
  effects.output.log_lines.push_back({rejection_log_line(*event), LogLevel::warning});
  effects.output.node_events.emplace_back(*std::move(event));
}

void Proposals::step(AdminRequest request, const ClusterView& view, Instant now, StepEffects& effects) {
  const raft::EntryType type = entry_type_of(request.command);
  if (auto why = check_limits(view.definition_limits, request.command, view.catalog))
    return effects.output.admin_replies.push_back({request.id, *std::move(why), false});
  const auto* remove = std::get_if<broker::RemoveNode>(&request.command);
  if (std::optional<ClientError> why =
          remove != nullptr ? rejection_reason(type, view) : lasting_rejection_reason(type, view, now)) {
    report_rejected(*why, request.user, now, effects);
    effects.output.admin_replies.push_back({request.id, std::move(why), false});
    return;
  }
  // While this node does not serve clients, an operator removes nodes that it may still list as running.
  if (remove != nullptr && view.is_serving && view.catalog.node_running(remove->node))
    return pending_removals_.add({request.id, std::move(request.user), remove->node, remove->incarnation}, now);
  LocalProposal& proposal = add(type, std::move(request.user), request.command, view, now);
  proposal.admin_request = request.id;
  proposal.is_by_user = request.is_by_user;
  proposal.revokes_access = request.is_by_user && revokes_access(request.command, view.catalog);
  send(view, now, effects);
}

void Proposals::step(RegistryRequest request, const ClusterView& view, Instant now, StepEffects& effects) {
  LocalProposal proposal;
  proposal.type = request.is_definition ? kDefinitions : kTopology;
  std::optional<ClientError> why = lasting_rejection_reason(proposal.type, view, now);
  if (why) return effects.output.admin_replies.push_back({request.id, std::move(why), false});
  proposal.seq = pending_.last_seq() + 1;
  proposal.created_at = now;
  proposal.admin_request = request.id;
  proposal.is_by_user = true;
  proposal.log_command = encode(LogCommand{view.identity.self,
                                           view.identity.incarnation,
                                           proposal.seq,
                                           !request.is_definition,
                                           {},
                                           {},
                                           pending_.lowest_pending(),
                                           std::move(request.batch)});
  pending_.add(std::move(proposal));
  send(view, now, effects);
}

std::optional<ClientError> Proposals::rejection_reason(raft::EntryType type, const ClusterView& view) const {
  if (!view.allows(type == kDefinitions ? broker::Activity::change_definitions : broker::Activity::clean_up)) {
    if (type == kDefinitions && !view.is_disc_alive) return no_disc_error();
    return precondition_error("no majority of the cluster is reachable: definitions cannot be changed");
  }
  if (pending_.size() >= limits::kPendingProposalsMax)
    return precondition_error(fmt::format("too many definition changes are pending (the limit is {}); try again later",
                                          limits::kPendingProposalsMax));
  return std::nullopt;
}

std::optional<ClientError> Proposals::lasting_rejection_reason(raft::EntryType type, const ClusterView& view,
                                                               Instant now) const {
  return view.outages.is_loss_recent(now) && pending_.size() < limits::kPendingProposalsMax
             ? std::nullopt
             : rejection_reason(type, view);
}

std::optional<ClientError> Proposals::client_rejection_reason(raft::EntryType type, const ClusterView& view,
                                                              Instant now) const {
  if (pending_.size() < limits::kPendingProposalsMax && view.may_regain_quorum()) return std::nullopt;
  return lasting_rejection_reason(type, view, now);
}

void Proposals::check_pending_removals(const ClusterView& view, Instant now, StepEffects& effects) {
  PendingRemovals::Finished finished = pending_removals_.take_finished(view.catalog, now);
  for (PendingRemoval& removal : finished.ready)
    step(AdminRequest{removal.admin_request, std::move(removal.user),
                      broker::RemoveNode{removal.node, removal.incarnation}},
         view, now, effects);
  for (const PendingRemoval& removal : finished.rejected) {
    const std::string message =
        membership_error(MembershipErrorKind::still_running, view.name_of(removal.node)).message;
    const ClientError error{amqp::ReplyCode::precondition_failed, message, ClientError::Cause::node_running};
    effects.output.admin_replies.push_back({removal.admin_request, error, false});
  }
}

std::optional<ClientError> Proposals::reason_to_fail(const LocalProposal& own, const ClusterView& view, Instant now,
                                                     StepEffects& effects) {
  const bool is_automatic = own.deletion && own.deletion->kind == PendingDeletion::Kind::automatic;
  // Clean-up without a requester waits for the next quorum.
  const bool is_awaited = own.deletion               ? !own.deletion->is_reported
                          : own.type == kDefinitions ? own.has_requester()
                                                     : own.admin_request != 0;
  if (!is_awaited) return std::nullopt;
  std::optional<ClientError> why = rejection_reason(own.type, view);
  // A proposal waits only once for a lost quorum, even if the quorum is lost repeatedly.
  const bool may_wait = now < own.created_at + Outages::kQuorumGrace_ms && !own.removes_node();
  if (why && may_wait) why = lasting_rejection_reason(own.type, view, now);
  if (why && own.has_client() && view.may_regain_quorum()) why.reset();
  const bool is_withdrawn = own.deletion && own.deletion->withdrawn_for;
  if (why && !is_automatic && !is_withdrawn) report_rejected(*why, own.user(), now, effects);
  // Many queues may expire at once. Their deletions are not late as long as those before them are being applied.
  const Instant waits_since = is_automatic ? std::max(own.created_at, last_applied_at_) : own.created_at;
  const Instant limit_ms = std::max(kResultWithin_ms, own.has_client() ? view.outages.wait_limit_ms() : 0);
  if (why || now - waits_since <= limit_ms) return why;
  return precondition_error("the change was not committed in time; it may still be applied");
}

void Proposals::reject_unreachable(const ClusterView& view, Instant now, StepEffects& effects) {
  std::vector<std::pair<ProposalSeq, ClientError>> rejected;
  for (const LocalProposal& own : pending_.all())
    if (std::optional<ClientError> why = reason_to_fail(own, view, now, effects))
      rejected.emplace_back(own.seq, *std::move(why));
  for (auto& [seq, reason] : rejected) fail(seq, std::move(reason), view, effects);
  const std::optional<ClientError> why = rejection_reason(kDefinitions, view);
  if (!why) return;
  for (const PendingRemoval& removal : pending_removals_.take_all()) {
    report_rejected(*why, removal.user, now, effects);
    effects.output.admin_replies.push_back({removal.admin_request, why, false});
  }
}

void Proposals::send(const ClusterView& view, Instant now, StepEffects& effects) {
  const NodeId leader = view.raft.leader;
  if (!leader) return;
  const bool is_local = leader == view.identity.self;
  raft::Propose local;
  ForwardProposals remote{{}, view.identity.incarnation};
  std::vector<SessionRef> unapplied;
  // Proposals that wait do not count, or they could keep back the announcement that ends their wait.
  std::size_t on_their_way = 0;
  const bool is_marked_down = view.has_registered() && view.self()->may_return;
  for (LocalProposal& own : pending_.all()) {
    if (!own.applied && on_their_way == kSentMax) break;
    const bool must_wait = awaits_declaration(own, unapplied) || (is_marked_down && own.down_count);
    if (!own.applied) unapplied.push_back(own.session);
    if (must_wait) continue;
    if (!own.applied) ++on_their_way;
    // The result may have come from a leader that has begun another generation since.
    if (own.committed && !own.applied && now >= own.sent_at + kAppliedWithin_ms) own.committed = own.sent = false;
    const bool lost = !is_local && !own.committed && now >= own.sent_at + kResendAfter_ms;
    if (own.sent && !lost) continue;
    if (local.proposals.size() + remote.proposals.size() >= limits::kProposalsMax) break;
    own.sent = own.was_sent = true;
    own.sent_at = now;
    if (is_local)
      local.proposals.push_back(
          track({view.identity.self, view.identity.incarnation, own.seq}, own.type, own.log_command));
    else
      remote.proposals.push_back({own.seq, own.type, own.log_command});
  }
  if (!remote.proposals.empty()) effects.send(leader, std::move(remote));
  if (!local.proposals.empty()) effects.raft_inputs.emplace_back(std::move(local));
}

// ---- changes around this node ----

void Proposals::step(const SendProposals&, const ClusterView& view, Instant now, StepEffects& effects) {
  send(view, now, effects);
}

void Proposals::step(const ReachabilityChanged&, const ClusterView& view, Instant now, StepEffects& effects) {
  reject_unreachable(view, now, effects);
}

void Proposals::step(const NodesChanged&, const ClusterView& view, Instant now, StepEffects& effects) {
  check_pending_removals(view, now, effects);
}

void Proposals::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  if (view.has_peers && view.has_registered() && (!view.self()->running || !view.is_majority_reachable()))
    on_isolated(now);
  // A node that returns causes a proposal for each mirrored queue. While those are being applied, none is overdue.
  const bool is_backlog_moving = pending_.size() > kLongBacklog && now < last_applied_at_ + kResendAfter_ms;
  if (!is_backlog_moving) reject_unreachable(view, now, effects);
  check_pending_removals(view, now, effects);
  complete_applied(view, now, effects);
  continue_reassignment(view, now);
  send(view, now, effects);
}

void Proposals::step(const raft::RoleChanged& input, const ClusterView&, Instant, StepEffects& effects) {
  effects.updates_soon = true;
  pending_.mark_unsent();
  if (input.role == raft::Role::leader) return;
  forwarded_.clear();
  pending_.drop_down_proposals();  // the next leader makes its own
}

void Proposals::step(const LogReplaced& input, const ClusterView&, Instant, StepEffects& effects) {
  if (input.is_dropped) revocations_.on_log_dropped(effects.output.admin_replies);
  forwarded_.clear();
  applied_by_peer_.clear();
  for (LocalProposal& own : pending_.all()) {
    own.committed = false;
    own.applied &= !input.is_dropped;
  }
  pending_.mark_unsent();
}

// ---- results ----

raft::Proposal Proposals::track(ForwardOrigin origin, raft::EntryType type, std::string log_command) {
  forwarded_[++last_id_] = origin;
  return {last_id_, type, std::move(log_command)};
}

void Proposals::step(Received<ForwardProposals> forward, const ClusterView&, Instant, StepEffects& effects) {
  raft::Propose propose;
  for (ForwardedProposal& one : forward.message.proposals)
    propose.proposals.push_back(
        track({forward.from, forward.message.incarnation, one.seq}, one.type, std::move(one.log_command)));
  effects.raft_inputs.emplace_back(std::move(propose));
}

void Proposals::step(const raft::ProposalResult& proposal_result, const ClusterView& view, Instant now,
                     StepEffects& effects) {
  const auto found = forwarded_.find(id_of(proposal_result));
  if (found == forwarded_.end()) return;
  const ForwardOrigin to = found->second;
  forwarded_.erase(found);
  const ForwardResult result = forward_result(to.seq, proposal_result);
  if (to.node == view.identity.self)
    on_result(result, view, now, effects);
  else
    effects.send(to.node, ForwardResults{{result}, to.incarnation});
}

void Proposals::step(const Received<ForwardResults>& results, const ClusterView& view, Instant now,
                     StepEffects& effects) {
  if (results.message.incarnation != view.identity.incarnation) return;  // from a former process of this node
  for (const ForwardResult& result : results.message.results) on_result(result, view, now, effects);
}

void Proposals::on_result(const ForwardResult& result, const ClusterView& view, Instant now, StepEffects& effects) {
  LocalProposal* own = pending_.find(result.seq);
  if (own == nullptr) return;
  if (result.outcome == ForwardResult::Outcome::committed) {
    own->committed = true;
    complete_if_done(result.seq, view, now, effects);
  } else if (result.outcome == ForwardResult::Outcome::rejected && !is_retryable(result.reason) &&
             own->has_requester() && !(own->deletion && own->deletion->withdrawn_for) &&
             !(result.reason == raft::ProposalError::no_required_member &&
               (own->has_client() || view.outages.is_loss_recent(now)))) {
    if (result.reason != raft::ProposalError::too_large)
      report_rejected(error_of(result.reason), own->user(), now, effects);
    fail(result.seq, error_of(result.reason), view, effects);
  } else {
    // Send it again later, or to the next leader. If it was applied meanwhile, the second entry has no effect.
    own->sent = false;
  }
}

void Proposals::complete_if_done(ProposalSeq seq, const ClusterView& view, Instant now, StepEffects& effects) {
  LocalProposal* own = pending_.find(seq);
  if (own == nullptr || !own->is_done()) return;
  if (own->part) return propose_next_part(seq, view, now, effects);
  if (!is_applied_everywhere(*own, view, now)) return;
  if (!own->revokes_access || own->error) return complete(seq, std::move(own->error), effects);
  const LocalProposal done = pending_.take(seq);
  revocations_.add({done.admin_request, std::nullopt, done.changed}, done.index, now);
  revocations_.release(applied_by_peer_, view, now, effects.output.admin_replies);
}

// The leader takes over a reassignment of mirrors that has no requester, or whose node has failed.
void Proposals::continue_reassignment(const ClusterView& view, Instant now) {
  if (!view.is_leader()) return;
  const auto reassigns = [](const LocalProposal& own) {
    return own.part && std::holds_alternative<broker::ReassignMirrors>(*own.part);
  };
  const auto is_finished = [&](VhostId id) {
    const broker::VhostDefinition* vhost = view.catalog.vhost(id);
    return vhost == nullptr || !vhost->reassign_from;
  };
  while (!reassigned_.empty() && is_finished(reassigned_.back())) reassigned_.pop_back();
  if (reassigned_.empty())
    view.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
      if (vhost.reassign_from) reassigned_.push_back(vhost.id);
    });
  if (reassigned_.empty() || std::ranges::any_of(pending_.all(), reassigns)) return;
  const auto part = view.catalog.next_reassignment(view.catalog.vhost(reassigned_.back()));
  add(kTopology, {}, with_limits(view.definition_limits, *part, view.catalog), view, now);
}

// The next part is sent with the next update, because Raft is applying entries now.
void Proposals::propose_next_part(ProposalSeq seq, const ClusterView& view, Instant now, StepEffects& effects) {
  const LocalProposal former = pending_.take(seq);
  LocalProposal& own =
      add(former.type, former.user(), with_limits(view.definition_limits, *former.part, view.catalog), view, now);
  own.marks_down = former.marks_down;
  own.session = former.session;
  own.channel = former.channel;
  own.admin_request = former.admin_request;
  own.revokes_access = former.revokes_access;
  own.deletion = former.deletion;
  effects.updates_soon = true;
}

void Proposals::fail(ProposalSeq seq, ClientError why, const ClusterView& view, StepEffects& effects) {
  LocalProposal& own = *pending_.find(seq);
  const bool is_veto = own.deletion && own.deletion->kind == PendingDeletion::Kind::veto;
  if (!own.deletion || (!own.was_sent && !is_veto) || own.applied) return complete(seq, std::move(why), effects);
  if (is_veto || own.deletion->withdrawn_for) {
    // The veto or the withdrawal cannot be committed. It stays pending, but the clients of the queue must not wait for
    // it.
    own.deletion->is_reported = true;
    effects.output.session_messages.push_back(
        {own.session, broker::DeletionResult{own.deletion->queue, own.deletion->withdrawn_for.value_or(why), false}});
    return;
  }
  own.deletion->withdrawn_for = std::move(why);
  own.type = kTopology;
  // It names no queue, so it has no effect.
  own.log_command = encode_entry(seq, {}, broker::DeleteOwnedQueue{}, view, pending_.lowest_pending());
  own.part.reset();
  own.sent = own.committed;
  effects.updates_soon = true;
}

void Proposals::complete(ProposalSeq seq, std::optional<ClientError> error, StepEffects& effects) {
  const LocalProposal own = pending_.take(seq);
  has_failed_change_ |= own.is_by_user && own.type == kDefinitions && own.was_sent && !own.applied;
  if (own.deletion && !error) error = own.deletion->withdrawn_for;
  if (own.deletion)
    effects.output.session_messages.push_back(
        {own.session, broker::DeletionResult{own.deletion->queue, std::move(error)}});
  else if (own.session.id)
    effects.output.session_messages.push_back(
        {own.session, broker::ProposalReply{own.channel, std::move(error), own.changed}});
  else if (own.admin_request != 0)
    effects.output.admin_replies.push_back({own.admin_request, std::move(error), own.changed});
}

}  // namespace warren::cluster
