#include "cluster/controller/controller.hpp"

#include <algorithm>
#include <type_traits>

#include "base/check.hpp"
#include "cluster/controller/proposals/command_kind.hpp"

namespace warren::cluster {
namespace {

constexpr Instant kUpdateEach_ms = 100;

}  // namespace

Controller::Controller(const NodeIdentity& identity, const ControllerSettings& settings, const broker::Catalog& catalog,
                       StoredRaftState stored, const raft::SnapshotBytes& whole, std::uint64_t seed, Instant now)
    : identity_(identity),
      handling_(settings.partition),
      definition_limits_(settings.definition_limits),
      catalog_(catalog),
      raft_(identity_, settings.raft_of(identity_.kind), stored, whole, seed, now),
      membership_(identity.known_nodes),
      announcements_(identity.serves),
      liveness_(identity.self, settings, now),
      partitions_(now),
      recovery_(stored.generation.value_or(LogGeneration{identity.generation, {}, {}})) {
  if (stored.applied) {
    proposals_.restore(std::move(stored.applied->applied_proposals));
    membership_.restore(std::move(stored.applied->removed_nodes));
  }
  if (std::optional<raft::Persist> first = raft_.founding_write()) effects_.raft_writes.push_back(*std::move(first));
  step(membership_, NodesChanged{}, now);
  step(liveness_, GroupChanged{}, now);
  tick(now);
}

ClusterView Controller::view() const {
  return {.identity = identity_,
          .handling = handling_,
          .catalog = catalog_,
          .raft = raft_.status(),
          .applied_configuration = raft_.applied_configuration(),
          .generation = recovery_.generation(),
          .detector = liveness_.detector(),
          .outages = liveness_.outages(),
          .tracker = partitions_.tracker(),
          .tracked_at = partitions_.updated_at(),
          .proposals = proposals_.pending(),
          .announcement = announcements_.last(),
          .definition_limits = definition_limits_,
          .is_disc_alive = liveness_.is_disc_alive(),
          .has_peers = membership_.has_peers(catalog_, identity_.self),
          .is_recovering = recovery_.is_pending(),
          .is_serving = announcements_.serves(),
          .is_shutting_down = announcements_.is_shutting_down(),
          .is_paused = partitions_.is_paused(),
          .is_rejoining = partitions_.is_rejoining()};
}

// ---- routing ----

template <class Component, class Input>
void Controller::step(Component& component, Input&& input, Instant now) {
  StepEffects effects(proposals_.pending().last_seq());
  component.step(std::forward<Input>(input), view(), now, effects);
  carry_out(effects, now);
}

void Controller::carry_out(StepEffects& effects, Instant now) {
  const bool peers_changed = effects.output.peers_changed;
  std::erase_if(effects.output.control_messages,
                [this](const auto& message) { return partitions_.ignores(message.first); });
  effects_.append(std::move(effects.output));
  WARREN_CHECK(effects.commands.empty() || effects.last_proposal == proposals_.pending().last_seq(),
               "the components know the numbers of their proposals");
  for (const OwnCommand& own : effects.commands) proposals_.add(own, view(), now);
  for (const ProposalSeq seq : effects.applied) announcements_.on_applied(seq);
  if (effects.updates_soon) next_update_at_ = now;
  if (peers_changed) step(liveness_, DetectorInput(membership_.cluster_members(view())), now);
  for (raft::Input& input : effects.raft_inputs) step_raft(std::move(input), now);
  if (!effects.commands.empty()) step(proposals_, SendProposals{}, now);
  if (effects.reachability) {
    step(partitions_, *effects.reachability, now);
    step(proposals_, *effects.reachability, now);
  }
  if (effects.ends_pause) step(announcements_, AnnounceAgain{true}, now);
  if (effects.forces_recovery) step(recovery_, BeginRecovery{}, now);
  if (effects.commits_log) raft_.commit_log(effects_.committed);
  if (effects.follows) follow(*effects.follows, now);
}

void Controller::step_raft(raft::Input input, Instant now) {
  StepEffects effects(proposals_.pending().last_seq());
  const RaftReports reports = raft_.step(std::move(input), now, effects);
  carry_out(effects, now);
  for (const raft::ProposalResult& result : reports.results) {
    if (id_of(result) == Membership::kChangeId)
      step(membership_, result, now);
    else
      step(proposals_, result, now);
  }
  for (const raft::RaftEvent& event : reports.events) {  // for SnapshotDue see wants_snapshot
    if (const auto* role = std::get_if<raft::RoleChanged>(&event)) on(*role, now);
    if (const auto* rejoin = std::get_if<raft::RejoinRequested>(&event)) step(membership_, *rejoin, now);
  }
  if (reports.configuration_changed) step(membership_, GroupChanged{}, now);
}

void Controller::on(const raft::RoleChanged& event, Instant now) {
  step(proposals_, event, now);
  step(membership_, event, now);
  step(announcements_, AnnounceAgain{}, now);
  step(proposals_, SendProposals{}, now);
}

// ---- control messages ----

void Controller::on_control(NodeId from, std::string_view bytes, Instant now) {
  if (partitions_.ignores(from)) return;
  ControlMessage message;
  if (!decode(bytes, message)) {
    effects_.log_lines.push_back({"peer: ignored an undecodable control message", LogLevel::warning});
    return;
  }
  step(liveness_, DetectorInput(MessageReceived{from}), now);
  std::visit([&](auto& any) { receive(from, any, now); }, message);
}

void Controller::receive(NodeId from, EncodedRaftMessage& encoded, Instant now) {
  raft::RaftMessage message;
  if (!raft::decode(encoded.message, message) || message.header.from != from) return;
  if (message.header.generation != generation().id) return step(recovery_, OtherGenerationSeen{from}, now);
  step_raft(raft::Receive{std::move(message)}, now);
}

void Controller::receive(NodeId from, MembershipRequest& request, Instant now) {
  if (request.generation != generation().id) return step(recovery_, OtherGenerationSeen{from}, now);
  step(membership_, Received<MembershipRequest>{from, request}, now);
}

void Controller::receive(NodeId from, Heartbeat& heartbeat, Instant now) {
  if (heartbeat.status.serves) proposals_.on_serving(from);
  step(liveness_, Received<Heartbeat>{from, std::move(heartbeat)}, now);
}

template <class Message>
void Controller::receive(NodeId from, Message& message, Instant now) {
  Received<Message> input{from, std::move(message)};
  if constexpr (std::is_same_v<Message, NodeList>)
    step(membership_, std::move(input), now);
  else if constexpr (std::is_same_v<Message, GenerationNotice>)
    step(recovery_, std::move(input), now);
  else if constexpr (std::is_same_v<Message, PartitionStatus> || std::is_same_v<Message, FollowWinner>)
    step(partitions_, std::move(input), now);
  else if constexpr (!std::is_same_v<Message, KeepAlive>)  // only a sign of life
    step(proposals_, std::move(input), now);
}

// ---- time ----

void Controller::tick(Instant now) {
  if (raft_.is_due(now)) step_raft(raft::Tick{}, now);
  if (membership_.has_peers(catalog_, identity_.self)) step(liveness_, DetectorInput(DetectorTick{}), now);
  if (now < next_update_at_) return;
  next_update_at_ = now + kUpdateEach_ms;
  update_partitions(now);
  step(liveness_, Update{}, now);
  step(announcements_, Update{}, now);
  step(proposals_, Update{}, now);
  step(recovery_, AnnounceGeneration{peers()}, now);
  step(membership_, Update{}, now);
  step(recovery_, Update{}, now);
}

// Before this node announces anything.
void Controller::update_partitions(Instant now) {
  const PartitionSurvey survey = partitions_.survey(peers(), view());
  step(partitions_, CheckPause{survey}, now);
  step(partitions_, ChooseGeneration{survey}, now);
  step(partitions_, FollowWinnerWhenDue{survey}, now);
  step(partitions_, SharePartitionStatus{survey}, now);
}

Instant Controller::deadline() const {
  const bool has_peers = membership_.has_peers(catalog_, identity_.self);
  const bool is_quiet =
      is_only_member() && !has_peers && status().role == raft::Role::leader && proposals_.pending().size() == 0;
  if (is_quiet) return kNever;
  return std::min({raft_.deadline(), has_peers ? liveness_.deadline() : kNever, next_update_at_});
}

// ---- requests ----

void Controller::propose(broker::CatalogProposal proposal, Instant now) {
  if (auto admitted = announcements_.admit(std::move(proposal), view())) step(proposals_, *std::move(admitted), now);
}

bool Controller::may_skip_log(const broker::Command& command) const {
  const bool is_idle = proposals_.pending().size() == 0 && status().applied == status().last.index && !has_effects();
  return is_alone() && is_idle && status().role == raft::Role::leader && liveness_.is_disc_alive() &&
         is_transient(command, catalog_) && !check_limits(definition_limits_, command, catalog_);
}

void Controller::on_admin_request(AdminRequestId number, std::string user, broker::Command command, Instant now) {
  step(proposals_, AdminRequest{number, std::move(user), std::move(command)}, now);
}

void Controller::set_serving(bool on, Instant now) { step(announcements_, ServeClients{on}, now); }

void Controller::shut_down(Instant now) { step(announcements_, ProcessStops{}, now); }

void Controller::on_stall(Instant now) { step(announcements_, ProcessStalled{}, now); }

// ---- nodes ----

void Controller::on_nodes_changed(Instant now) {
  step(membership_, NodesChanged{}, now);
  step(liveness_, NodesChanged{}, now);
  step(proposals_, NodesChanged{}, now);
  step(announcements_, AnnounceAgain{}, now);
  for (broker::CatalogProposal& proposal : announcements_.take_admitted(view())) propose(std::move(proposal), now);
}

void Controller::on_node_up(NodeId from, Instant now) {
  if (detector().is_unreachable(from)) step(liveness_, DetectorInput(MessageReceived{from}), now);
}

void Controller::on_members(std::vector<NodeInfo> members, Instant now) {
  step(membership_, Received<NodeList>{{}, {std::move(members)}}, now);
}

void Controller::on_process_ended(NodeId node, std::uint64_t incarnation, Instant now) {
  step(liveness_, IncarnationEnded{node, incarnation}, now);
}

void Controller::on_process_connected(NodeId node, std::uint64_t incarnation, Instant now) {
  step(liveness_, ProcessConnected{node, incarnation}, now);
}

// ---- the log ----

void Controller::on_persisted(std::uint64_t sequence, Instant now) {
  if (sequence == 0)
    recovery_.on_durable();
  else
    step_raft(raft::Persisted{sequence}, now);
}

bool Controller::begin_apply(const CommittedCommand& item, Instant now) {
  if (proposals_.begin_apply(item.command)) return true;
  step(proposals_, CommandApplied{item}, now);
  return false;
}

void Controller::on_noop(const CommittedNoop& item) {
  if (!item.configuration) return;
  raft_.set_applied_configuration(*item.configuration);
  membership_.on_configuration_applied(*item.configuration);
}

void Controller::on_applied(const CommittedCommand& item, bool changed, std::optional<broker::ClientError> error,
                            Instant now) {
  step(proposals_, CommandApplied{item, changed, std::move(error)}, now);
}

void Controller::on_batch_applied(raft::Index index, Instant now) { step(proposals_, BatchApplied{index}, now); }

void Controller::on_snapshot_installed(const raft::Snapshot& snapshot, ControllerSnapshot whole, Instant now) {
  raft_.set_applied_configuration(snapshot.configuration);
  membership_.restore(std::move(whole.removed_nodes));
  step(proposals_, SnapshotApplied{std::move(whole.applied_proposals)}, now);
  on_nodes_changed(now);
}

void Controller::on_snapshot_taken(raft::Index index, raft::SnapshotBytes whole, Instant now) {
  step_raft(raft::SnapshotTaken{index, std::move(whole)}, now);
}

// ---- forced recovery ----

void Controller::force_recovery(Instant now) { step(recovery_, BeginRecovery{}, now); }

void Controller::start_generation(raft::SnapshotBytes whole, Instant now) {
  recovery_.start_generation(identity_, raft_.seed());
  raft::Persist first = raft_.start_log(generation().id, std::move(whole), now);
  on_log_replaced(LogReplaced{}, now);
  effects_.raft_writes.push_back(std::move(first));
  step(liveness_, GroupChanged{}, now);
  tick(now);
}

void Controller::follow(const FollowGeneration& input, Instant now) {
  step(proposals_, input, now);
  step(recovery_, input, now);
  raft_.drop_log(generation().id, recovery_.next_incarnation(view()), now);
  on_log_replaced(LogReplaced{true}, now);
  next_update_at_ = now;
}

void Controller::on_log_replaced(const LogReplaced& input, Instant now) {
  effects_.raft_writes.clear();  // they are for the old log
  effects_.new_generation = generation();
  effects_.peers_changed = true;
  step(proposals_, input, now);
  step(membership_, input, now);
  step(announcements_, input, now);
  step(liveness_, input, now);
}

}  // namespace warren::cluster
