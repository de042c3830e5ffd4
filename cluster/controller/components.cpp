#include "cluster/controller/components.hpp"

#include <utility>

namespace warren::cluster {

Components::Components(const NodeIdentity& self, const ControllerSettings& settings, const broker::Catalog& replicated,
                       StoredRaftState stored, const raft::SnapshotBytes& snapshot, std::uint64_t seed, Instant now)
    : identity(self),
      handling(settings.partition),
      definition_limits(settings.definition_limits),
      catalog(replicated),
      raft_driver(identity, settings.raft_of(identity.kind), stored, snapshot, seed, now),
      membership(identity.known_nodes),
      announcements(identity.serves),
      liveness(identity.self, settings, now),
      freshness(settings.detector),
      placement(settings.placement),
      partitions(settings.detector),
      triggers(stored.applied ? stored.applied->log_id : raft::LogId{}),
      recovery(stored.generation.value_or(LogGeneration{identity.generation, {}, {}})) {
  if (stored.applied) {
    proposals.restore(std::move(stored.applied->applied_proposals));
    membership.restore(std::move(stored.applied->removed_nodes));
  }
}

ClusterView Components::view() const {
  return {.identity = identity,
          .handling = handling,
          .catalog = catalog,
          .raft = raft_driver.status(),
          .log = raft_driver.log(),
          .applied_configuration = raft_driver.applied_configuration(),
          .generation = recovery.generation(),
          .detector = liveness.detector(),
          .outages = liveness.outages(),
          .peer_statuses = liveness.peer_statuses(),
          .freshness = freshness,
          .proposals = proposals.pending(),
          .announcement = announcements.last(),
          .definition_limits = definition_limits,
          .is_disc_alive = liveness.is_disc_alive(),
          .has_peers = has_peers(),
          .is_recovering = recovery.is_pending(),
          .is_generation_durable = recovery.is_durable(),
          .is_serving = announcements.serves(),
          .is_shutting_down = announcements.is_shutting_down(),
          .is_paused = partitions.is_paused()};
}

}  // namespace warren::cluster
