// Sent periodically between nodes while partitions may have separate generations.
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "base/record_tags.hpp"
#include "cluster/controller/node_info.hpp"
#include "cluster/controller/raft_state.hpp"
#include "cluster/raft/limits.hpp"
#include "cluster/raft/types.hpp"

namespace warren::cluster {

struct PartitionStatus {
  static constexpr ControlTag kTag = ControlTag::partition_status;
  LogGeneration generation;
  std::uint64_t incarnation = 0;    // of the sender's process
  bool is_serving = false;          // it has served clients with this generation
  bool is_voter = false;            // it is a voter in this generation
  raft::LogId last;                 // end of its log
  std::uint64_t connections = 0;    // number of its clients
  std::vector<NodeId> partitioned;  // nodes with another generation
  std::vector<NodeId> unreachable;  // nodes that it cannot reach
  std::uint64_t stamp = 0;          // time of sending by the sender's clock
  std::uint64_t last_stamp = 0;     // the last stamp that the sender received from the receiver
  std::vector<NodeInfo> members;    // ids and names, for autoheal; empty unless it reaches a node of another generation
  std::uint64_t members_version = 0;  // of its catalog

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.generation);
    visit.number(2, self.incarnation);
    visit.flag(3, self.is_serving);
    visit.flag(4, self.is_voter);
    visit.record(5, self.last);
    visit.number(6, self.connections);
    visit.numbers(7, self.partitioned, limits::kMembersMax);
    visit.numbers(8, self.unreachable, limits::kMembersMax);
    visit.number(9, self.stamp);
    visit.number(10, self.last_stamp);
    visit.records(11, self.members, limits::kMembersMax);
    visit.number(12, self.members_version);
  }
};

// Autoheal has chosen this generation. The receiver disconnects its clients and follows it.
struct FollowWinner {
  static constexpr ControlTag kTag = ControlTag::follow_winner;
  std::uint64_t generation = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.generation);
  }
};

}  // namespace warren::cluster
