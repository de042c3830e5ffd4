// The mix `pauses`: nodes freeze, links are cut and disks hang for less than the wait limit, while queues move. Clients
// on all nodes must only have to wait (decision 33).
#pragma once

#include <deque>

#include "tests/sim/cluster/pauses/pause_client.hpp"

namespace warren::sim::multi_node {

class World;

class PauseWork {
 public:
  // Chooses the settings of the nodes. Requires: the world has its members, and outlives this.
  PauseWork(World& world, std::uint64_t seed);

  // The whole run, with its checks.
  void run();

 private:
  void propose(broker::Command command);
  void declare_queue(std::size_t number, std::size_t clients);
  void connect_clients(std::size_t count);
  void take_turn(PauseClient& client);
  // Some faults that overlap, and their end.
  void disturb();
  void inject_fault(Micros duration);
  void move_queue();
  // Waits until all nodes agree again. Returns false after a violation.
  bool settle();
  Member& any_serving_node();

  World& world_;
  Rng rng_;
  PauseChecks checks_;
  std::deque<PauseClient> clients_;
  Micros turn_max_ = 0;  // between two actions of a client
};

}  // namespace warren::sim::multi_node
