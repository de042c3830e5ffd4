// Messages between the controllers of two nodes (base/numbered_fields).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/record_tags.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/log_command.hpp"
#include "cluster/controller/raft_state.hpp"
#include "cluster/controller/status/node_status.hpp"
#include "cluster/raft/effects.hpp"
#include "cluster/raft/inputs.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::cluster {

// A Raft message, encoded with raft::encode.
struct EncodedRaftMessage {
  static constexpr ControlTag kTag = ControlTag::raft_messages;
  std::string message;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.message);
  }
};

// The time at which a process sent a heartbeat, on its own clock.
struct HeartbeatTime {
  std::uint64_t incarnation = 0;  // identifies the process; zero: no heartbeat
  std::uint64_t instant_ms = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.incarnation);
    visit.number(2, self.instant_ms);
  }
};

// The part of a heartbeat with which nodes prove that their definitions are current (members/freshness.hpp).
struct FreshnessReport {
  HeartbeatTime sent = {};
  // The `sent` time of the receiver's last heartbeat, echoed back. Empty if the sender holds no definitions.
  HeartbeatTime echo = {};
  // The log index that the receiver must apply to have every definition that the sender has stored.
  raft::Index definitions_index = 0;
  std::uint32_t lease_ms = 0;  // how long the sender considers its definitions current after proving that they are

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.sent);
    visit.record(2, self.echo);
    visit.number(3, self.definitions_index);
    visit.number(4, self.lease_ms);
  }
};

// A node's periodic message to its peers, with its status and the nodes that it cannot reach.
struct Heartbeat {
  static constexpr ControlTag kTag = ControlTag::heartbeat;
  std::vector<NodeId> unreachable;
  NodeStatus status = {};
  // The peers that the sender has not heard from recently, but that are not unreachable yet.
  std::vector<NodeId> unresponsive = {};
  std::vector<NodeId> peers = {};  // the nodes that the sender monitors; empty: the same nodes as the receiver
  FreshnessReport freshness = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.numbers(1, self.unreachable, limits::kMembersMax);
    visit.record(2, self.status);
    visit.numbers(3, self.unresponsive, limits::kMembersMax);
    visit.numbers(4, self.peers, limits::kMembersMax);
    visit.record(5, self.freshness);
  }
};

// Sent instead of a Heartbeat while the sender is blocked by its disk. It shows that the sender is alive, but says
// nothing about other nodes.
struct KeepAlive {
  static constexpr ControlTag kTag = ControlTag::sign_of_life;
  DiskStatus disk = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.disk);
  }
};

// A command that a follower forwards to the Raft leader.
struct ForwardedProposal {
  ProposalSeq seq = 0;
  raft::EntryType type = raft::EntryType::none;
  std::string log_command;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.seq);
    visit.choice(2, self.type, kTopology);
    visit.text(3, self.log_command);
  }
};
struct ForwardProposals {
  static constexpr ControlTag kTag = ControlTag::forward_proposals;
  std::vector<ForwardedProposal> proposals;
  std::uint64_t incarnation = 0;  // identifies the sender's process; each process numbers its proposals from 1

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.proposals, limits::kProposalsMax);
    visit.number(2, self.incarnation);
  }
};

// The result of a forwarded proposal.
struct ForwardResult {
  enum class Outcome : std::uint8_t { none, committed, rejected, unknown };
  ProposalSeq seq = 0;
  Outcome outcome = Outcome::none;
  raft::ProposalError reason = raft::ProposalError::not_leader;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.seq);
    visit.choice(2, self.outcome, Outcome::unknown);
    visit.choice(3, self.reason, raft::ProposalError::not_allowed);
  }
};
struct ForwardResults {
  static constexpr ControlTag kTag = ControlTag::forward_results;
  std::vector<ForwardResult> results;
  std::uint64_t incarnation = 0;  // identifies the process that made the proposals

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.results, limits::kProposalsMax);
    visit.number(2, self.incarnation);
  }
};

// Asks the leader to add the sender to the Raft group. The sender belongs to the cluster, but is not yet a voter under
// its current member id.
struct MembershipRequest {
  static constexpr ControlTag kTag = ControlTag::membership_request;
  raft::MemberId member_id = 0;
  std::uint64_t generation = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.member_id);
    visit.number(2, self.generation);
  }
};

// Tells the receiver the generation of the sender's Raft log when the two may differ, so that the node with the losing
// generation follows the other.
struct GenerationNotice {
  static constexpr ControlTag kTag = ControlTag::generation_notice;
  LogGeneration generation;
  FeatureLevel feature_level = 0;  // the feature level that the sender's process supports; zero: kOldestPeerLevel
  // The sender has just discarded `generation` in favor of the receiver's generation, and is about to rejoin.
  bool is_conceded = false;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.generation);
    visit.number(2, self.feature_level);
    visit.flag(3, self.is_conceded);
  }
};

// The sender has applied the log up to this index.
struct AppliedNotice {
  static constexpr ControlTag kTag = ControlTag::applied_notice;
  raft::Index index = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.index);
  }
};

// The nodes of the cluster, sent to a node that requests membership. That node may not have heard of the current
// leader, and would ignore messages from a peer that it does not know.
struct NodeList {
  static constexpr ControlTag kTag = ControlTag::node_list;
  std::vector<NodeInfo> nodes;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.nodes, limits::kMembersMax);
  }
};

using ControlMessage = std::variant<EncodedRaftMessage, Heartbeat, ForwardProposals, ForwardResults, MembershipRequest,
                                    GenerationNotice, AppliedNotice, NodeList, KeepAlive>;

std::string encode(const ControlMessage& message);
// Returns false for malformed input.
bool decode(std::string_view bytes, ControlMessage& message);

// Returns whether the sender of this encoded control message supports at least kOldestPeerLevel, or nullopt if the
// message does not reveal that. Only heartbeats reveal it, because all releases use the same handshake.
std::optional<bool> is_from_supported_version(std::string_view bytes);

}  // namespace warren::cluster
