// RPCs between nodes that are not yet members of the same cluster. They use the same connections as those of
// cluster/membership/membership_rpc.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "base/record_tags.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::cluster {

// Asks a node which cluster it belongs to. If the sender is already in a cluster, this also asks whether the receiver
// lists the sender as a member. Fields 1 and 2, and field 6 of the response, are retired: they were used to elect the
// founder.
struct FormationRequest {
  static constexpr RpcTag kTag = RpcTag::formation_request;
  std::string name = {};         // the sender's node name
  std::uint64_t generation = 0;  // identifies the sender's cluster; zero: the sender has none yet
  std::uint32_t node_id = 0;     // the sender's id in that cluster

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(3, self.name);
    visit.number(4, self.generation);
    visit.number(5, self.node_id);
  }
};

// The membership status of the node that sent a FormationRequest, as seen by the responding node's cluster.
enum class MemberState : std::uint8_t {
  unknown,  // the responder is new, out of date, or without a majority
  member,
  removed,        // the sender was a member and has been removed
  other_cluster,  // the answering node belongs to another cluster
  lost_data,      // the sender is a new node with the name of a member that has run before
};

struct FormationResponse {
  static constexpr RpcTag kTag = RpcTag::formation_response;
  std::string name = {};
  std::uint64_t incarnation = 0;  // identifies the responding process
  bool is_forming = false;        // the responder is not yet a member of a cluster
  std::uint64_t started_at = 0;   // when the responding process started, in microseconds since 1970
  std::string seeds = {};         // if `is_forming`: the responder's seeds, sorted and comma-separated
  MemberState membership = MemberState::unknown;
  // If `membership` is `lost_data` or `other_cluster`: the incarnation of the last process that ran under the
  // requester's name, according to the responder's cluster; zero: there was none.
  std::uint64_t lost_incarnation = 0;
  std::string first_seed = {};     // if `is_forming`: the first seed in the responder's configuration
  bool is_unused_founder = false;  // the responder founded its cluster, and can abandon it without losing anything
  bool is_only_member = false;     // the responder is the only node in its cluster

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
  // The lost member's last incarnation, copied from FormationResponse. The member is replaced only if it has not
  // started another process since.
  std::uint64_t lost_incarnation = 0;
  bool is_forced = false;  // an operator accepts the data loss, even of the only replica of a queue
  broker::NodeKind kind = broker::NodeKind::none;  // the node type that the sender will join as; none: its former type

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.name);
    visit.number(2, self.lost_incarnation);
    visit.flag(3, self.is_forced);
    visit.choice(4, self.kind, broker::NodeKind::witness);
  }
};
struct RejoinResponse {
  static constexpr RpcTag kTag = RpcTag::rejoin_response;
  std::string error = {};  // error text; empty: the node may join
  // Names the data that existed only on the lost disk, and says how to proceed. May be empty.
  std::string lost_data_warning = {};
  bool needs_data = false;  // the error persists until the node's data is restored or an operator accepts its loss
  std::string only_replicas = {};  // if `needs_data`: names the queues that existed only on the lost disk
  bool is_running = false;         // the error persists until the cluster notices that the former process has ended

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.error);
    visit.text(2, self.lost_data_warning);
    visit.flag(3, self.needs_data);
    visit.text(4, self.only_replicas);
    visit.flag(5, self.is_running);
  }
};

using FormationMessage = std::variant<FormationRequest, FormationResponse, RejoinRequest, RejoinResponse>;

std::string encode(const FormationMessage& message);
// Returns false for malformed input.
bool decode(std::string_view bytes, FormationMessage& message);

}  // namespace warren::cluster
