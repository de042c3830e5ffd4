#include "mirror/election.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/features.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/members.hpp"

namespace warren::mirror {

using broker::Trust;

namespace {

// A StampRequest is repeated after this time.
constexpr Instant kRepeatAfter_ms = 1000;
// A candidate that could still win with the answer of a running member waits this long before it concedes, which costs
// another entry in the controller's log.
constexpr Instant kAwaitVote_ms = 200;

bool is_damaged(const StampResponse& state) { return state.copy.trust == Trust::damaged; }

bool is_verified(const StampResponse& state) { return state.copy.trust == Trust::verified; }

bool is_healthy(const broker::Catalog& catalog, NodeId id) {
  const broker::NodeDefinition* node = catalog.node(id);
  return node != nullptr && node->health == broker::NodeHealth::healthy && !node->draining;
}

bool may_have_copy(const broker::NodeDefinition& node, NodeId self) {
  return node.id != self && node.kind != broker::NodeKind::witness && node.incarnation != 0;
}

// The nodes that may have had a mirror before they went away.
std::vector<NodeId> absent_nodes(const broker::Catalog& catalog, NodeId self) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (may_have_copy(node, self) && !catalog.node_reachable(node.id)) nodes.push_back(node.id);
  });
  return nodes;
}

// The other nodes whose copies count. With members, these are the members: no confirm has relied on a joining node. For
// a classic queue, any reachable node may have been a mirror.
std::vector<NodeId> voters_of(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  std::vector<NodeId> nodes = queue.mirrors;
  std::erase_if(nodes, [&](NodeId node) { return contains(queue.group->joining, node); });
  if (queue.has_members()) return nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (may_have_copy(node, queue.owner) && catalog.node_reachable(node.id) && !contains(nodes, node.id))
      nodes.push_back(node.id);
  });
  return nodes;
}

// The nodes with a copy of a queue with members that have no vote. No confirm has relied on them as members, but they
// may have been in sync before a conversion.
std::vector<NodeId> non_members_of(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    const bool is_listed = contains(queue.group->joining, node.id) || contains(queue.retained->former_mirrors, node.id);
    if (is_listed && may_have_copy(node, queue.owner)) nodes.push_back(node.id);
  });
  return nodes;
}

// The unmerged copies that the winner can merge now. A stream appends their messages later, while it serves.
std::vector<NodeId> mergeable_nodes(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  std::vector<NodeId> nodes;
  if (queue.type == broker::QueueType::stream) return nodes;
  for (const NodeId node : queue.retained->protected_nodes())
    if (node != queue.owner && catalog.node_reachable(node)) nodes.push_back(node);
  return nodes;
}

// Rule 2. An undamaged copy normally beats every damaged one. But if a whole majority is damaged or gone, no intact
// copy need have the last messages, and the most recent copy is the best guess.
template <class Copy>
NodeId node_of_best_copy(const broker::QueueDefinition& queue, const std::vector<Copy>& copies) {
  const auto damaged = std::ranges::count_if(copies, [](const Copy& one) { return is_damaged(one.state); });
  const bool is_beyond_repair =
      static_cast<std::size_t>(damaged) + queue.group->vacant_seats >= broker::majority_of(queue);
  const auto rank = [&](const Copy& one) {
    return std::tuple(is_beyond_repair || !is_damaged(one.state), one.state.copy.stamp, !is_damaged(one.state));
  };
  // The first of equal ones, so that the candidate wins a tie.
  return std::ranges::max_element(copies, {}, rank)->node;
}

}  // namespace

bool Election::is_needed(const broker::Catalog& catalog, const broker::QueueDefinition& queue, Trust trust) {
  // The first epoch has no predecessor whose confirms could be missing.
  if (queue.ref.epoch == broker::kFirstEpoch) return false;
  if (!mergeable_nodes(catalog, queue).empty()) return true;
  if (queue.has_members())
    return broker::seats_of(queue) > 1 || (trust != Trust::verified && !non_members_of(catalog, queue).empty());
  // A verified copy of a classic queue has not been through a restart since it caught up, and so has lost nothing.
  if (trust == Trust::verified || !queue.survives_restart()) return false;
  return !queue.mirrors.empty() || !queue.retained->empty() ||
         (catalog.node_count() > 1 && catalog.has_mirror_policy(queue.ref.id));
}

void Election::on_peer_changed(NodeId node) {
  answers_.erase(node);
  asked_at_.erase(node);
}

Election::Outcome Election::step(const Candidacy& candidacy, Instant now, ElectionEffects effects) {
  const broker::QueueDefinition& queue = candidacy.queue;
  deadline_ = kNever;
  // After a forced recovery the other members may follow another generation, whose stamps cannot be compared with those
  // of this one.
  if (queue.has_members() && broker::are_members_suspended(candidacy.catalog)) return Outcome::open;

  Outcome outcome = Outcome::open;
  if (!winner_) {
    std::vector<NodeId> others = voters_of(candidacy.catalog, queue);
    const std::vector<Copy> copies = copies_of(candidacy, others);
    std::erase_if(others, [this](NodeId node) { return answers_.contains(node); });
    has_given_up_waiting_ = false;
    unheard_.clear();
    awaited_.clear();
    const NodeId chosen = queue.has_members() ? choose_member(candidacy, copies, others, now)
                                              : choose_mirror(candidacy, copies, others, now);
    if (!chosen) {
      ask(candidacy, others, now, effects);
      (void)retain(queue, with_awaited(candidacy.catalog, queue, awaited_), now, effects);
      return Outcome::open;
    }
    if (chosen == queue.owner) {
      if (awaits_unmerged(candidacy, now, effects)) return Outcome::open;
      if (is_damaged(candidacy.own)) return Outcome::won_with_damage;
      return has_given_up_waiting_ ? Outcome::won_without_all : Outcome::won;
    }
    winner_ = chosen;
    outcome = Outcome::conceded;
  }
  // The candidate never takes a concession back, even if later answers would let it win: the proposal may be committed
  // at any time, and messages that it had confirmed meanwhile would be missing on the winner.
  if (conceded_at_ == kNever || has_come(conceded_at_ + Election::kLongWait_ms, now)) {
    conceded_at_ = now;
    deadline_ = std::min(deadline_, now + Election::kLongWait_ms);
    effects.proposals.add(*winner_ ? broker::TransferOwner::concession(queue.ref, *winner_)
                                   : broker::TransferOwner::new_epoch(queue.ref));
  }
  return outcome;
}

bool Election::awaits_unmerged(const Candidacy& candidacy, Instant now, ElectionEffects& effects) {
  std::vector<NodeId> silent = mergeable_nodes(candidacy.catalog, candidacy.queue);
  std::erase_if(silent, [this](NodeId node) { return answers_.contains(node); });
  if (silent.empty() || has_come(began_at_ + kShortWait_ms, now)) return false;
  ask(candidacy, silent, now, effects);
  return true;
}

std::vector<MergeSource> Election::merge_sources(const Candidacy& candidacy) const {
  const broker::QueueDefinition& queue = candidacy.queue;
  std::vector<MergeSource> sources;
  for (const broker::UnmergedCopy& copy : queue.retained->unmerged) {
    const auto answer = answers_.find(copy.node);
    if (answer == answers_.end() || !contains(mergeable_nodes(candidacy.catalog, queue), copy.node)) continue;
    if (std::optional<MergeSource> source = merge_source_of(copy, answer->second.copy))
      sources.push_back(*std::move(source));
  }
  if (!is_damaged(candidacy.own)) return sources;

  const std::vector<Copy> copies = other_copies(candidacy);
  const Copy* best = find_best_intact(copies);
  for (const Copy& copy : copies) {
    const bool is_covered = best != nullptr && copy.node != best->node;
    sources.push_back({copy.node, broker::PositionSet::all_from(is_covered ? best->state.known_end : 1)});
  }
  return sources;
}

std::vector<Election::Copy> Election::other_copies(const Candidacy& candidacy) const {
  const broker::QueueDefinition& queue = candidacy.queue;
  std::vector<Copy> copies = copies_of(candidacy, voters_of(candidacy.catalog, queue));
  std::erase_if(copies, [&](const Copy& copy) {
    if (copy.node == queue.owner) return true;
    // Damage may have taken the stamp of a copy, and left its messages. A node without a copy reports no end.
    const StampResponse& answer = answers_.at(copy.node);
    const bool has_lost_stamp = answer.copy == broker::kDroppedCopy && answer.known_end != 0;
    return copy.state.copy == broker::kDroppedCopy && !has_lost_stamp;
  });
  return copies;
}

const Election::Copy* Election::find_best_intact(const std::vector<Copy>& copies) {
  const Copy* best = nullptr;
  for (const Copy& copy : copies)
    if (!is_damaged(copy.state) && (best == nullptr || copy.state.copy.stamp > best->state.copy.stamp)) best = &copy;
  return best;
}

bool Election::list_unmerged(const Candidacy& candidacy, Instant now, ElectionEffects effects) {
  const broker::QueueDefinition& queue = candidacy.queue;
  if (unheard_.empty() || candidacy.catalog.feature_level() < kRetainedCopies.level) return true;
  // A damaged winner has merged the intact copy, except for messages of a stream whose offsets it has lost.
  const bool has_merged_all = is_damaged(candidacy.own) && queue.type != broker::QueueType::stream;
  const std::vector<Copy> others = other_copies(candidacy);
  const Copy* intact = has_merged_all ? find_best_intact(others) : nullptr;
  const Position complete_below = intact == nullptr ? 1 : std::max<Position>(intact->state.known_end, 1);
  return retain(queue, with_unmerged(queue, unheard_, candidacy.own.copy, candidacy.messages, complete_below), now,
                effects);
}

bool Election::retain(const broker::QueueDefinition& queue, broker::RetainedCopies copies, Instant now,
                      ElectionEffects& effects) {
  if (copies == *queue.retained) return true;
  if (listing_.is_due(queue, now))
    effects.proposals.add(broker::SetRetained{queue.ref, queue.mirrors_version, std::move(copies)});
  deadline_ = std::min(deadline_, listing_.repeats_at());
  return false;
}

void Election::ask(const Candidacy& candidacy, const std::vector<NodeId>& others, Instant now,
                   ElectionEffects& effects) {
  for (const NodeId node : others) {
    if (!candidacy.catalog.node_reachable(node)) continue;
    const auto [asked, is_first] = asked_at_.try_emplace(node, now);
    if (is_first || now >= asked->second + kRepeatAfter_ms) {
      asked->second = now;
      effects.outbound_replication.push_back({node, {candidacy.queue.ref, StampRequest{}}});
    }
    deadline_ = std::min(deadline_, asked->second + kRepeatAfter_ms);
  }
}

std::vector<Election::Copy> Election::copies_of(const Candidacy& candidacy, const std::vector<NodeId>& others) const {
  std::vector<Copy> copies{{candidacy.queue.owner, candidacy.own}};
  for (const NodeId node : others)
    if (const auto answer = answers_.find(node); answer != answers_.end()) copies.push_back({node, answer->second});
  // No owner has served in this epoch or a later one yet. So such a stamp comes from a discarded generation, and says
  // nothing about the messages of this one.
  for (Copy& one : copies)
    if (one.state.copy.stamp.epoch >= candidacy.queue.ref.epoch) one.state.copy = broker::kDroppedCopy;
  return copies;
}

NodeId Election::choose_member(const Candidacy& candidacy, const std::vector<Copy>& copies,
                               const std::vector<NodeId>& silent, Instant now) {
  const broker::Catalog& catalog = candidacy.catalog;
  const NodeId self = candidacy.queue.owner;
  const auto is_majority = [&](const auto& wanted) {
    return static_cast<std::size_t>(std::ranges::count_if(copies, wanted)) >= broker::majority_of(candidacy.queue);
  };
  // Rule 1. The majority that has confirmed a batch shares a member with this majority. That member is verified, so its
  // stamp covers the batch, and the stamp of `copy` is at least as high.
  const auto has_everything = [&](const Copy& copy) {
    return !is_damaged(copy.state) && is_majority([&](const Copy& other) {
      return is_verified(other.state) && other.state.copy.stamp <= copy.state.copy.stamp;
    });
  };
  if (has_everything(copies.front())) return self;

  // Rule 1, for another member. A healthy one is preferred: a sick one often has the highest stamp, because it was the
  // last owner, and would have to give the queue away again.
  const Copy* proven = nullptr;
  for (const Copy& copy : copies)
    if (has_everything(copy) && (proven == nullptr || !is_healthy(catalog, proven->node))) proven = &copy;
  // With one more answer the candidate may still win itself. At 1.10, it is behind a member at 1.12, but a third member
  // at 1.10 or lower proves that batches 11 and 12 were never confirmed.
  const bool may_get_vote = std::ranges::any_of(silent, [&](NodeId node) { return catalog.node_reachable(node); });
  if (proven != nullptr) return !may_get_vote || has_come(began_at_ + kAwaitVote_ms, now) ? proven->node : NodeId();

  // Rule 1 does not apply, and rule 2 needs all answers. The candidate waits for the missing ones, and then lets a
  // majority of undamaged copies decide. The wait is short if none of that majority can have lost its last writes in a
  // crash.
  if (!silent.empty()) {
    const auto has_last_writes = [](const Copy& one) {
      return is_verified(one.state) || (!is_damaged(one.state) && one.state.has_stopped_in_order);
    };
    if (!is_majority([](const Copy& one) { return !is_damaged(one.state); })) {
      if (!may_get_vote && std::ranges::any_of(copies, is_damaged, &Copy::state)) awaited_ = silent;
      return {};
    }
    const bool is_short = is_majority(has_last_writes);
    const Instant wait_ms = is_short ? std::min(kShortWait_ms, candidacy.member_wait_ms) : candidacy.member_wait_ms;
    if (!has_waited_for(candidacy, silent, wait_ms, now)) return {};
    has_given_up_waiting_ = !is_short;
    unheard_ = silent;
  }
  // Damage can also take the offsets of a stream's messages. A merge has no place for those, so they are appended
  // later.
  if (candidacy.queue.type == broker::QueueType::stream && is_damaged(candidacy.own))
    unheard_ = voters_of(catalog, candidacy.queue);
  if (!is_verified(candidacy.own))
    std::ranges::copy(non_members_of(catalog, candidacy.queue), std::back_inserter(unheard_));
  // An undamaged copy may have lost its last writes unnoticed, so a damaged one that is ahead is merged and not cut.
  for (const Copy& copy : copies)
    if (!is_damaged(candidacy.own) && copy.state.copy.stamp > copies.front().state.copy.stamp)
      unheard_.push_back(copy.node);
  return node_of_best_copy(candidacy.queue, copies);
}

NodeId Election::choose_mirror(const Candidacy& candidacy, const std::vector<Copy>& copies,
                               const std::vector<NodeId>& silent, Instant now) {
  const Copy& own = copies.front();
  if (is_verified(own.state)) return own.node;
  const bool has_damage = is_damaged(own.state);
  if (!has_waited_for(candidacy, silent, kLongWait_ms, now)) return {};
  const broker::PositionSet positions = has_damage ? candidacy.messages.positions() : broker::PositionSet();
  const Position last = positions.empty() ? 0 : positions.ranges().back().last;
  // Damage leaves holes in a copy whose stamp may still be the highest, so stamps cannot choose its replacement. A
  // mirror that has followed beyond the last message here has had all that this copy has.
  // A mirror that has restarted during a catch-up has later messages than its stamp covers, but not all before them.
  const auto has_last_message = [&](const Copy& copy) {
    return last < copy.state.known_end && (is_verified(copy.state) || copy.state.copy.stamp >= own.state.copy.stamp);
  };
  // An in-sync mirror lacks only unconfirmed messages. Any other mirror may lack recent confirmed ones that this copy
  // still has, and those must not be given up to get older ones back. In doubt, the candidate wins and merges.
  const StoredInSync* stored = candidacy.last_in_sync;
  const auto was_in_sync = [&](const Copy& copy) {
    return stored != nullptr && contains(stored->nodes, copy.node) &&
           copy.state.copy.stamp.epoch >= own.state.copy.stamp.epoch;
  };
  const Copy* best = nullptr;
  for (const Copy& copy : std::span(copies).subspan(1)) {
    const broker::Stamp& stamp = copy.state.copy.stamp;
    const bool is_better =
        has_damage ? stamp.epoch && (has_last_message(copy) || was_in_sync(copy)) : stamp > own.state.copy.stamp;
    if (is_better && !is_damaged(copy.state) && (best == nullptr || stamp > best->state.copy.stamp)) best = &copy;
  }
  // A node that is still away may have a later copy than all these. A damaged owner waits long for it, unless a copy
  // here is known to be a full replacement.
  const Instant wait_ms = has_damage && best == nullptr ? kLongWait_ms : kShortWait_ms;
  const std::vector<NodeId> absent = absent_nodes(candidacy.catalog, own.node);
  if (has_damage && best == nullptr) awaited_ = absent;
  if (!has_waited_for(candidacy, absent, wait_ms, now)) return {};
  // Damage may have taken messages that only an absent node still has. If the catalog cannot protect that copy yet, the
  // wait ends only with the return or the removal of the node.
  const bool may_need_absent = has_damage && (best == nullptr || !was_in_sync(*best));
  if (may_need_absent && !absent.empty() && candidacy.catalog.feature_level() < kRetainedCopies.level) return {};
  candidacy.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id != own.node && candidacy.queue.is_stored_on(node.id) && !answers_.contains(node.id))
      unheard_.push_back(node.id);
  });
  for (const Copy& copy : copies)
    if (!has_damage && copy.state.copy.stamp > own.state.copy.stamp) unheard_.push_back(copy.node);
  // A verified successor would hold no election, and so would not list the absent copies.
  if (best == nullptr || (may_need_absent && !unheard_.empty())) return own.node;
  return best->node;
}

bool Election::has_come(Instant time, Instant now) {
  if (time > now) deadline_ = std::min(deadline_, time);
  return time <= now;
}

bool Election::has_waited_for(const Candidacy& candidacy, const std::vector<NodeId>& nodes, Instant wait_ms,
                              Instant now) {
  Instant until = now;
  for (const NodeId node : nodes)
    until = std::max(until, candidacy.catalog.node_reachable(node) ? began_at_ + kLongWait_ms
                                                                   : candidacy.absences.since(node) + wait_ms);
  return has_come(until, now);
}

}  // namespace warren::mirror
