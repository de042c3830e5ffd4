// The state of one node's controller: its components, and what they are configured with.
#pragma once

#include <cstdint>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/members/announcements.hpp"
#include "cluster/controller/members/freshness.hpp"
#include "cluster/controller/members/health.hpp"
#include "cluster/controller/members/liveness.hpp"
#include "cluster/controller/members/membership.hpp"
#include "cluster/controller/members/start_check.hpp"
#include "cluster/controller/proposals/proposals.hpp"
#include "cluster/controller/raft_driver.hpp"
#include "cluster/netsplit/forced_recovery.hpp"
#include "cluster/netsplit/netsplit_handler.hpp"
#include "cluster/netsplit/recovery_triggers.hpp"
#include "cluster/placement/scheduler.hpp"

namespace warren::cluster {

// The components of the controller. They never call each other: each reads the others' state through ClusterView, and
// the Dispatcher carries out its effects.
struct Components {
  // Creates the components. Requires: `replicated` outlives them, and matches the applied state in `stored` or is a
  // founder's initial catalog. `snapshot` is the same state as an encoded ControllerSnapshot.
  Components(const NodeIdentity& self, const ControllerSettings& settings, const broker::Catalog& replicated,
             StoredRaftState stored, const raft::SnapshotBytes& snapshot, std::uint64_t seed, Instant now);
  // Not copyable, because `raft_driver` holds a reference to `identity`.
  Components(const Components&) = delete;

  // Returns a view of all components' state, valid until the next step of any component.
  ClusterView view() const;
  // Whether the cluster has other nodes.
  bool has_peers() const { return membership.has_peers(catalog, identity.self); }

  NodeIdentity identity;  // this node's identity; it never changes, except that force_boot makes its kind disc
  const NetsplitHandling handling;
  const DefinitionLimits definition_limits;
  const broker::Catalog& catalog;
  RaftDriver raft_driver;
  Proposals proposals;
  Membership membership;
  Announcements announcements;
  Liveness liveness;
  Freshness freshness;
  StartCheck start_check;
  HealthMonitor health;
  MoveScheduler placement;
  NetsplitHandler partitions;
  RecoveryTriggers triggers;
  ForcedRecovery recovery;
};

}  // namespace warren::cluster
