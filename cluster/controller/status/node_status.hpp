// The status that a node sends with every heartbeat.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/session/connection_counts.hpp"
#include "cluster/controller/status/client_totals.hpp"
#include "cluster/controller/status/disk_status.hpp"
#include "cluster/controller/status/space_status.hpp"
#include "cluster/raft/types.hpp"

namespace warren::cluster {

inline constexpr std::size_t kListenersMax = 16;

// A port on which the node accepts connections.
struct ListenerInfo {
  std::string interface;  // the listening address, such as "[::]"
  std::uint16_t port = 0;
  std::string protocol;
  std::string purpose;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.interface);
    visit.number(2, self.port);
    visit.text(3, self.protocol);
    visit.text(4, self.purpose);
  }
};

// The state that determines how a node votes in a Raft election. A ram node or witness may have lost log entries that
// it has acknowledged.
struct VoterStatus {
  bool is_reported = false;  // whether the node has sent this status; false if it runs version 0.6.0
  bool may_vote = false;  // whether the node may vote; false after a reboot, until a leader has admitted the node again
  raft::LogId log = {};   // the node's last log entry
  raft::LogId required = {};  // the node votes only for a candidate whose log reaches this entry

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.flag(1, self.is_reported);
    visit.flag(2, self.may_vote);
    visit.record(3, self.log);
    visit.record(4, self.required);
  }
};

struct NodeStatus {
  std::uint8_t alarms = 0;  // the node's active alarms, as a set of broker::session::Alarm
  std::string version = {};
  std::vector<ListenerInfo> listeners = {};
  broker::session::ClientTotals connections = {};  // client counts for the vhosts and users that have a limit
  bool serves = false;                             // the node accepts clients (start_app)
  bool is_stopping = false;                        // the process is shutting down gracefully
  raft::LogId last_log = {};                       // the node's last Raft log entry; zero: it holds no definitions
  Revision revision = {};                          // the node's catalog revision; zero: no catalog yet
  DiskStatus disk = {};
  std::uint64_t generation = 0;  // the generation of the node's Raft log
  bool is_replaying = false;     // the node has divergent messages on disk that it has not republished yet
  SpaceStatus space = {};
  raft::LogId last_applied = {};  // the last Raft log entry that the node has applied; zero: unknown
  NodeId leader = {};             // the node's Raft leader; none unless its definitions are known to be current
  VoterStatus voter = {};
  bool is_generation_used = false;  // a user has published, acked or changed a definition in the node's generation

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.alarms);
    visit.text(2, self.version);
    visit.records(3, self.listeners, kListenersMax);
    visit.records(4, self.connections, kClientCountsMax);
    visit.flag(5, self.serves);
    visit.flag(6, self.is_stopping);
    visit.record(7, self.last_log);
    visit.number(8, self.revision.value);
    visit.record(9, self.disk);
    visit.number(10, self.generation);
    visit.flag(11, self.is_replaying);
    visit.record(12, self.space);
    visit.record(13, self.last_applied);
    visit.number(14, self.leader.value);
    visit.record(15, self.voter);
    visit.flag(16, self.is_generation_used);
  }
};

}  // namespace warren::cluster
