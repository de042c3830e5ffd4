// The effects of the controller, and what its components ask of each other.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/log_line.hpp"
#include "broker/session/session_messages.hpp"
#include "cluster/controller/control_messages.hpp"
#include "cluster/controller/controller_inputs.hpp"
#include "cluster/controller/proposals/local_proposals.hpp"
#include "cluster/controller/raft_state.hpp"
#include "cluster/controller/status/node_event.hpp"
#include "cluster/raft/effects.hpp"
#include "cluster/raft/inputs.hpp"

namespace warren::cluster {

// A committed catalog command. The shard applies it if Controller::begin_apply allows, then calls
// Controller::on_applied.
struct CommittedCommand {
  raft::LogId log_id;
  LogCommand command;  // the decoded entry; empty if it is undecodable, so that decoding its catalog command fails too
};
// A committed entry without a catalog command. The shard confirms it with Controller::on_noop.
struct CommittedNoop {
  raft::LogId log_id;
  std::optional<raft::Configuration> configuration = {};  // set if the entry changes the Raft configuration
};
// A committed Raft snapshot. The shard replaces the catalog with it, then calls Controller::on_snapshot_installed.
struct CommittedSnapshot {
  raft::Snapshot snapshot;
};
using CommittedItem = std::variant<CommittedCommand, CommittedNoop, CommittedSnapshot>;

// An operator's request to change the catalog. A request to remove a node that the catalog lists as running waits until
// the node is down, and fails if the node still serves clients.
struct AdminRequest {
  AdminRequestId id = 0;
  std::string user;
  broker::Command command;
  // False for the broker's own changes, which do not help to choose the winner of a split brain.
  bool is_by_user = true;
};
// A batch of service registry changes to replicate. The batch is opaque to the controller.
struct RegistryRequest {
  AdminRequestId id = 0;
  bool is_definition = false;  // committing the batch requires a live disc node
  std::string batch;
};
// The result of an AdminRequest or a RegistryRequest.
struct AdminReply {
  AdminRequestId request_id = 0;
  std::optional<broker::ClientError> error;
  bool changed = false;
};

struct ControllerEffects {
  // Raft state to persist, in order; confirm each write with Controller::on_persisted.
  std::vector<raft::Persist> raft_writes;
  std::vector<CommittedItem> committed;
  std::vector<broker::SessionMessage> session_messages;  // the ProposalReply and DeletionResult messages to deliver
  std::vector<AdminReply> admin_replies;
  std::vector<std::pair<NodeId, std::string>> control_messages;  // control messages and their receivers
  LogLines log_lines;
  std::vector<NodeEvent> node_events;
  bool peers_changed = false;  // the result of Controller::peers may have changed
  // The generation of a Raft log that replaces this node's log, if any. The stored state of the old log must be erased
  // before `raft_writes` is written.
  std::optional<LogGeneration> new_generation;
  // The current generation, if its attributes have changed. Store it after `raft_writes`, and confirm the write with
  // Controller::on_persisted(0).
  std::optional<LogGeneration> changed_generation;
  std::string fatal_error;  // why the process must exit without carrying out any other effect; empty: it may continue

  bool empty() const;
  // Appends the effects of a later step to these.
  void append(ControllerEffects&& later);
};

// A catalog change that the controller proposes on its own initiative; no client or operator waits for the result.
struct OwnCommand {
  broker::Command command;
  NodeId marks_down = {};  // the peer that the command marks as down, if any
};

// This node drops its log and follows another generation.
struct FollowGeneration {
  LogGeneration generation;
};

// Returns the id of the proposal that `result` belongs to.
inline raft::ProposalId id_of(const raft::ProposalResult& result) {
  return std::visit([](const auto& any) { return any.proposal_id; }, result);
}

// The effects of one step of a component. The dispatcher carries them out before it takes the next step.
struct StepEffects {
  // `last` is the sequence number of this node's latest proposal.
  explicit StepEffects(ProposalSeq last) : last_proposal(last) {}

  // Queues the command to be proposed, and returns the sequence number that the proposal will get.
  ProposalSeq propose(OwnCommand own);
  void send(NodeId to, const ControlMessage& message) { output.control_messages.emplace_back(to, encode(message)); }

  ControllerEffects output;
  ProposalSeq last_proposal;
  std::vector<OwnCommand> commands;  // catalog commands that the dispatcher must propose
  std::vector<raft::Input> raft_inputs;
  std::vector<ProposalSeq> applied;   // this node's proposals that were just applied to the catalog
  bool updates_soon = false;          // run the controller's next periodic update immediately
  bool changes_reachability = false;  // the set of reachable nodes has changed
  bool ends_pause = false;            // this node may serve clients again
  bool forces_recovery = false;       // this node continues without the other members
  bool commits_log = false;           // this node treats its whole log as committed
  bool is_used = false;               // an operator has changed a definition, so the generation must be marked as used
  std::optional<FollowGeneration> follows;
};

}  // namespace warren::cluster
