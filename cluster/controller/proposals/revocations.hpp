// Delays the result of a command that revokes access until every node that may be running has applied it.
//
// The command takes effect on each node as soon as that node applies it. But a node that is cut off keeps serving
// clients with the users that it knows, so success must not be reported while one may be doing that.
#pragma once

#include <map>
#include <vector>

#include "broker/definitions/commands.hpp"
#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"

namespace warren::cluster {

// Whether the command may revoke a user's credentials or permissions. `catalog` is the state before the command.
bool revokes_access(const broker::Command& command, const broker::Catalog& catalog);

class Revocations {
 public:
  // The last log index that each peer has reported as applied.
  using AppliedByPeer = std::map<NodeId, raft::Index>;

  // Holds the successful reply to a command that this node has applied at `index`.
  void add(AdminReply reply, raft::Index index, Instant now) { held_.push_back({std::move(reply), index, now}); }
  // Appends the replies that no longer need to wait. A reply becomes an error if a node that may be running has not
  // applied the command after net_ticktime, or has been down for that long.
  void release(const AppliedByPeer& applied, const ClusterView& view, Instant now, std::vector<AdminReply>& replies);
  // Fails all held commands, because this node has discarded the log that contains them.
  void on_log_dropped(std::vector<AdminReply>& replies);

 private:
  struct Held {
    AdminReply reply;
    raft::Index index = 0;
    Instant since = 0;
  };

  std::vector<Held> held_;
};

}  // namespace warren::cluster
