// The mix `remedies`: what the broker does to protect itself, or to mask a fault, must harm no message and no
// bystander. Each scenario provokes one such measure.
#pragma once

#include <cstdint>
#include <string_view>

#include "tests/sim/cluster/scripts/script.hpp"

namespace warren::sim::multi_node {

class RemedyWork : private Script {
 public:
  // Chooses the scenario and the settings of the nodes. Requires: the world has three members, and outlives this.
  RemedyWork(World& world, std::uint64_t seed);

  // The whole run, with its checks.
  void run() {
    if (form_cluster()) (this->*scenario_)();
  }

 private:
  using Scenario = void (RemedyWork::*)();
  static const Scenario kScenarios[];

  static constexpr Micros kPromptly = kSecond;
  static constexpr Micros kRecoversWithin = 70 * kSecond;

  // remedy_work.cpp
  void run_hoarder();
  void run_closed_workers();
  void run_resent_publishes();
  void run_recurring_jobs();
  void run_expired_original();

  // cut_off_node.cpp
  void run_unroutable_publish();
  void run_new_binding();
  void run_deleted_user();
  void run_firewall();
  void run_abandoned_purge();

  // A new consumer must get every message of the publisher that was not nacked.
  void expect_confirmed_messages(const char* check, std::string_view queue, const ScriptedClient& publisher);
  MemberIndex other_than(MemberIndex index) { return (index + 1 + rng_.below(2)) % 3; }

  const Scenario scenario_;
};

}  // namespace warren::sim::multi_node
