// The last status of each peer.
#pragma once

#include <cstdint>
#include <map>

#include "base/ids.hpp"
#include "cluster/controller/status/node_status.hpp"

namespace warren::cluster {

class PeerStatuses {
 public:
  // Stores the peer's status, and returns the set of alarms that changed. Overlong strings in the status are dropped.
  std::uint8_t on_status(NodeId from, NodeStatus state);
  // Updates only the disk status, from the KeepAlive of a peer that is blocked by its disk.
  void on_disk_status(NodeId from, DiskStatus disk);
  // Returns the node's last status, or null if it has not sent one.
  const NodeStatus* find(NodeId node) const;
  const std::map<NodeId, NodeStatus>& all() const { return statuses_; }
  // Drops all nodes for which `wanted` returns false.
  template <class Predicate>
  void keep(const Predicate& wanted) {
    std::erase_if(statuses_, [&](const auto& entry) { return !wanted(entry.first); });
  }

 private:
  std::map<NodeId, NodeStatus> statuses_;
};

}  // namespace warren::cluster
