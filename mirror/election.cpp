#include "mirror/election.hpp"

#include <algorithm>
#include <tuple>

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

}  // namespace

bool Election::is_needed(const broker::Catalog& catalog, const broker::QueueDefinition& queue, Trust trust) {
  // The first epoch has no predecessor whose confirms could be missing.
  if (queue.ref.epoch == broker::kFirstEpoch) return false;
  if (queue.has_members()) return broker::seats_of(queue) > 1;
  // A verified copy of a classic queue has not been through a restart since it caught up, and so has lost nothing.
  if (trust == Trust::verified || !queue.survives_restart()) return false;
  return !queue.mirrors.empty() || (catalog.node_count() > 1 && catalog.has_mirror_policy(queue.ref.id));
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
    const NodeId chosen = queue.has_members() ? choose_member(candidacy, copies, others, now)
                                              : choose_mirror(candidacy, copies, others, now);
    if (!chosen) ask(candidacy, others, now, effects);
    if (!chosen) return Outcome::open;
    if (chosen == queue.owner) {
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
    effects.proposals.add(broker::TransferOwner{queue.ref.id, queue.ref.epoch, *winner_, true});
  }
  return outcome;
}

// Below its end, the most recent undamaged copy lacks only removed messages. So other copies count only beyond that.
std::vector<MergeSource> Election::merge_sources(const Candidacy& candidacy) const {
  std::vector<Copy> copies = copies_of(candidacy, voters_of(candidacy.catalog, candidacy.queue));
  std::erase_if(copies, [&](const Copy& copy) {
    return copy.node == candidacy.queue.owner || copy.state.copy == broker::kDroppedCopy;
  });
  const auto best = std::ranges::max_element(
      copies, {}, [](const Copy& copy) { return std::pair(!is_damaged(copy.state), copy.state.copy.stamp); });
  std::vector<MergeSource> sources;
  for (const Copy& copy : copies) {
    const bool is_covered = copy.node != best->node && !is_damaged(best->state);
    sources.push_back({copy.node, is_covered ? best->state.known_end : 0});
  }
  return sources;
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
    if (!is_majority([](const Copy& one) { return !is_damaged(one.state); })) return {};
    const bool is_short = is_majority(has_last_writes);
    const Instant wait_ms = is_short ? std::min(kShortWait_ms, candidacy.member_wait_ms) : candidacy.member_wait_ms;
    if (!has_waited_for(candidacy, silent, wait_ms, now)) return {};
    has_given_up_waiting_ = !is_short;
  }
  // Rule 2. An undamaged copy normally beats every damaged one. But if a whole majority is damaged or gone, no intact
  // copy need have the last messages, and the most recent copy is the best guess.
  const auto damaged = std::ranges::count_if(copies, [](const Copy& one) { return is_damaged(one.state); });
  const bool is_beyond_repair =
      static_cast<std::size_t>(damaged) + candidacy.queue.group->vacant_seats >= broker::majority_of(candidacy.queue);
  const auto rank = [&](const Copy& one) {
    return std::tuple(is_beyond_repair || !is_damaged(one.state), one.state.copy.stamp, !is_damaged(one.state));
  };
  // The first of equal ones, so that the candidate wins a tie.
  return std::ranges::max_element(copies, {}, rank)->node;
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
  if (!has_waited_for(candidacy, absent_nodes(candidacy.catalog, own.node), wait_ms, now)) return {};
  return best == nullptr ? own.node : best->node;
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
