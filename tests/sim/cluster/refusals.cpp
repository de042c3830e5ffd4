// Connections that are reset and refused while both processes run.
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kBriefRefusalMax = 500 * kMilli;
constexpr Micros kLongRefusalMax = 4 * kSecond;

}  // namespace

void World::reset_and_refuse_connections(Member& member) {
  if (!member.up()) return;
  Refusal refusal{1 + random(timeouts_.stretch(rng_.one_in(3) ? kLongRefusalMax : kBriefRefusalMax))};
  const Member* only_peer = rng_.one_in(3) ? &any() : nullptr;
  refusal.is_seen_by_member = !rng_.one_in(3);
  refusal.is_seen_by_peer = !rng_.one_in(4);
  ++checks_.counts["connections reset and refused"];
  for (const auto& peer : members_) {
    if (peer.get() == &member || !peer->up() || (only_peer != nullptr && peer.get() != only_peer)) continue;
    if (are_peers(member, *peer) && network_.linked(member.index, peer->index))
      refuse_connections(member, *peer, refusal);
  }
}

void World::refuse_connections(Member& member, Member& peer, const Refusal& refusal) {
  sim_.log("the connections of {} and {} are reset for {} ms; refused: {}, refuses: {}", member.identity.name,
           peer.identity.name, refusal.duration / kMilli, refusal.is_seen_by_member, refusal.is_seen_by_peer);
  network_.reject(member.index, peer.index);
  schedule(refusal.duration, 0, Deferred{0, [this, a = member.index, b = peer.index] { network_.admit(a, b); }});
  if (refusal.is_seen_by_peer) report_refusal(member, peer);
  if (refusal.is_seen_by_member) report_refusal(peer, member);
}

void World::report_refusal(const Member& refusing, Member& observer) {
  schedule(network_.arrival(refusing.index, observer.index, sim_.now) - sim_.now, observer.index,
           RefusalSeen{refusing.identity.self, refusing.identity.incarnation});
}

void World::report_refusals_at_start(Member& observer) {
  for (const auto& peer : members_) {
    const auto report = [this, &observer, &peer = *peer, process = observer.identity.incarnation] {
      if (!observer.up() || observer.identity.incarnation != process || observer.frozen(sim_.now)) return;
      if (!peer.up() && !peer.lost_power && knows(observer, peer) && network_.linked(peer.index, observer.index))
        feed(observer, shard::PortRefused{peer.identity.self, 0});
    };
    schedule(50 * kMilli, 0, Timer{report});
  }
}

}  // namespace warren::sim::multi_node
