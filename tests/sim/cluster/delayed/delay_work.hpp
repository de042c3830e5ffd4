// The delayed exchange of the mix `quorum`: no message is early, and every confirmed one reaches both queues.
#pragma once

#include <deque>
#include <map>

#include "tests/sim/cluster/delayed/delay_client.hpp"

namespace warren::sim::multi_node {

class World;

class DelayWork {
 public:
  // Requires: the world outlives it.
  DelayWork(World& world, std::uint64_t seed);

  // In every second run, declares the exchange and adds its clients to the world. Requires: no fault has happened.
  void start();
  // Call after every step. Notes steps of the node's wall clock, and its restarts.
  void observe(const Member& member);
  // The node may lose the readings by which it knows of the steps of its wall clock.
  void on_damage(const Member& member);
  // Requires: the cluster has converged.
  void check_end();

 private:
  struct WallClock {
    Micros offset = 0;
    Micros gain = 0;       // the sum of its forward steps in this process
    Micros all_gains = 0;  // of all processes
    std::uint64_t process = 0;
  };

  void propose(broker::Command command);
  void declare_target(VhostId vhost, std::string_view name, amqp::Table arguments);
  // Returns what has not come to rest; empty: all has.
  std::string unsettled() const;

  World& world_;
  Rng rng_;
  DelayChecks checks_;
  std::deque<DelayClient> clients_;
  std::map<MemberIndex, WallClock> clocks_;
};

}  // namespace warren::sim::multi_node
