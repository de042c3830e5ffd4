#include "tests/cluster/raft/text.hpp"

#include <fmt/core.h>

#include <array>

namespace warren::raft::testing {
namespace {

constexpr std::array<const char*, 4> kKinds = {"none", "disc", "ram", "witness"};
constexpr std::array<const char*, 5> kEntryTypes = {"none", "blank", "configuration", "guarded", "command"};
constexpr std::array<const char*, 4> kRoles = {"follower", "pre-candidate", "candidate", "leader"};
constexpr std::array<const char*, 8> kProposalErrors = {"not leader",    "no required member", "handing over",
                                                        "too much",      "too large",          "change pending",
                                                        "not caught up", "not allowed"};
constexpr std::array<const char*, 9> kMembershipErrors = {"known already",    "not a member", "voter already",
                                                          "too many members", "last voter",   "last required",
                                                          "same admission",   "not a kind",   "not a voter"};

template <class Names, class Value>
const char* name_in(const Names& names, Value value) {
  return names.at(static_cast<std::size_t>(value));
}

struct BodyText {
  std::string operator()(const VoteRequest& body) const {
    return fmt::format("{} with log {}{}", body.pre_vote ? "would you vote for me" : "vote for me", text_of(body.last),
                       body.leadership_transfer ? ", leadership transfer" : "");
  }
  std::string operator()(const VoteResponse& body) const {
    return fmt::format("{} {}", body.pre_vote ? "I would" : "I do", body.granted ? "vote for you" : "not vote for you");
  }
  std::string operator()(const AppendEntries& body) const {
    std::string text = fmt::format("append after {} commit {}", text_of(body.prev_log), body.commit);
    for (const Entry& entry : body.entries) text += fmt::format(" [{}]", text_of(entry));
    return text;
  }
  std::string operator()(const AppendResponse& body) const {
    if (body.accepted) return fmt::format("accepted up to {}", body.index);
    return fmt::format("rejected after {}, may agree at {}", body.index, text_of(body.conflict_hint));
  }
  std::string operator()(const InstallSnapshot& body) const {
    return fmt::format("snapshot {} bytes {}..{} of {}", text_of(body.last), body.offset,
                       body.offset + body.bytes.size(), body.total);
  }
  std::string operator()(const SnapshotResponse& body) const {
    return fmt::format("received {} bytes of snapshot {}", body.received, body.index);
  }
  std::string operator()(const CommittedEntries& body) const {
    std::string text = fmt::format("committed up to {}", text_of(body.prev_log));
    for (const Entry& entry : body.entries) text += fmt::format(" [{}]", text_of(entry));
    return text;
  }
  std::string operator()(const TimeoutNow&) const { return "campaign now"; }
};

}  // namespace

std::string text_of(LogId id) { return fmt::format("{}.{}", id.term, id.index); }

std::string text_of(const Entry& entry) {
  std::string text = fmt::format("{} {}", text_of(entry.id), name_in(kEntryTypes, entry.type));
  Configuration configuration;
  if (entry.type == EntryType::configuration && decode(entry.command, configuration))
    return text + " " + text_of(configuration);
  return entry.command.empty() ? text : text + " '" + entry.command + "'";
}

std::string text_of(const Configuration& configuration) {
  std::string text;
  for (const Member& member : configuration.members())
    text += fmt::format("{}{}:{}{}", text.empty() ? "" : " ", member.id.value, name_in(kKinds, member.kind),
                        member.voter ? "" : "-learner");
  return "{" + text + "}";
}

std::string text_of(const RaftMessage& message) {
  return fmt::format("term {}: {}", message.header.term, std::visit(BodyText{}, message.body));
}

std::string text_of(const Persist& persist) {
  const HardState& state = persist.state;
  std::string text = fmt::format("{} term {} vote {}", persist.sync ? "syncs" : "writes", state.term, state.vote.value);
  if (!persist.sync) text += " mark " + text_of(state.last_acked);
  if (!state.promoted) text += " not admitted";
  if (persist.snapshot) text += " snapshot " + text_of(persist.snapshot->last);
  if (persist.replace_from) text += fmt::format(" from {}", *persist.replace_from);
  for (const Entry& entry : persist.entries) text += fmt::format(" [{}]", text_of(entry));
  return text;
}

std::string text_of(const StateMachineInput& effect) {
  if (const auto* apply = std::get_if<Apply>(&effect)) return "applies " + text_of(apply->entry);
  const Snapshot& snapshot = std::get<RestoreSnapshot>(effect).snapshot;
  return fmt::format("installs snapshot {} '{:.20}'", text_of(snapshot.last), *snapshot.bytes);
}

std::string text_of(const ProposalResult& answer) {
  if (const auto* accepted = std::get_if<ProposalCommitted>(&answer))
    return fmt::format("answers {}: accepted at {}", accepted->proposal_id, accepted->index);
  if (const auto* uncertain = std::get_if<ProposalUnknown>(&answer))
    return fmt::format("answers {}: uncertain", uncertain->proposal_id);
  const ProposalRejected& denied = std::get<ProposalRejected>(answer);
  return fmt::format(
      "answers {}: denied, {}{}", denied.proposal_id, name_in(kProposalErrors, denied.reason),
      denied.membership_error ? std::string(": ") + name_in(kMembershipErrors, *denied.membership_error) : "");
}

std::string text_of(const RaftEvent& event) {
  if (const auto* role = std::get_if<RoleChanged>(&event))
    return fmt::format("is {} in term {} under {}", name_in(kRoles, role->role), role->term, role->leader.value);
  if (const auto* wanted = std::get_if<RejoinRequested>(&event))
    return fmt::format("wants {} readmitted under {}", wanted->member.value, wanted->member_id);
  return "wants a snapshot";
}

std::string text_of(const Status& status) {
  return fmt::format("{} in term {} under {}, commit {} applied {} last {} snapshot {} {}",
                     name_in(kRoles, status.role), status.term, status.leader.value, status.commit, status.applied,
                     text_of(status.last), status.snapshot, text_of(status.configuration));
}

}  // namespace warren::raft::testing
