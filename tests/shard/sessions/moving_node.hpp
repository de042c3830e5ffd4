// A node whose sessions move between shards, for tests.
#pragma once

#include "tests/shard/shard_group.hpp"

namespace warren::shard::testing {

inline constexpr ShardIndex kQueueShard = 1;
inline constexpr ShardIndex kClientShard = 2;

// Three shards with the queue "q", and a client on another shard.
struct MovingNode : ShardGroup {
  MovingNode() : ShardGroup(3, 1 << 30, true) { send(declarer, "queue.declare queue='q'"); }

  // Runs `meanwhile` between the client's departure and its arrival.
  template <class Action>
  void consume_during(const Action& meanwhile) {
    holds_moves = true;
    send(client, "basic.consume queue='q'");
    meanwhile();
    holds_moves = false;
    advance(0);
  }
  broker::session::ConnectionCounts::Total counted(ShardIndex index) {
    return shard(index).sessions().connections().local_user("guest");
  }

  const SessionId declarer = connect(kQueueShard);
  const SessionId client = connect(kClientShard);
};

}  // namespace warren::shard::testing
