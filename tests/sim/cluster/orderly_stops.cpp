// Nodes stop in order, as orchestrators stop them: one by one or at once, during faults and without any.
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kStopsWithin = 10 * kSecond;
constexpr Micros kServesWithin = 10 * kSecond;

}  // namespace

// Most nodes stop within a short time, so that voters resign during other faults.
void World::stop_several() {
  const Micros within = rng_.one_in(2) ? kMilli : kSecond;
  for (const auto& member : members_) {
    if (rng_.one_in(4)) continue;
    defer(*member, random(within), [this, &one = *member] {
      if (one.up() && !one.leaving && !faults_off_) stop(one);
    });
  }
}

// Stops all nodes and starts them again. A disc node that stops last must work alone, before and after its restart.
// Requires: the cluster has converged. Returns whether it has again.
bool World::restart_in_order() {
  std::vector<Member*> order;
  for (const auto& member : members_)
    if (member->up() && is_in_catalog(*member)) order.push_back(member.get());
  // A node of the catalog that never started counts for pause_minority, and a removed one may still be a voter.
  const raft::Configuration& group = leader()->controller()->status().configuration;
  if (order.size() != leader()->shard->catalog().node_count() || order.size() != group.members().size()) return true;
  for (std::size_t left = order.size(); left > 1; --left) std::swap(order[left - 1], order[rng_.below(left)]);
  const bool at_once = rng_.one_in(3);
  Member& last = *order.back();
  // With pause_if_all_down it pauses unless it is listed.
  // If a write can outlast the election timeout, leaders change too often for the other nodes to resign in time.
  constexpr Micros kOperationsPerWrite = 10;
  const bool keeps_leader = group_.raft.election_ms * kMilli >= kOperationsPerWrite * quick_disk().latency_max;
  bool works_alone = !at_once && keeps_leader && last.disc() && group_.partition.preferred.empty();
  sim_.log("---- all nodes stop {}", at_once ? "at once" : "one by one");
  ++checks_.counts[works_alone ? "last nodes that work alone" : "other stops of all nodes"];
  if (at_once && !stop_and_keep_down(order)) return false;
  for (Member* member : order) {
    // A removal that an operator requested during the faults may be committed only now.
    if (leader() != nullptr && leader()->controller()->view().has_definitions() && !is_in_catalog(last))
      works_alone = false;
    if (works_alone && member == &last && !check_works_alone(last, "before")) return false;
    if (member->up() && !stop_and_keep_down({member})) return false;
  }
  if (rng_.one_in(2))
    for (Member* member : order) ++member->identity.boot_id;
  if (works_alone) start(last);
  if (works_alone && !check_works_alone(last, "after")) return false;
  for (Member* member : order) {
    member->retiring = false;
    start(*member);
    run_until(sim_.now + random(kSecond));
  }
  return converge_or_recover();
}

bool World::stop_and_keep_down(const std::vector<Member*>& members) {
  for (Member* member : members) {
    member->retiring = true;
    stop(*member);
  }
  const auto have_ended = [&] { return std::ranges::none_of(members, &Member::up); };
  if (!wait_for(kStopsWithin + timeouts_.detection_delay(), have_ended) && !sim_.failed())
    sim_.fail("a node stops in time", "{} or another node still runs", members.front()->identity.name);
  run_until(sim_.now + random(kSecond));
  return !sim_.failed();
}

bool World::check_works_alone(Member& last, std::string_view when) {
  const std::uint64_t generation = last.controller()->generation().id;
  // A drain that an operator has asked for during the faults may have been applied after the cluster had converged.
  const broker::NodeDefinition* self = last.shard->catalog().node(last.identity.self);
  if (mix_ == Mix::mirrors && self != nullptr && self->draining) set_draining(last, false);
  const auto serves = [&] {
    return last.up() && last.leads() && last.serving && !last.controller()->rejection_reason();
  };
  const bool does =
      wait_for(kServesWithin + timeouts_.detection_delay(), serves) && last.controller()->generation().id == generation;
  if (!does && !sim_.failed())
    sim_.fail("the last node to stop works alone", "{} does not {} its restart", last.identity.name, when);
  return !sim_.failed();
}

}  // namespace warren::sim::multi_node
