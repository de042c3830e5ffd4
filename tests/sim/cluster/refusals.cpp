// Connections that are reset and refused while both processes run.
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kBriefRefusalMax = 500 * kMilli;
constexpr Micros kLongRefusalMax = 4 * kSecond;

}  // namespace

void World::reset_and_refuse_connections(Member& member) {
  if (!member.up()) return;
  const Micros duration = 1 + random(timeouts_.stretch(rng_.one_in(3) ? kLongRefusalMax : kBriefRefusalMax));
  const Member* only_peer = rng_.one_in(3) ? &any() : nullptr;
  // A side sees no refusal if its attempts time out, or if a proxy accepts them and then closes the connection.
  const bool is_refused = !rng_.one_in(3);
  const bool refuses = !rng_.one_in(4);
  ++checks_.counts["connections reset and refused"];
  for (const auto& peer : members_) {
    if (peer.get() == &member || !peer->up() || (only_peer != nullptr && peer.get() != only_peer)) continue;
    if (!are_peers(member, *peer) || !network_.linked(member.index, peer->index)) continue;
    sim_.log("the connections of {} and {} are reset for {} ms; refused: {}, refuses: {}", member.identity.name,
             peer->identity.name, duration / kMilli, is_refused, refuses);
    network_.reject(member.index, peer->index);
    schedule(duration, 0, Deferred{0, [this, a = member.index, b = peer->index] { network_.admit(a, b); }});
    if (refuses) {
      report_refusal(member, *peer);
      note_if_refusal_lasts(member, *peer);
    }
    if (is_refused) {
      report_refusal(*peer, member);
      note_if_refusal_lasts(*peer, member);
    }
  }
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

// Nothing distinguishes a process that refuses connections and stays silent from one that has ended.
void World::note_if_refusal_lasts(const Member& refusing, Member& observer) {
  const auto note = [this, &observer, node = refusing.identity.self, since = sim_.now + kMilli] {
    if (observer.heard_at[node] <= since) checks_.on_given_up(node);
  };
  schedule((group_.detector.give_up_after_ms() - 1) * kMilli, 0, Deferred{0, note});
}

}  // namespace warren::sim::multi_node
