#include "tests/sim/cluster/network.hpp"

#include <algorithm>

namespace warren::sim::multi_node {

Micros Network::arrival(MemberIndex from, MemberIndex to, Micros now) {
  const auto slow = slow_.find({from, to});
  Micros& last = last_arrival_[{from, to}];
  last = std::max(last, now + random_delay() + (slow == slow_.end() ? 0 : slow->second));
  return last;
}

void Network::end_process(MemberIndex process) {
  for (auto& [direction, stream] : streams_) {
    if (direction.first != process) continue;
    stream.generation = stream.peer_incarnation = 0;
    stream.agreed = {};
    for (auto& [shard, lane] : stream.lanes) lane.frames.clear();
  }
}

std::pair<bool, bool> Network::resume_streams(const Member& a, const Member& b) {
  BatchStream& there = stream(a.index, b.index);
  BatchStream& back = stream(b.index, a.index);
  const bool known_there = there.peer_incarnation == b.identity.incarnation;
  const bool known_back = back.peer_incarnation == a.identity.incarnation;
  if (known_there && known_back && there.generation == back.generation) return {false, false};
  // Batches from before the first handshake wait for it. Batches of an earlier stream are lost.
  const std::pair<bool, bool> lost{there.peer_incarnation != 0, back.peer_incarnation != 0};
  there.generation = back.generation = std::max(there.generation, back.generation) + 1;
  there.peer_incarnation = b.identity.incarnation;
  back.peer_incarnation = a.identity.incarnation;
  return lost;
}

}  // namespace warren::sim::multi_node
