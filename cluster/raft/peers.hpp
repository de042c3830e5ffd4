// The leader's view of what each member has stored, and what a quorum has.
#pragma once

#include <map>
#include <optional>

#include "cluster/raft/effects.hpp"
#include "cluster/raft/messages.hpp"
#include "cluster/raft/progress.hpp"
#include "cluster/raft/settings.hpp"

namespace warren::raft {

struct Peer {
  Progress progress;
  Snapshot outgoing_snapshot;  // set while this member is sent a snapshot
};

class Peers {
 public:
  Peers(NodeId self, MemberId member_id, CommitRule rule) : self_(self), member_id_(member_id), rule_(rule) {}

  std::map<NodeId, Peer>& all() { return peers_; }
  Peer* find(NodeId id);
  const Peer* find(NodeId id) const;
  // Adds and removes peers to match the configuration. `next` is the first entry to send to new ones.
  void sync(const Configuration& configuration, Index next);
  void clear();
  // Every response shows that the member is alive, and under which member id. Returns a request to rejoin once for
  // each new member id.
  std::optional<RejoinRequested> on_response(const MessageHeader& header, const Configuration& configuration,
                                             Index next);
  // The leader itself has stored its log up to here.
  void on_self_stored(Index index) { stored_ = index; }

  // The last entry that the member is known to have under its current member id.
  Index match_index(const Member& member) const;
  // The highest index that a majority of the voters has.
  Index quorum_index(const Configuration& configuration) const;
  // The highest index that may be committed according to the history's last configuration.
  Index commit_index(const ConfigurationHistory& history, Index commit) const;
  // The highest index that a voter of the required kind has.
  Index required_index(const Configuration& configuration) const;
  // Whether a majority of the voters has the entry.
  bool has_quorum(const Configuration& configuration, Index index) const {
    return quorum_index(configuration) >= index;
  }
  // Whether a majority of the voters has responded since the last call.
  bool take_active_quorum(const Configuration& configuration);

 private:
  const NodeId self_;
  const MemberId member_id_;
  const CommitRule rule_;
  Index stored_ = 0;
  std::map<NodeId, Peer> peers_;                // all members but the leader
  std::map<NodeId, MemberId> rejoin_requests_;  // member ids for which RejoinRequested was returned
};

}  // namespace warren::raft
