// The mix `shovels`. Messages of a second broker enter the cluster by a shovel, a federated exchange, a federated queue
// and a migration, and two shovels take them back. All must arrive; a link runs once; a deleted shovel does not return.
#pragma once

#include <map>
#include <set>
#include <string>

#include "tests/sim/cluster/links/pipes.hpp"

namespace warren::sim::multi_node {

class World;

class LinkWork {
 public:
  // Requires: the world outlives it.
  LinkWork(World& world, std::uint64_t seed);

  // Requires: no fault has happened.
  void start();
  // Defines or deletes a further shovel, or breaks a connection to the second broker.
  void operate(Member& at);
  // Moves the bytes of all links, and schedules the next turn.
  void turn();
  void on_crash(const Member& member, CrashKind kind);
  // Requires: the cluster has converged.
  void check_end();

 private:
  void propose(Member& at, broker::Command command);
  void set_parameter(Member& at, std::string_view component, std::string name, const JsonMap& value);
  void define_links(Member& at);
  void turn_of(Member& member);
  void publish();
  // The number of nodes on which each link runs.
  std::map<shovel::LinkKey, int> instances() const;
  void check_instances();
  // Whether the voters that the network or their end separates from the node are a majority.
  bool lacks_majority(const Member& member) const;
  void check_successors(const Member& former);
  void check_deletions(const Member& member);

  World& world_;
  Rng rng_;
  Now now_;
  LoneBroker far_;
  std::map<MemberIndex, std::unique_ptr<LinkHost>> hosts_;
  std::vector<PipePtr> local_pipes_;
  std::uint64_t turns_ = 0;
  std::uint64_t last_number_ = 0;
  std::set<std::string> missing_;  // bodies
  std::map<shovel::LinkKey, Micros> doubled_since_;
  Revision seen_revision_;  // the highest; the next two are as of it
  std::set<std::string> shovels_;
  std::set<std::string> deleted_;
  bool is_publishing_ = false;
  bool has_forked_ = false;  // each side of a forced recovery runs all links, and one loses its changes
};

}  // namespace warren::sim::multi_node
