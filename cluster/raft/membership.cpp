// Membership changes (thesis, 4) and leadership transfer (thesis, 3.10).
#include "cluster/raft/raft.hpp"

namespace warren::raft {

void Raft::on(ChangeMembership& input) {
  const auto deny = [&](ProposalError why, std::optional<MembershipError> complaint = {}) {
    effects_->proposal_results.push_back(ProposalRejected{input.proposal_id, why, complaint});
  };
  // A member of the required kind must be able to return when no other one is left.
  const Member* member = configuration().find(input.change.member);
  const bool returns =
      input.change.op == MembershipChange::Op::rejoin || input.change.op == MembershipChange::Op::promote;
  const MemberKind required = settings_.rule.required;
  const bool is_first = input.change.op == MembershipChange::Op::add && input.change.kind == required &&
                        configuration().voter_count(required) == 0;
  const bool is_guarded = !is_first && (!returns || member == nullptr || member->kind != required);
  if (const auto why = rejection_reason(is_guarded, 0)) return deny(*why);
  // One change at a time, and none before an entry of this term is committed. Otherwise two disjoint majorities could
  // exist.
  const bool is_committed = log_.configurations().current_since() <= commit_ && log().term_at(commit_) == state_.term;
  if (!is_committed) return deny(ProposalError::membership_change_pending);
  Result<Configuration, MembershipError> next = configuration().with_change(input.change, settings_.rule.required);
  if (!next) return deny(ProposalError::not_allowed, next.error());
  if (input.change.op == MembershipChange::Op::promote && peers_.match_index(*member) < commit_)
    return deny(ProposalError::not_caught_up);
  // The remaining voters must have the committed entries without the removed member. Otherwise they could never commit
  // its removal, nor anything else. A member that lost its state must rejoin before a needed one is removed.
  const bool resigns = input.change.op == MembershipChange::Op::resign;
  if (resigns && input.change.member == self()) return deny(ProposalError::not_allowed);
  if ((resigns || input.change.op == MembershipChange::Op::remove) && !peers_.has_quorum(*next, commit_))
    return deny(ProposalError::not_caught_up);
  const Index index = append_new(EntryType::configuration, encode(*next));
  pending_proposals_.add(input.proposal_id, index, is_guarded);
  peers_.sync(configuration(), log().last_index() + 1);
  send_to_all(false);
}

void Raft::on(TransferLeadership& input) {
  const auto deny = [&](ProposalError why) {
    effects_->proposal_results.push_back(ProposalRejected{input.proposal_id, why, {}});
  };
  if (role_ != Role::leader) return deny(ProposalError::not_leader);
  if (transfer_.to) return deny(ProposalError::transferring_leadership);
  const Member* member = configuration().find(input.to);
  if (member == nullptr || !member->voter || input.to == self()) return deny(ProposalError::not_allowed);
  transfer_ = {input.to, input.proposal_id, now_ + settings_.election_ms};
  try_transfer();
}

// The new leader must have the whole log. Until then proposals are rejected.
void Raft::try_transfer() {
  if (!transfer_.to) return;
  const Member* member = configuration().find(transfer_.to);
  if (member == nullptr) return abort_transfer();
  if (peers_.match_index(*member) == log().last_index()) send(transfer_.to, TimeoutNow{});
}

// The transfer has succeeded, failed or timed out.
void Raft::abort_transfer() {
  if (!transfer_.to) return;
  effects_->proposal_results.push_back(
      role_ == Role::leader && now_ >= transfer_.ends_at
          ? ProposalResult(ProposalRejected{transfer_.proposal_id, ProposalError::not_caught_up, {}})
          : ProposalResult(ProposalUnknown{transfer_.proposal_id}));
  transfer_ = {};
}

}  // namespace warren::raft
