// Faults that are triggered by votes, elections and commits.
#include <variant>

#include "cluster/controller/control_messages.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// A write is on its way to the disk for about this time.
constexpr Micros kWriting = 30 * kMilli;
constexpr Micros kQuickReturn = 40 * kMilli;
// Long enough for the other nodes to continue without it.
constexpr Micros kLongAway = 3 * kSecond;
// A follower learns within this time that an entry is committed.
constexpr Micros kCommitKnown = 250 * kMilli;

// Whether the catalog of a disc node lists its present process, and the configuration makes it a voter.
bool is_registered_voter(const Member& member, const raft::Configuration& configuration) {
  const cluster::Controller* controller = member.controller();
  return member.disc() && controller != nullptr && controller->view().has_registered() &&
         configuration.is_voter(member.identity.self, controller->status().member_id);
}

// Whether the node forces a recovery if it is cut off from the other one of two voters.
bool may_recover_alone(const Member& member) {
  const cluster::Controller* controller = member.controller();
  return controller != nullptr && is_registered_voter(member, controller->status().configuration) &&
         controller->status().configuration == controller->applied_configuration();
}

}  // namespace

// Draws from a random generator of its own, so that the other mixes keep their sequences.
void World::plan_triggered_faults() {
  if (mix_ != Mix::definitions && mix_ != Mix::registry) return;
  if (!trigger_rng_.one_in(4)) trigger_each_ = 2 + trigger_rng_.below(20);
  if (trigger_rng_.one_in(4)) {
    group_.raft.election_ms = 100 + static_cast<Instant>(trigger_rng_.below(400));
    group_.raft.heartbeat_ms = group_.raft.election_ms / 3;
    group_.ram_delay_ms = static_cast<Instant>(trigger_rng_.below(200));
  }
  if (trigger_rng_.one_in(5)) storage_plan_.disk.latency_max = 1 + trigger_random(400 * kMilli);
  if (trigger_each_ == 0 || !trigger_rng_.one_in(8)) return;
  // After a split one node joins again, and is promoted while the catalog already lists its process.
  scenario_ = Scenario::split;
}

bool World::triggers_fault(std::uint64_t rarer) {
  return !faults_off_ && !is_healing_ && sim_.now >= quiet_until_ && trigger_each_ != 0 &&
         trigger_rng_.one_in(trigger_each_ * rarer);
}

void World::crash_process(Member& member, CrashKind kind, Micros within, Micros down_for) {
  schedule(trigger_random(within), member.index, ProcessCrash{member.identity.incarnation, kind, down_for});
}

void World::on_event(Member& member, ProcessCrash& event) {
  if (faults_off_ || !member.up() || member.identity.incarnation != event.process) return;
  ++checks_.counts["triggered faults"];
  crash(member, event.kind, event.down_for);
}

void World::on_event(Member&, HealNetwork&) {
  if (!faults_off_ && sim_.now >= quiet_until_) network_.heal();
}

// No node receives its messages any more. It may still receive theirs.
void World::isolate(Member& member) {
  ++checks_.counts["triggered faults"];
  const bool both_ways = trigger_rng_.one_in(2);
  sim_.log("{} is isolated: no node receives its messages{}", member.identity.name,
           both_ways ? ", and it receives none" : "");
  for (const auto& other : members_) {
    if (other->index == member.index) continue;
    network_.cut(member.index, other->index);
    if (both_ways) network_.cut(other->index, member.index);
  }
  schedule(300 * kMilli + trigger_random(kLongAway), 0, HealNetwork{});
}

// The candidate gets the vote, but no other node receives its messages. The voter restarts before another candidate
// asks it in the same term: it must remember its vote.
void World::split_vote(Member& voter, const Member& candidate) {
  sim_.log("{} has a vote, and is isolated", candidate.identity.name);
  for (const auto& other : members_) {
    if (other->index == candidate.index) continue;
    network_.cut(candidate.index, other->index);
    if (other->index != voter.index) network_.cut(other->index, candidate.index);
  }
  crash_process(voter, random_kind_of_crash(), kMilli, 1 + trigger_random(kQuickReturn));
  schedule(kSecond + trigger_random(kLongAway), 0, HealNetwork{});
}

// The leader of two voters promotes a learner as soon as it has caught up, mostly before the other voter has applied
// the entry that added it. That voter would not recover alone, so the learner is delayed.
void World::delay_third_voter(Member& leader) {
  const raft::Configuration& configuration = leader.controller()->status().configuration;
  if (faults_off_ || configuration.voter_count() != 2 || !trigger_rng_.one_in(2)) return;
  for (const raft::Member& one : configuration.members()) {
    const Member* learner = one.voter ? nullptr : running(one.id);
    if (learner == nullptr) continue;
    network_.slow_down_one_way(learner->index, leader.index, kCommitKnown);
    defer(leader, kSecond,
          [this, from = learner->index, to = leader.index] { network_.slow_down_one_way(from, to, 0); });
  }
}

// Two disc nodes may each force a recovery, so a change from or to two voters is the moment at which two logs could
// continue. One node is cut off until it has had time to recover, while operators use all nodes.
bool World::split_during_change(Member& member) {
  const raft::Status& status = member.controller()->status();
  const std::size_t before = member.seen_configuration.voter_count();
  const std::size_t after = status.configuration.voter_count();
  const bool leads = status.role == raft::Role::leader;
  const bool is_critical = leads ? (after == 2 || (before == 2 && after > 2)) && before != after
                                 : before == 1 && after == 2 && is_registered_voter(member, status.configuration);
  if (!is_critical || faults_off_ || is_healing_ || sim_.now < quiet_until_) return false;
  const bool adds_third = after > 2;
  Member* partner = nullptr;  // the other one of two voters
  for (const raft::Member& voter : (adds_third ? member.seen_configuration : status.configuration).members())
    if (voter.voter && voter.id != member.identity.self) partner = running(voter.id);
  if (leads && before == 1 && partner != nullptr && is_registered_voter(*partner, status.configuration) &&
      trigger_rng_.one_in(2)) {
    // The leader sends the entry, and loses power before it has stored it. The partner is cut off when it has the
    // entry.
    member.storage->disk().crash_after_operations(0);
    crash_process(member, CrashKind::power, 0, trigger_random(kQuickReturn));
    return true;
  }
  if (leads && before < 2) return false;
  if (adds_third && (partner == nullptr || !may_recover_alone(*partner))) return false;
  if (leads && !trigger_rng_.one_in(adds_third ? 3 : 8)) return false;
  Member* alone = adds_third ? partner : &member;
  ++checks_.counts[fmt::format("splits during a change to {} voters", after)];
  sim_.log("{} is isolated during a change from {} to {} voters", alone->identity.name, before, after);
  const Micros away = kLongAway + timeouts_.detection_delay();
  quiet_until_ = sim_.now + away;
  for (const auto& other : members_) {
    if (other.get() != alone) network_.cut_both(alone->index, other->index);
    defer(*other, away - kSecond, [this, &at = *other] {
      if (at.up() && !faults_off_) define(at);
    });
  }
  schedule(away, 0, HealNetwork{});
  return true;
}

// Called for every control message between two nodes.
void World::on_message_sent(Member& from, Member& to, std::string_view bytes) {
  if (bytes.starts_with(static_cast<char>(ControlTag::registry_beats))) return;
  cluster::ControlMessage message;
  if (!cluster::decode(bytes, message))
    return sim_.fail("messages between nodes can be decoded", "cannot decode a control message");
  if (std::holds_alternative<cluster::GenerationNotice>(message) && triggers_fault(1))
    return crash_process(from, CrashKind::power, kWriting, trigger_random(kQuickReturn));
  const auto* encoded = std::get_if<cluster::EncodedRaftMessage>(&message);
  raft::RaftMessage raft_message;
  if (encoded == nullptr || !raft::decode(encoded->message, raft_message)) return;
  const auto* vote = std::get_if<raft::VoteResponse>(&raft_message.body);
  if (vote != nullptr && vote->granted && !vote->pre_vote) {
    checks_.on_vote(raft_message.header, to.identity.self);
    if (triggers_fault(1)) {
      if (trigger_rng_.one_in(2)) return split_vote(from, to);
      crash_process(from, random_kind_of_crash(), kMilli, trigger_random(kQuickReturn));
    }
  }
  // The receiver writes its vote to disk.
  const auto* vote_request = std::get_if<raft::VoteRequest>(&raft_message.body);
  if (vote_request != nullptr && !vote_request->pre_vote && triggers_fault(2))
    crash_process(to, random_kind_of_crash(), kWriting + network_.random_delay(), trigger_random(kQuickReturn));
}

// Called after a step that may have changed the state of the member, before another node knows of it.
void World::on_member_changed(Member& member) {
  const cluster::Controller* controller = member.controller();
  if (controller == nullptr) return;
  const raft::Status& status = controller->status();
  const Member::Watched before =
      std::exchange(member.watched, {controller->generation().id, status.role, status.commit});
  const bool leads = status.role == raft::Role::leader;
  if (before.generation != 0 && before.generation != controller->generation().id) {
    // A node that has just forced a recovery meets its peers before the new generation is on its disk.
    if (controller->is_only_member() && triggers_fault(1)) {
      network_.heal();
      crash_process(member, CrashKind::power, kWriting, trigger_random(kQuickReturn));
    }
    return;
  }
  if (split_during_change(member)) return;
  if (leads && status.configuration != member.seen_configuration) {
    if (triggers_fault(1)) return isolate(member);
    delay_third_voter(member);
  }
  if (leads && status.commit > before.commit && triggers_fault(8)) {
    isolate(member);
    return crash_process(member, random_kind_of_crash(), 400 * kMilli, trigger_random(kLongAway));
  }
  if (status.role != before.role && status.role == raft::Role::pre_candidate && triggers_fault(4)) {
    Member& other = *members_[trigger_rng_.below(members_.size())];
    crash_process(other, random_kind_of_crash(), 2 * kWriting, trigger_random(kQuickReturn));
  }
}

// A node has reported a commit: power fails on all nodes, or on this one.
void World::crash_after_commit(Member& by) {
  if (!triggers_fault(4)) return;
  const bool everywhere = trigger_rng_.one_in(2);
  for (const auto& member : members_)
    if (member->up() && (everywhere || member->index == by.index))
      crash_process(*member, CrashKind::power, kMilli,
                    member->disc() ? trigger_random(kQuickReturn) : trigger_random(kSecond));
}

CrashKind World::random_kind_of_crash() { return trigger_rng_.one_in(2) ? CrashKind::power : CrashKind::process; }

}  // namespace warren::sim::multi_node
