// The leader's view of what each member has stored, and of what a quorum has stored.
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
  Snapshot outgoing_snapshot;  // the snapshot that is being sent to this member, if any
};

class Peers {
 public:
  Peers(NodeId self, MemberId member_id, CommitRule rule) : self_(self), member_id_(member_id), rule_(rule) {}

  std::map<NodeId, Peer>& all() { return peers_; }
  Peer* find(NodeId id);
  const Peer* find(NodeId id) const;
  // Adds and removes peers to match the configuration. `next` is the first entry to send to a new peer.
  void sync(const Configuration& configuration, Index next);
  void clear();
  // Records that the responding member is alive, and its member id. If that id differs from the one in the
  // configuration, returns a rejoin request, once for each new id.
  std::optional<RejoinRequested> on_response(const MessageHeader& header, const Configuration& configuration,
                                             Index next);
  // Records that the leader's own log is durable up to `index`.
  void on_self_stored(Index index) { stored_ = index; }

  // The last index that the member is known to have stored under its current member id.
  Index match_index(const Member& member) const;
  // The highest index that a majority of the voters has stored.
  Index quorum_index(const Configuration& configuration) const;
  // The highest index that may be committed under the latest configuration in `history`. `commit`: the current commit
  // index.
  Index commit_index(const ConfigurationHistory& history, Index commit) const;
  // The highest index stored by any voter of the kind that the CommitRule requires.
  Index required_index(const Configuration& configuration) const;
  // Whether a majority of the voters has stored the entry at `index`.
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
