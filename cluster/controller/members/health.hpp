// Finds nodes that run but are sick, and moves the leadership away from them (decision 73). A node whose disk hangs
// still sends heartbeats, so the failure detector sees nothing, and yet every confirm of its queues waits for it.
//
// The leader judges, because such a node may be unable to. A disk is always compared with those of the other nodes, so
// nothing moves when all are slow. A node counts as healthy again only after a while, and no queue returns to it by
// itself, so one that is sick now and then causes one move.
#pragma once

#include <cstdint>
#include <map>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/status/disk_status.hpp"

namespace warren::cluster {

// Periodic. The disks of the other nodes are known from their heartbeats.
struct CheckHealth {
  DiskStatus own_disk;
};

class HealthMonitor {
 public:
  void step(const CheckHealth& input, const ClusterView& view, Instant now, StepEffects& effects);

 private:
  // A difference between what the leader sees and what the catalog says. It is proposed when it has lasted, which keeps
  // one slow sync from moving queues.
  struct Dissent {
    bool is_worse = false;  // than in the catalog
    Instant since = 0;
  };

  struct Wait {
    std::uint32_t duration_ms = 0;
    Instant seen_at = 0;
  };

  // Returns the longest recent wait of the node, reduced by its age. A busy disk answers now and then, and does not
  // wait in that moment.
  std::uint32_t note_wait(NodeId node, std::uint32_t wait_ms, Instant now);
  void judge(const broker::NodeDefinition& node, broker::NodeHealth seen, const ClusterView& view, Instant now,
             StepEffects& effects);
  void hand_over_leadership(const ClusterView& view, Instant now, StepEffects& effects);

  std::map<NodeId, Dissent> dissents_;    // empty unless this node leads
  std::map<NodeId, Wait> longest_waits_;  // see note_wait()
  ProposalSeq proposal_ = 0;              // the last one; there is one at a time
  Instant next_hand_over_at_ = 0;
};

}  // namespace warren::cluster
