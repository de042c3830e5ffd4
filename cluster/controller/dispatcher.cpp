#include "cluster/controller/dispatcher.hpp"

#include <algorithm>
#include <type_traits>

#include "base/check.hpp"

namespace warren::cluster {
namespace {

constexpr Instant kUpdateEach_ms = 100;
// Moves that end within this time are replaced together.
constexpr Instant kNextMovesAfter_ms = 5;

}  // namespace

Dispatcher::Dispatcher(Components& parts, Instant now) : parts_(parts) {
  if (std::optional<raft::Persist> first = parts_.raft_driver.founding_write())
    effects_.raft_writes.push_back(*std::move(first));
  step(parts_.membership, NodesChanged{}, now);
  step(parts_.liveness, GroupChanged{}, now);
  step(parts_.freshness, NodesChanged{}, now);
  step(parts_.start_check, ProcessStarts{}, now);
  tick(now);
}

// ---- effects ----

void Dispatcher::carry_out(StepEffects& effects, Instant now) {
  const bool peers_changed = effects.output.peers_changed;
  effects_.append(std::move(effects.output));
  WARREN_CHECK(effects.commands.empty() || effects.last_proposal == parts_.proposals.pending().last_seq(),
               "the components know the numbers of their proposals");
  for (const OwnCommand& own : effects.commands) parts_.proposals.add(own, parts_.view(), now);
  for (const ProposalSeq seq : effects.applied) parts_.announcements.on_applied(seq);
  if (effects.updates_soon) next_update_at_ = now;
  if (peers_changed) step(parts_.liveness, DetectorInput(parts_.membership.cluster_members(parts_.view())), now);
  for (raft::Input& input : effects.raft_inputs) step_raft(std::move(input), now);
  if (!effects.commands.empty()) step(parts_.proposals, SendProposals{}, now);
  if (effects.changes_reachability) step(parts_.proposals, ReachabilityChanged{}, now);
  if (effects.ends_pause) step(parts_.announcements, AnnounceAgain{true}, now);
  if (effects.is_used) step(parts_.recovery, GenerationUsed{}, now);
  if (effects.forces_recovery) step(parts_.recovery, BeginRecovery{}, now);
  if (effects.commits_log) parts_.raft_driver.commit_log(effects_.committed);
  if (effects.follows) follow(*effects.follows, now);
}

void Dispatcher::step_raft(raft::Input input, Instant now) {
  StepEffects effects(parts_.proposals.pending().last_seq());
  const RaftReports reports = parts_.raft_driver.step(std::move(input), now, effects);
  std::erase_if(effects.output.control_messages,
                [this](const auto& sent) { return parts_.start_check.is_unchecked(sent.first); });
  carry_out(effects, now);
  for (const raft::ProposalResult& result : reports.results) {
    if (id_of(result) == Membership::kChangeId)
      step(parts_.membership, result, now);
    else
      step(parts_.proposals, result, now);
  }
  for (const raft::RaftEvent& event : reports.events) {  // for SnapshotDue see RaftDriver::wants_snapshot
    if (const auto* role = std::get_if<raft::RoleChanged>(&event)) on(*role, now);
    if (const auto* rejoin = std::get_if<raft::RejoinRequested>(&event)) step(parts_.membership, *rejoin, now);
  }
  if (!reports.configuration_changed) return;
  step(parts_.membership, GroupChanged{}, now);
  step(parts_.freshness, Update{}, now);
}

std::vector<CommittedItem> Dispatcher::take_committed(Instant now) {
  if (effects_.committed.empty() && parts_.raft_driver.deadline() <= now) step_raft(raft::Tick{}, now);
  return std::exchange(effects_.committed, {});
}

void Dispatcher::on_batch_applied(raft::Index index, Instant now) {
  step(parts_.proposals, BatchApplied{index}, now);
  if (parts_.has_peers()) step(parts_.freshness, Update{}, now);
  if (parts_.placement.has_moves()) next_update_at_ = std::min(next_update_at_, now + kNextMovesAfter_ms);
}

void Dispatcher::on(const raft::RoleChanged& event, Instant now) {
  step(parts_.proposals, event, now);
  step(parts_.membership, event, now);
  step(parts_.announcements, AnnounceAgain{}, now);
  step(parts_.proposals, SendProposals{}, now);
}

// ---- control messages ----

void Dispatcher::on_control(NodeId from, std::string_view bytes, Instant now) {
  ControlMessage message;
  if (!decode(bytes, message)) {
    effects_.log_lines.push_back({"peer: ignored an undecodable control message", LogLevel::warning});
    return;
  }
  step(parts_.liveness, SignOfLife{from}, now);
  std::visit([&](auto& any) { receive(from, any, now); }, message);
}

void Dispatcher::receive(NodeId from, EncodedRaftMessage& encoded, Instant now) {
  raft::RaftMessage message;
  if (!raft::decode(encoded.message, message) || message.header.from != from) return;
  if (message.header.generation != parts_.recovery.generation().id)
    return step(parts_.recovery, OtherGenerationSeen{from}, now);
  step_raft(raft::Receive{std::move(message)}, now);
}

void Dispatcher::receive(NodeId from, MembershipRequest& request, Instant now) {
  if (request.generation != parts_.recovery.generation().id)
    return step(parts_.recovery, OtherGenerationSeen{from}, now);
  step(parts_.membership, Received<MembershipRequest>{from, request}, now);
}

void Dispatcher::receive(NodeId from, Heartbeat& heartbeat, Instant now) {
  if (heartbeat.status.serves) parts_.proposals.on_serving(from);
  step(parts_.start_check, StatusReceived{from, heartbeat.status}, now);
  const bool shares_generation =
      heartbeat.status.generation == parts_.recovery.generation().id && !parts_.recovery.is_pending();
  if (heartbeat.status.is_generation_used && shares_generation) step(parts_.recovery, GenerationUsed{}, now);
  step(parts_.freshness, FreshnessReceived{from, heartbeat.status.generation, heartbeat.freshness}, now);
  step(parts_.liveness, Received<Heartbeat>{from, std::move(heartbeat)}, now);
}

template <class Message>
void Dispatcher::receive(NodeId from, Message& message, Instant now) {
  Received<Message> input{from, std::move(message)};
  if constexpr (std::is_same_v<Message, NodeList>)
    step(parts_.membership, std::move(input), now);
  else if constexpr (std::is_same_v<Message, GenerationNotice>)
    step(parts_.recovery, std::move(input), now);
  else if constexpr (std::is_same_v<Message, KeepAlive>)
    step(parts_.liveness, std::move(input), now);
  else
    step(parts_.proposals, std::move(input), now);
}

// ---- time ----

void Dispatcher::tick(Instant now) {
  if (parts_.raft_driver.is_due(now)) step_raft(raft::Tick{}, now);
  if (parts_.has_peers()) step(parts_.liveness, DetectorInput(DetectorTick{}), now);
  if (now < next_update_at_) return;
  next_update_at_ = now + kUpdateEach_ms;
  // A node that must pause does so before it announces anything.
  step(parts_.partitions, CheckNetsplits{parts_.membership.peers(parts_.view())}, now);
  step(parts_.liveness, Update{}, now);
  step(parts_.freshness, Update{}, now);
  step(parts_.start_check, Update{}, now);
  step(parts_.health, CheckHealth{parts_.liveness.own_status().disk}, now);
  step(parts_.placement, PlaceReplicas{parts_.liveness.own_status()}, now);
  step(parts_.announcements, Update{}, now);
  step(parts_.proposals, Update{}, now);
  step(parts_.recovery, AnnounceGeneration{parts_.membership.peers(parts_.view())}, now);
  step(parts_.membership, Update{}, now);
  step(parts_.recovery, Update{}, now);
  step(parts_.triggers, Update{}, now);
}

// ---- forced recovery ----

void Dispatcher::start_generation(raft::SnapshotBytes snapshot, Instant now) {
  if (parts_.recovery.is_by_operator()) parts_.identity.kind = broker::NodeKind::disc;
  parts_.recovery.start_generation(parts_.identity, parts_.raft_driver.seed());
  raft::Persist first = parts_.raft_driver.start_log(parts_.recovery.generation().id, std::move(snapshot), now);
  on_log_replaced(LogReplaced{}, now);
  effects_.raft_writes.push_back(std::move(first));
  step(parts_.liveness, GroupChanged{}, now);
  tick(now);
}

void Dispatcher::follow(const FollowGeneration& input, Instant now) {
  step(parts_.recovery, input, now);
  parts_.raft_driver.drop_log(parts_.recovery.generation().id, now);
  on_log_replaced(LogReplaced{true}, now);
  next_update_at_ = now;
}

void Dispatcher::on_log_replaced(const LogReplaced& input, Instant now) {
  effects_.raft_writes.clear();  // they are for the old log
  effects_.changed_generation.reset();
  effects_.new_generation = parts_.recovery.generation();
  effects_.peers_changed = true;
  step(parts_.proposals, input, now);
  step(parts_.membership, input, now);
  step(parts_.announcements, input, now);
  step(parts_.liveness, input, now);
  step(parts_.freshness, input, now);
  step(parts_.start_check, input, now);
  step(parts_.triggers, input, now);
}

}  // namespace warren::cluster
