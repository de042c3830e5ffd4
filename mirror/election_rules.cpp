#include "mirror/election_rules.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <span>
#include <tuple>

#include "base/features.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/members.hpp"
#include "mirror/retained_replicas.hpp"

namespace warren::mirror {

using broker::Trust;

namespace {

// A candidate that could still win with the answer of a running member waits this long before it concedes, which costs
// another entry in the controller's log.
constexpr Instant kAwaitVote_ms = 200;

struct Replica {
  NodeId node;
  VersionResponse state;
};

// Everything that a decision depends on.
struct Tally {
  const Candidacy& candidacy;
  const VersionAnswers& answers;
  Instant began_at = 0;
  Instant now = 0;
  std::vector<Replica> replicas =
      {};  // the candidate's own replica, followed by those of the voters that have answered
  std::vector<NodeId> unresponsive = {};  // the voters that have not answered
};

bool is_damaged(const VersionResponse& state) { return state.replica.trust == Trust::damaged; }

bool is_verified(const VersionResponse& state) { return state.replica.trust == Trust::verified; }

bool is_healthy(const broker::Catalog& catalog, NodeId id) {
  const broker::NodeDefinition* node = catalog.node(id);
  return node != nullptr && node->health == broker::NodeHealth::healthy && !node->draining;
}

bool may_have_replica(const broker::NodeDefinition& node, NodeId self) {
  return node.id != self && node.kind != broker::NodeKind::witness && node.incarnation != 0;
}

// The nodes that may have had a mirror before they went away.
std::vector<NodeId> absent_nodes(const broker::Catalog& catalog, NodeId self) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (may_have_replica(node, self) && !catalog.node_reachable(node.id)) nodes.push_back(node.id);
  });
  return nodes;
}

// The other nodes whose replicas count. With members, these are the members: no confirm has relied on a joining node.
// For a classic queue, any reachable node may have been a mirror.
std::vector<NodeId> voters_of(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  std::vector<NodeId> nodes = queue.mirrors;
  std::erase_if(nodes, [&](NodeId node) { return contains(queue.group->joining, node); });
  if (queue.has_members()) return nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (may_have_replica(node, queue.owner) && catalog.node_reachable(node.id) && !contains(nodes, node.id))
      nodes.push_back(node.id);
  });
  return nodes;
}

// The non-voting nodes that hold a replica of a queue with members. No confirm has relied on them as members, but they
// may have been in sync before a conversion.
std::vector<NodeId> non_members_of(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    const bool is_listed = contains(queue.group->joining, node.id) || contains(queue.retained->former_mirrors, node.id);
    if (is_listed && may_have_replica(node, queue.owner)) nodes.push_back(node.id);
  });
  return nodes;
}

// The unmerged replicas that the winner can merge now. A stream appends their messages later, while it serves.
std::vector<NodeId> mergeable_nodes(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  std::vector<NodeId> nodes;
  if (queue.type == broker::QueueType::stream) return nodes;
  for (const NodeId node : queue.retained->protected_nodes())
    if (node != queue.owner && catalog.node_reachable(node)) nodes.push_back(node);
  return nodes;
}

// Rule 2. An undamaged replica normally beats every damaged one. But if a whole majority is damaged or gone, the intact
// replicas may lack the last messages, and the most recent replica is the best guess.
NodeId node_of_best_replica(const broker::QueueDefinition& queue, const std::vector<Replica>& replicas) {
  const auto damaged = std::ranges::count_if(replicas, [](const Replica& one) { return is_damaged(one.state); });
  const bool is_beyond_repair =
      static_cast<std::size_t>(damaged) + queue.group->vacant_seats >= broker::majority_of(queue);
  const auto rank = [&](const Replica& one) {
    return std::tuple(is_beyond_repair || !is_damaged(one.state), one.state.replica.version, !is_damaged(one.state));
  };
  // The first of equal ones, so that the candidate wins a tie.
  return std::ranges::max_element(replicas, {}, rank)->node;
}

// When the timeouts for all `nodes` have expired; not before now. An unreachable node gets `wait_ms` from the start of
// its absence. A reachable node that is slow to answer always gets the long wait from the start of the election.
Instant end_of_wait(const Tally& tally, const std::vector<NodeId>& nodes, Instant wait_ms) {
  const Candidacy& candidacy = tally.candidacy;
  Instant until = tally.now;
  for (const NodeId node : nodes)
    until = std::max(until, candidacy.catalog.node_reachable(node) ? tally.began_at + kLongElectionWait_ms
                                                                   : candidacy.absences.since(node) + wait_ms);
  return until;
}

// An undamaged replica may have lost its last writes unnoticed, so a damaged one that is ahead is merged and not cut.
void list_replicas_ahead(const std::vector<Replica>& replicas, ElectionWin& win) {
  const VersionResponse& own = replicas.front().state;
  for (const Replica& replica : replicas)
    if (!is_damaged(own) && replica.state.replica.version > own.replica.version) win.unmerged.push_back(replica.node);
}

// Lists the replicas that may have messages which the winner by rule 2 lacks.
void list_unmerged_replicas(const Tally& tally, ElectionWin& win) {
  const Candidacy& candidacy = tally.candidacy;
  // Damage can also take the offsets of a stream's messages. A merge has no place for those, so they are appended
  // later.
  if (candidacy.queue.type == broker::QueueType::stream && is_damaged(candidacy.own))
    win.unmerged = voters_of(candidacy.catalog, candidacy.queue);
  if (!is_verified(candidacy.own))
    std::ranges::copy(non_members_of(candidacy.catalog, candidacy.queue), std::back_inserter(win.unmerged));
  list_replicas_ahead(tally.replicas, win);
}

ElectionDecision decide_among_members(const Tally& tally) {
  const Candidacy& candidacy = tally.candidacy;
  const broker::Catalog& catalog = candidacy.catalog;
  const std::vector<Replica>& replicas = tally.replicas;
  const std::vector<NodeId>& unresponsive = tally.unresponsive;
  const auto is_majority = [&](const auto& wanted) {
    return static_cast<std::size_t>(std::ranges::count_if(replicas, wanted)) >= broker::majority_of(candidacy.queue);
  };
  // Rule 1. The majority that has confirmed a batch shares a member with this majority. That member is verified, so its
  // version covers the batch, and the version of `replica` is at least as high.
  const auto has_everything = [&](const Replica& replica) {
    return !is_damaged(replica.state) && is_majority([&](const Replica& other) {
      return is_verified(other.state) && other.state.replica.version <= replica.state.replica.version;
    });
  };
  if (has_everything(replicas.front())) return ElectionWin{};

  // Rule 1, for another member. A healthy one is preferred: an unhealthy one often has the highest version, because it
  // was the last owner, and would have to give the queue away again.
  const Replica* proven = nullptr;
  for (const Replica& replica : replicas)
    if (has_everything(replica) && (proven == nullptr || !is_healthy(catalog, proven->node))) proven = &replica;
  // With one more answer the candidate may still win itself. At 1.10, it is behind a member at 1.12, but a third member
  // at 1.10 or lower proves that batches 11 and 12 were never confirmed.
  const bool may_get_vote =
      std::ranges::any_of(unresponsive, [&](NodeId node) { return catalog.node_reachable(node); });
  if (proven != nullptr) {
    const Instant concedes_at = tally.began_at + kAwaitVote_ms;
    if (may_get_vote && tally.now < concedes_at) return ElectionWait{concedes_at, unresponsive};
    return Concession{proven->node};
  }

  ElectionWin win;
  // Rule 1 does not apply, and rule 2 needs all answers. The candidate waits for the missing ones, and then lets a
  // majority of undamaged replicas decide. The wait is short if none of that majority can have lost its last writes in
  // a crash.
  if (!unresponsive.empty()) {
    const auto has_last_writes = [](const Replica& one) {
      return is_verified(one.state) || (!is_damaged(one.state) && one.state.has_stopped_in_order);
    };
    if (!is_majority([](const Replica& one) { return !is_damaged(one.state); })) {
      const bool needs_absent = !may_get_vote && std::ranges::any_of(replicas, is_damaged, &Replica::state);
      return ElectionWait{kNever, unresponsive, needs_absent ? unresponsive : std::vector<NodeId>()};
    }
    const bool is_short = is_majority(has_last_writes);
    const Instant wait_ms =
        is_short ? std::min(kShortElectionWait_ms, candidacy.member_wait_ms) : candidacy.member_wait_ms;
    if (const Instant until = end_of_wait(tally, unresponsive, wait_ms); tally.now < until)
      return ElectionWait{until, unresponsive};
    win.lacks_member = !is_short;
    win.unmerged = unresponsive;
  }
  if (const NodeId best = node_of_best_replica(candidacy.queue, replicas); best != candidacy.queue.owner)
    return Concession{best};
  list_unmerged_replicas(tally, win);
  return win;
}

ElectionDecision decide_among_mirrors(const Tally& tally) {
  const Candidacy& candidacy = tally.candidacy;
  const std::vector<Replica>& replicas = tally.replicas;
  const Replica& own = replicas.front();
  if (is_verified(own.state)) return ElectionWin{};
  const bool has_damage = is_damaged(own.state);
  if (const Instant until = end_of_wait(tally, tally.unresponsive, kLongElectionWait_ms); tally.now < until)
    return ElectionWait{until, tally.unresponsive};

  const broker::PositionSet positions = has_damage ? candidacy.messages.positions() : broker::PositionSet();
  const Position last = positions.empty() ? 0 : positions.ranges().back().last;
  // Damage leaves holes in a replica whose version may still be the highest, so versions cannot identify its
  // replacement. A mirror that has replicated beyond the last local message has received everything that this replica
  // holds. A mirror that has restarted during a catch-up holds later messages than its version covers, but not all the
  // earlier ones.
  const auto has_last_message = [&](const Replica& replica) {
    return last < replica.state.known_end &&
           (is_verified(replica.state) || replica.state.replica.version >= own.state.replica.version);
  };
  // An in-sync mirror lacks only unconfirmed messages. Any other mirror may lack recent confirmed ones that this
  // replica still has, and those must not be sacrificed to recover older ones. In doubt, the candidate wins and merges.
  const StoredInSync* stored = candidacy.last_in_sync;
  const auto was_in_sync = [&](const Replica& replica) {
    return stored != nullptr && contains(stored->nodes, replica.node) &&
           replica.state.replica.version.epoch >= own.state.replica.version.epoch;
  };
  const Replica* best = nullptr;
  for (const Replica& replica : std::span(replicas).subspan(1)) {
    const broker::ReplicaVersion& version = replica.state.replica.version;
    const bool is_better = has_damage ? version.epoch && (has_last_message(replica) || was_in_sync(replica))
                                      : version > own.state.replica.version;
    if (is_better && !is_damaged(replica.state) && (best == nullptr || version > best->state.replica.version))
      best = &replica;
  }
  // A node that is still away may have a more recent replica than all these. A damaged owner waits a long time for it,
  // unless one of these replicas is known to be a full replacement.
  const bool lacks_replacement = has_damage && best == nullptr;
  const std::vector<NodeId> absent = absent_nodes(candidacy.catalog, own.node);
  const std::vector<NodeId> awaited = lacks_replacement ? absent : std::vector<NodeId>();
  const Instant until = end_of_wait(tally, absent, lacks_replacement ? kLongElectionWait_ms : kShortElectionWait_ms);
  if (tally.now < until) return ElectionWait{until, tally.unresponsive, awaited};
  // Damage may have taken messages that only an absent node still has. If the catalog cannot protect that replica yet,
  // the wait ends only with the return or the removal of the node.
  const bool may_need_absent = has_damage && (best == nullptr || !was_in_sync(*best));
  if (may_need_absent && !absent.empty() && candidacy.catalog.feature_level() < kRetainedReplicas.level)
    return ElectionWait{kNever, tally.unresponsive, awaited};

  ElectionWin win;
  candidacy.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id != own.node && candidacy.queue.is_stored_on(node.id) && !tally.answers.contains(node.id))
      win.unmerged.push_back(node.id);
  });
  list_replicas_ahead(replicas, win);
  // A verified successor would hold no election, and so would not list the absent replicas.
  if (best == nullptr || (may_need_absent && !win.unmerged.empty())) return win;
  return Concession{best->node};
}

// The replicas of the other voters that have answered and may contain messages.
std::vector<Replica> other_replicas(const Tally& tally) {
  std::vector<Replica> replicas(tally.replicas.begin() + 1, tally.replicas.end());
  std::erase_if(replicas, [&](const Replica& replica) {
    // A replica keeps its messages if damage has taken its version, or if the version is from a discarded generation. A
    // node without a replica reports no end.
    return replica.state.replica == broker::kDroppedReplica && replica.state.known_end == 0;
  });
  return replicas;
}

// Returns the undamaged replica with the highest version, or null. Below its known_end, that replica lacks only
// messages that were removed.
const Replica* find_best_intact(const std::vector<Replica>& replicas) {
  const Replica* best = nullptr;
  for (const Replica& replica : replicas)
    if (!is_damaged(replica.state) && (best == nullptr || replica.state.replica.version > best->state.replica.version))
      best = &replica;
  return best;
}

// Completes a win with the replicas to merge: those that an earlier election left unmerged, and for a damaged winner,
// all that have answered.
ElectionDecision plan_merge(const Tally& tally, ElectionWin win) {
  const broker::QueueDefinition& queue = tally.candidacy.queue;
  std::vector<NodeId> unresponsive;
  for (const NodeId node : mergeable_nodes(tally.candidacy.catalog, queue)) {
    const auto answer = tally.answers.find(node);
    const broker::UnmergedReplica* replica = queue.retained->find_unmerged(node);
    if (answer == tally.answers.end())
      unresponsive.push_back(node);
    else if (std::optional<MergeSource> source =
                 replica ? merge_source_of(*replica, answer->second.replica) : std::nullopt)
      win.merged.push_back(*std::move(source));
  }
  if (const Instant until = tally.began_at + kShortElectionWait_ms; !unresponsive.empty() && tally.now < until)
    return ElectionWait{until, unresponsive};
  if (!is_damaged(tally.candidacy.own)) return win;

  const std::vector<Replica> replicas = other_replicas(tally);
  const Replica* best = find_best_intact(replicas);
  for (const Replica& replica : replicas) {
    const bool is_covered = best != nullptr && replica.node != best->node;
    win.merged.push_back({replica.node, broker::PositionSet::all_from(is_covered ? best->state.known_end : 1)});
  }
  // The merge cannot place the messages of a stream whose offsets are lost.
  if (best != nullptr && queue.type != broker::QueueType::stream)
    win.complete_below = std::max<Position>(best->state.known_end, 1);
  return win;
}

}  // namespace

bool needs_election(const broker::Catalog& catalog, const broker::QueueDefinition& queue, Trust trust) {
  // The first epoch has no predecessor whose confirms could be missing.
  if (queue.ref.epoch == broker::kFirstEpoch) return false;
  if (!mergeable_nodes(catalog, queue).empty()) return true;
  if (queue.has_members())
    return broker::seats_of(queue) > 1 || (trust != Trust::verified && !non_members_of(catalog, queue).empty());
  // A verified replica of a classic queue has not restarted since it caught up, and so has lost nothing.
  if (trust == Trust::verified || !queue.survives_restart()) return false;
  return !queue.mirrors.empty() || !queue.retained->empty() ||
         (catalog.node_count() > 1 && catalog.has_mirror_policy(queue.ref.id));
}

ElectionDecision decide_election(const Candidacy& candidacy, const VersionAnswers& answers, Instant began_at,
                                 Instant now) {
  const broker::QueueDefinition& queue = candidacy.queue;
  Tally tally{candidacy, answers, began_at, now, {{queue.owner, candidacy.own}}};
  for (const NodeId node : voters_of(candidacy.catalog, queue)) {
    if (const auto answer = answers.find(node); answer != answers.end())
      tally.replicas.push_back({node, answer->second});
    else
      tally.unresponsive.push_back(node);
  }
  // No owner has served in this epoch or a later one yet. So such a version comes from a discarded generation, and says
  // nothing about the messages of this one.
  for (Replica& one : tally.replicas)
    if (one.state.replica.version.epoch >= queue.ref.epoch) one.state.replica = broker::kDroppedReplica;

  ElectionDecision decision = queue.has_members() ? decide_among_members(tally) : decide_among_mirrors(tally);
  if (auto* win = std::get_if<ElectionWin>(&decision)) return plan_merge(tally, std::move(*win));
  return decision;
}

}  // namespace warren::mirror
