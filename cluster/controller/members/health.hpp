// Detects nodes that are running but unhealthy, and moves leadership away from them (decision 73). A node whose disk
// hangs still sends heartbeats, so the failure detector notices nothing, yet every publisher confirm for its queues
// waits for that disk.
//
// The Raft leader decides, because the affected node may be unable to. A disk is always compared with the other nodes'
// disks, so nothing moves when all are slow. A node counts as healthy again only after a delay, and no queue returns to
// it by itself, so an intermittently unhealthy node causes only one move.
#pragma once

#include <cstdint>
#include <map>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/status/disk_status.hpp"

namespace warren::cluster {

// A periodic input with this node's disk status. The status of the other nodes' disks comes from their heartbeats.
struct CheckHealth {
  DiskStatus own_disk;
};

class HealthMonitor {
 public:
  void step(const CheckHealth& input, const ClusterView& view, Instant now, StepEffects& effects);

 private:
  // A difference between a node's health as the leader observes it and as the catalog records it. The leader proposes
  // the change only if the difference persists, so that one slow fsync does not move queues.
  struct Dissent {
    bool is_worse = false;  // the observed health is worse than the recorded health
    Instant since = 0;
  };

  struct Wait {
    std::uint32_t duration_ms = 0;
    Instant seen_at = 0;
  };

  // Records the node's current disk wait, and returns its longest recent wait, discounted by age. The current value
  // alone would mislead, because a busy disk shows no wait at the moments when it responds.
  std::uint32_t note_wait(NodeId node, std::uint32_t wait_ms, Instant now);
  void judge(const broker::NodeDefinition& node, broker::NodeHealth seen, const ClusterView& view, Instant now,
             StepEffects& effects);
  void hand_over_leadership(const ClusterView& view, Instant now, StepEffects& effects);

  std::map<NodeId, Dissent> dissents_;  // each node's unrecorded change of health; empty unless this node is the leader
  std::map<NodeId, Wait> longest_waits_;  // each node's longest recent disk wait
  ProposalSeq proposal_ = 0;              // the latest SetNodeHealth proposal; only one is pending at a time
  Instant next_hand_over_at_ = 0;
};

}  // namespace warren::cluster
