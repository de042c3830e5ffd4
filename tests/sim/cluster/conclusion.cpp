// The end of a run, without faults: the cluster must converge and have everything that it confirmed.
#include <algorithm>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "broker/queue/arguments.hpp"
#include "tests/sim/cluster/swarm/features.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// Failures from just before the end of the faults are detected within this time.
constexpr Micros kDetectionDelay = 800 * kMilli;
constexpr Micros kSettleMax = 40 * kSecond;
constexpr Micros kGrantMax = 2 * kSecond;
constexpr Micros kDrainMax = 240 * kSecond;  // one round trip per message, on a network that may be slow
constexpr Micros kCheckEach = 200 * kMilli;
constexpr Micros kQuickDisk = 30 * kMilli;

// The id of a node that joined under an abandoned generation may have been assigned again.
bool is_node(const Member& member, const broker::NodeDefinition& node) {
  return member.identity.self == node.id && member.identity.name == node.name;
}

// Any other queue rejects a replay only while it lacks a majority, and must get over that without consumers.
bool can_be_full(const broker::Catalog& catalog, const shard::DivergentQueue& former) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(former.vhost);
  const broker::QueueDefinition* queue =
      vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, former.definition.name);
  if (queue == nullptr) return former.definition.is_delayed();
  const auto policy = catalog.policy_of(queue->ref.id);
  const broker::QueueSettings settings = broker::settings_of(*queue, policy ? &policy->settings : nullptr);
  const auto can_be_reached = [](std::optional<std::int64_t> limit) { return limit && *limit < swarm::kUnreached; };
  return queue->type != broker::QueueType::stream &&
         (can_be_reached(settings.max_length) || can_be_reached(settings.max_length_bytes));
}

// A forced node may still list an owner that was decommissioned and shut down meanwhile.
bool has_absent_owner(const broker::Catalog& catalog, const shard::DivergentQueue& former) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(former.vhost);
  const broker::QueueDefinition* queue =
      vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, former.definition.name);
  return queue != nullptr &&
         !catalog.node_running(broker::partition_at(catalog, *queue, former.definition.partitioning->number).owner);
}

bool replay_needs_users(const shard::Shard& shard) {
  bool is_waiting = false;
  shard.queues().divergent().for_each([&](const shard::HeldMessages& held) {
    is_waiting |= held.obstacle == manage::ReplayObstacle::rejected && can_be_full(shard.catalog(), held.queue);
    is_waiting |= held.obstacle == manage::ReplayObstacle::owner_away && has_absent_owner(shard.catalog(), held.queue);
  });
  return is_waiting;
}

}  // namespace

void World::check_end() {
  if (mix_ != Mix::membership && rng_.one_in(4)) check_publishers_answered();
  if (sim_.failed()) return;
  heal();
  if (sim_.failed()) return;
  run_until(sim_.now + kDetectionDelay + timeouts_.detection_delay());
  if (mix_ == Mix::membership && !reunite()) return;
  if (!converge_or_recover()) return;
  if (mix_ == Mix::membership) delete_queues_of_wiped_nodes();
  if (mix_ == Mix::membership && !converge_or_recover()) return;
  if (elastic_) elastic_->finish_decommissions();
  if (elastic_ && (sim_.failed() || !converge_or_recover())) return;
  if (elastic_) elastic_->check_end();
  if (!sim_.failed()) check_end_of_mix();
}

void World::check_end_of_mix() {
  if (mix_ == Mix::partitions) return check_partitions_at_end();
  if (swarm_) return swarm_->check_end();
  mirrors_.allow_nacks();
  if (mix_ != Mix::membership && rng_.one_in(3) && !restart_in_order()) return;
  if (disks_) disks_->check_repairs();
  if (sim_.failed()) return;
  std::string why;
  check_new_definitions();
  if (!sim_.failed()) check_operators_answered();
  if (sim_.failed()) return;
  if (mix_ == Mix::mirrors) set_draining(*running(leader()->identity.self), false);
  if (!has_converged(&why)) run_until(sim_.now + kSecond);
  // A link commits its progress once per second, so both samples may have met a commit in flight.
  if (!has_converged(&why)) run_until(sim_.now + kSecond / 2);
  if (!has_converged(&why)) return sim_.fail("the cluster stays converged", "{}", why);
  checks_.check_definitions(*leader());
  if (registry_) return registry_->check_end();
  if (links_) return links_->check_end();
  slow_clients_ = std::min(slow_clients_, clients_.size());
  if (delays_) delays_->check_end();
  if (streams_) streams_->check_end();
  check_exclusive_queues();
  slow_clients_ = 0;
  if (!sim_.failed() && mix_ == Mix::mirrors) check_mirrors_at_end();
  if (!sim_.failed()) drain_queues();
  if (!sim_.failed()) losses_.check_end();
}

DiskSettings World::quick_disk() const {
  DiskSettings quick = storage_plan_.disk;
  quick.latency_max = std::min(quick.latency_max, kQuickDisk);
  return quick;
}

void World::heal() {
  sim_.log("---- no more faults");
  faults_off_ = true;
  network_.remove_faults();
  if (swarm_) swarm_->heal();
  for (const auto& member : members_) {
    member->retiring = false;
    if (member->storage != nullptr) member->storage->disk().set(quick_disk());
    if (mix_ == Mix::membership) {
      start_process(*member);
      continue;
    }
    if (member->up() && member->leaving) continue;
    if (!member->up()) start(*member);
    if (sim_.failed()) return;
    if (member->up() && !member->controller()->serves()) feed(*member, shard::SetServing{true});
  }
}

bool World::converge(std::string* why) {
  const Micros until = sim_.now + kSettleMax + 3 * timeouts_.detection_delay();
  repeat_joins();
  while (sim_.now < until && !sim_.failed() && !has_converged(why)) {
    if (has_distributed_queues() && leader() != nullptr) set_draining(*running(leader()->identity.self), false);
    run_until(sim_.now + kCheckEach);
    repeat_joins();
  }
  return !sim_.failed() && has_converged(why);
}

bool World::converge_or_recover() {
  std::string why;
  if (converge(&why) || sim_.failed()) return !sim_.failed();
  log_state();
  // A backup in which its node was the only voter leaves nobody who may decide (docs/guides/backups.md).
  if (!has_lost_majority(members_[anchor_]->identity.generation) && restored_only_voter_ == nullptr)
    return sim_.fail("the cluster converges", "{}", why), false;
  if (!lacks_node_or_disk()) return sim_.fail("a cluster with all its disks needs no operator", "{}", why), false;
  ++checks_.counts["majority lost for good"];
  if (!force_recovery()) return false;
  if (!converge(&why) && !sim_.failed()) sim_.fail("a forced recovery restores the cluster", "{}", why);
  return !sim_.failed();
}

// A restored node that has served alone stops when it meets a peer with later entries. The operator must then copy its
// messages with restore_queue, which is not simulated.
void World::on_fatal_error(const Member& member, const std::string& error) {
  if (&member != restored_only_voter_) return sim_.fail("nodes decode what is committed", "{}", error);
  sim_.log("{} stops: {}", member.identity.name, error);
  ++checks_.counts["restored nodes that stop after serving alone"];
  sim_.abandon();
}

// Whether a disk has been replaced or damaged, or any node counts on a member that no longer exists.
bool World::lacks_node_or_disk() const {
  if (has_replaced_disk_ || losses_.has_seen_damage()) return true;
  return std::ranges::any_of(members_, [&](const auto& member) {
    if (!member->up() || member->identity.generation != members_[anchor_]->identity.generation) return false;
    return std::ranges::any_of(member->controller()->peers(), [&](const broker::NodeDefinition& peer) {
      const auto is_peer = [&](const auto& other) {
        return other->up() && is_node(*other, peer) && are_connected(*member, *other);
      };
      return peer.incarnation != 0 && std::ranges::none_of(members_, is_peer);
    });
  });
}

// The controller has lost its majority for good, and an operator forces a recovery. The disc node with the newest
// generation and the longest log has everything that was committed.
bool World::force_recovery() {
  Member* best = nullptr;
  const auto older = [](const Member& one, const Member& other) {
    const auto& ancestors = other.controller()->generation().ancestors;
    if (std::ranges::find(ancestors, one.controller()->generation().id) != ancestors.end()) return true;
    return one.controller()->generation().id == other.controller()->generation().id &&
           one.controller()->status().last < other.controller()->status().last;
  };
  for (const auto& member : members_) {
    if (!member->up() || !member->disc() || member->shard->catalog().node(member->identity.self) == nullptr) continue;
    if (member->identity.generation != members_[anchor_]->identity.generation) continue;
    if (best == nullptr || older(*best, *member)) best = member.get();
  }
  if (best == nullptr) return false;
  ++checks_.counts["forced recoveries"];
  sim_.log("{}: forced recovery requested", best->identity.name);
  if (mix_ == Mix::membership) checks_.on_majority_lost(best->shard->catalog());
  feed(*best, shard::ForceRecovery{});
  return true;
}

const Member* World::leader() const {
  const Member* best = nullptr;
  for (const auto& member : members_)
    if (member->leads() && (best == nullptr || member->controller()->status().term > best->controller()->status().term))
      best = member.get();
  return best;
}

bool World::is_in_catalog(const Member& member) const {
  const broker::NodeDefinition* node = leader()->shard->catalog().node(member.identity.self);
  return node != nullptr && is_node(member, *node);
}

// Whether every node of the catalog runs, has the leader's generation and catalog, has a vote and serves clients.
bool World::has_converged(std::string* why) const {
  const Member* first = leader();
  if (first == nullptr) return *why = "no leader", false;
  const broker::Catalog& catalog = first->shard->catalog();
  const std::string bytes = broker::catalog_snapshot(catalog);
  bool well = true;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    const auto found = std::ranges::find_if(members_, [&](const auto& member) { return is_node(*member, node); });
    // The reply to AddNode was lost, so this node was never started.
    if (found == members_.end()) return;
    const Member& member = **found;
    if (!member.up() || member.leaving || member.frozen(sim_.now)) {
      *why = fmt::format("{} is not back yet", member.identity.name);
      well = false;
      return;
    }
    const raft::Member* voter = first->controller()->status().configuration.find(node.id);
    const auto missing = [&](std::string_view what) {
      well = false;
      *why = fmt::format("{} {} for {}", member.identity.name, what, first->identity.name);
    };
    if (member.controller()->generation().id != first->controller()->generation().id)
      return missing("has another generation");
    if (voter == nullptr || !voter->voter) return missing("has no vote");
    if (!node.running || node.incarnation != member.identity.incarnation) return missing("does not count as running");
    for (const ShardThread& thread : member.threads) {
      if (broker::catalog_snapshot(thread.shard->catalog()) != bytes) return missing("has another catalog");
      // A full queue needs consumers, which a swarm adds only later. One whose node is gone needs an operator.
      const bool awaits_consumers = swarm_ && replay_needs_users(*thread.shard);
      if (thread.shard->is_replaying() && !awaits_consumers) return missing("has divergent messages to replay");
    }
    if (!member.shard->serving() && !node.decommissioning) return missing("does not serve");
    if (member.controller()->rejection_reason()) return missing("rejects definitions");
  });
  return well;
}

void World::log_state() {
  for (const auto& member : members_) {
    if (!member->up()) continue;
    const raft::Status& status = member->controller()->status();
    sim_.log("{} (node {}@{}): role {} in term {} of generation {:x}, commit {}, last index {}, members{}",
             member->identity.name, member->identity.self.value, status.member_id, static_cast<int>(status.role),
             status.term, member->controller()->generation().id, status.commit, status.last.index,
             describe_group(status.configuration));
  }
}

// Whether a disc node of this cluster has its definitions, even if it does not run. One that has just joined has none.
bool World::has_disc_member(std::uint64_t generation) const {
  return std::ranges::any_of(members_, [&](const auto& member) {
    const bool has_definitions = !member->up() || member->shard->catalog().node(member->identity.self) != nullptr;
    return member->disc() && member->identity.generation == generation && has_definitions &&
           !processes_of_[member->index].was_removed;
  });
}

// Whether no node of this cluster can lead and commit entries, because too many voters lost their state.
bool World::has_lost_majority(std::uint64_t generation) const {
  return std::ranges::none_of(members_, [&](const auto& member) {
    return member->up() && member->identity.generation == generation &&
           (member->leads() || can_win_election(*member)) && can_commit(*member);
  });
}

// Whether both are members of the same cluster and connected. If one has removed the other from its catalog and added a
// new node of that name, the new one has the connections (Membership::peers), but the removed one may still be a voter.
bool World::are_connected(const Member& one, const Member& other) {
  const auto has_replaced = [](const Member& by, const Member& member) {
    const broker::Catalog& catalog = by.shard->catalog();
    return catalog.node(member.identity.self) == nullptr && catalog.find_node(member.identity.name) != nullptr;
  };
  if (&one == &other) return true;
  return one.identity.generation == other.identity.generation && !has_replaced(one, other) && !has_replaced(other, one);
}

// Until a change of the voters is committed, it needs a majority of the former ones, too.
bool World::can_commit(const Member& leader) const {
  const raft::Configuration& applied = leader.controller()->applied_configuration();
  const auto runs = [&](const raft::Member& voter) {
    return voter.voter && std::ranges::any_of(members_, [&](const auto& member) {
             return member->up() && member->identity.self == voter.id && are_connected(leader, *member);
           });
  };
  return static_cast<std::size_t>(std::ranges::count_if(applied.members(), runs)) >= applied.majority();
}

bool World::can_win_election(const Member& candidate) const {
  const raft::Status& status = candidate.controller()->status();
  const auto required_log = [](const Member& member) {
    const raft::LogId last = member.controller()->status().last;
    return member.disc() ? last : std::max(member.last_acked, last);
  };
  if (!status.configuration.is_voter(candidate.identity.self, status.member_id)) return false;
  if (status.last < required_log(candidate)) return false;
  std::size_t votes = 0;
  for (const raft::Member& voter : status.configuration.members()) {
    const auto found = std::ranges::find_if(members_, [&](const auto& member) {
      return member->up() && member->identity.self == voter.id && are_connected(candidate, *member);
    });
    if (!voter.voter || found == members_.end()) continue;
    const raft::Status& other = (*found)->controller()->status();
    votes += other.member_id == voter.member_id && required_log(**found) <= status.last ? 1 : 0;
  }
  return votes >= status.configuration.majority();
}

// Every running node must commit a definition.
void World::check_new_definitions() {
  for (const auto& member : members_) {
    if (!member->up() || !is_in_catalog(*member)) continue;
    Entity entity;
    entity.name = fmt::format("t{}", ++names_);
    entity.created = RequestState::sent;
    checks_.entities().push_back(entity);
    ++trials_open_;
    propose(*member, broker::AddVhost{entity.name}, {.entity = checks_.entities().size() - 1, .trial = true});
  }
  const Micros until = sim_.now + kGrantMax;
  while (trials_open_ != 0 && sim_.now < until && !sim_.failed()) run_until(sim_.now + kCheckEach);
  if (sim_.failed()) return;
  if (trials_open_ + trials_refused_ != 0)
    sim_.fail("without faults definitions are committed", "{} without a reply, {} rejected", trials_open_,
              trials_refused_);
  run_until(sim_.now + kCheckEach);
}

void World::check_exclusive_queues() {
  for (const auto& client : clients_)
    if (const auto queue = client->exclusive_queue(); queue && !sim_.failed())
      checks_.check_exclusive_queue(*leader(), checks_.entities()[*queue]);
}

void World::drain_queues() {
  std::vector<std::size_t> queues;
  for (std::size_t number = 0; number < checks_.entities().size(); ++number) {
    const Entity& entity = checks_.entities()[number];
    const broker::Catalog& catalog = leader()->shard->catalog();
    if (!entity.of_client || !ClusterChecks::exists_in(catalog, entity)) continue;
    // An operator has let the owner join again without its data. Such a queue can only be deleted (decision 36).
    if (catalog.node(catalog.find_queue(catalog.find_vhost("/")->id, entity.name)->owner) != nullptr)
      queues.push_back(number);
  }
  // Disconnect all clients, so that their unacked messages are requeued.
  for (const auto& client : clients_)
    if (client->connected()) disconnect(*client);
  for (const auto& client : clients_) client->drain({});
  wait_for_dead_letters();
  clients_.front()->drain(queues);
  run_until(sim_.now + kCheckEach);
  const Micros until = sim_.now + kDrainMax;
  while (!clients_.front()->drained() && sim_.now < until && !sim_.failed()) run_until(sim_.now + kCheckEach);
  if (!clients_.front()->drained()) sim_.fail("queues can be drained", "{}", clients_.front()->describe_state());
}

}  // namespace warren::sim::multi_node
