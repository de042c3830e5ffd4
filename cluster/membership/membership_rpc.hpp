// RPCs that need only the other node's address: joining or leaving its cluster, listing its objects, and sending it the
// member list.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/record_tags.hpp"
#include "broker/definitions/definitions.hpp"
#include "cluster/controller/node_info.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::cluster {

// Asks the receiver to add the sender to its cluster. The sender then discards its own data.
struct JoinRequest {
  static constexpr RpcTag kTag = RpcTag::join_request;
  std::string name;
  broker::NodeKind kind = broker::NodeKind::disc;
  std::string host;
  std::uint16_t port = 0;
  FeatureLevel feature_level = kFirstFeatureLevel;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.name);
    visit.choice(2, self.kind, broker::NodeKind::witness);
    visit.text(3, self.host);
    visit.number(4, self.port);
    visit.number(5, self.feature_level);
  }
};
// The JoinResponse::error of a node that is not serving, in RabbitMQ's words.
inline constexpr std::string_view kNotServing = "mnesia_not_running";

struct JoinResponse {
  static constexpr RpcTag kTag = RpcTag::join_response;
  std::string error;  // why the request was refused; empty if the requester is now a member
  std::uint32_t node_id = 0;
  std::uint64_t generation = 0;
  std::vector<NodeInfo> nodes;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.error);
    visit.number(2, self.node_id);
    visit.number(3, self.generation);
    visit.records(4, self.nodes, limits::kMembersMax);
  }
};

// Asks the receiver to remove the sender from the cluster permanently. The sender's queues are deleted.
struct LeaveRequest {
  static constexpr RpcTag kTag = RpcTag::leave_request;
  std::string name;
  std::uint64_t generation = 0;
  std::uint32_t node_id = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.name);
    visit.number(2, self.generation);
    visit.number(3, self.node_id);
  }
};
struct LeaveResponse {
  static constexpr RpcTag kTag = RpcTag::leave_response;
  std::string error;              // why the request was refused; empty if the requester may leave
  bool is_other_cluster = false;  // the responder is in another cluster by now, and has removed nothing

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.error);
    visit.flag(2, self.is_other_cluster);
  }
};

// Asks a node to list objects from all of its shards. manage/core/shard_query encodes the query and the result.
struct QueryRequest {
  static constexpr RpcTag kTag = RpcTag::query_request;
  std::string line;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.line);
  }
};
struct QueryResponse {
  static constexpr RpcTag kTag = RpcTag::query_response;
  std::string rows;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.rows);
  }
};

// The cluster's current members, sent to an unreachable member because all the members that it knows may have left
// while it was away. The response is empty.
struct MemberList {
  static constexpr RpcTag kTag = RpcTag::member_list;
  std::uint64_t generation = 0;  // the generation of the sender's Raft log, which identifies the cluster
  std::vector<NodeInfo> nodes;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.generation);
    visit.records(2, self.nodes, limits::kMembersMax);
  }
};

using RpcMessage =
    std::variant<JoinRequest, JoinResponse, LeaveRequest, LeaveResponse, QueryRequest, QueryResponse, MemberList>;

std::string encode(const RpcMessage& message);
// Returns false for malformed input.
bool decode(std::string_view bytes, RpcMessage& message);

}  // namespace warren::cluster
