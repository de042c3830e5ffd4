// RPCs between nodes that are not yet members of the same cluster. They use the same connections as those of
// cluster/membership/membership_rpc.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "base/record_tags.hpp"

namespace warren::cluster {

// Asks a node for its cluster. From a member it asks whether the other node lists it as a member, too. Fields 1 and 2
// were those of a vote on the founder, as was field 6 of the response.
struct FormationRequest {
  static constexpr RpcTag kTag = RpcTag::formation_request;
  std::string name = {};         // of the sender
  std::uint64_t generation = 0;  // of a sender that is a member
  std::uint32_t node_id = 0;     // the sender's id in that cluster

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(3, self.name);
    visit.number(4, self.generation);
    visit.number(5, self.node_id);
  }
};

// The state of the asking node in the cluster of the answering node.
enum class MemberState : std::uint8_t {
  unknown,  // not known: the answering node is new, behind, or without a majority
  member,
  removed,        // was a member and has been removed
  other_cluster,  // the answering node belongs to another cluster
  lost_data,      // a new node with the name of a member that has run before
};

struct FormationResponse {
  static constexpr RpcTag kTag = RpcTag::formation_response;
  std::string name = {};
  std::uint64_t incarnation = 0;  // incarnation of the process
  bool is_forming = false;        // not yet a member of a cluster
  std::uint64_t started_at = 0;   // microseconds since 1970
  std::string seeds = {};         // of a new node: sorted and joined
  MemberState membership = MemberState::unknown;
  // If the asking node has lost its data: incarnation of the last process that had them, according to the cluster.
  std::uint64_t lost_incarnation = 0;
  std::string first_seed = {};     // of a new node, in the order of its configuration
  bool is_unused_founder = false;  // of a member: see MembershipView
  bool is_only_member = false;     // of its cluster

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.name);
    visit.number(2, self.incarnation);
    visit.flag(3, self.is_forming);
    visit.number(4, self.started_at);
    visit.text(5, self.seeds);
    visit.choice(7, self.membership, MemberState::lost_data);
    visit.number(8, self.lost_incarnation);
    visit.text(9, self.first_seed);
    visit.flag(10, self.is_unused_founder);
    visit.flag(11, self.is_only_member);
  }
};

// Sent by a member that lost its data and wants to join again under its old name. The response is a RejoinResponse.
struct RejoinRequest {
  static constexpr RpcTag kTag = RpcTag::rejoin_request;
  std::string name = {};
  // As in the FormationResponse. A member with another last process is not replaced.
  std::uint64_t lost_incarnation = 0;
  bool is_forced = false;  // an operator has given up the data, even if it has the only copy of a queue

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.name);
    visit.number(2, self.lost_incarnation);
    visit.flag(3, self.is_forced);
  }
};
struct RejoinResponse {
  static constexpr RpcTag kTag = RpcTag::rejoin_response;
  std::string error = {};  // error text; empty: the node may join
  // Names the data that only the lost disk had, and how to proceed. May be empty.
  std::string lost_data_warning = {};
  bool needs_data = false;  // the error lasts until the node has its data again, or an operator gives that up

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.error);
    visit.text(2, self.lost_data_warning);
    visit.flag(3, self.needs_data);
  }
};

using FormationMessage = std::variant<FormationRequest, FormationResponse, RejoinRequest, RejoinResponse>;

std::string encode(const FormationMessage& message);
// Returns false for malformed input.
bool decode(std::string_view bytes, FormationMessage& message);

}  // namespace warren::cluster
