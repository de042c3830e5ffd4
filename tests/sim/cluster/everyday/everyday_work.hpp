// The mix `everyday`: the cluster shapes and events of tests/differential/everyday, with the promises of
// docs/guides/high-availability.md. Every absence is shorter than the wait limit, or leaves a pair's survivor. So
// no client may lose its channel, or get a nack unless its queue was deleted, and every other message must arrive.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/cluster/scripts/script.hpp"

namespace warren::sim::multi_node {

class EverydayWork : private Script {
 public:
  // Chooses the shape: the first node is a disc node, and all others are disc nodes or all are ram nodes. Requires: the
  // world has two or three members, and outlives this.
  EverydayWork(World& world, std::uint64_t seed);

  // The whole run, with its checks.
  void run();

 private:
  enum class Absence : std::uint8_t { stop, kill, power_loss, pause };

  // A replicated queue, and the client that publishes to it throughout an event.
  struct Flow {
    std::string queue;
    ScriptedClient& publisher;
    ScriptedClient* consumer = nullptr;  // null: the messages are consumed after the event
  };

  void run_absent_node();
  void run_absent_sole_member();
  void run_restored_disc_node();
  void run_deletion_during_split_brain();
  void run_deletion_after_forced_boot();
  void run_absent_majority();
  void run_declaration_during_cut();
  void run_redeclaration_during_cut();
  void run_exit_during_cut();

  // Declares a queue on a random node, waits for its replicas, and connects its clients.
  Flow start_flow(std::string queue, broker::QueueType type, MemberIndex client_node, bool consumes,
                  amqp::Table arguments = {});
  ScriptedClient& start_consumer(const std::string& queue, MemberIndex client_node);
  // Runs for this time, while the publishers send a message every 100 ms or so.
  void publish_for(Micros time, const std::vector<Flow>& flows);
  // The node stays away until end_absences(), or for kAbsentFor if it is paused.
  void begin_absence(Member& absent, Absence absence, const std::vector<Flow>& flows);
  void end_absences();
  // The deletion may succeed or be refused.
  void try_deletion_if_empty(const std::string& queue, MemberIndex client_node);
  void expect_refused_declaration(Member& survivor);
  void expect_all_messages(const Flow& flow);
  bool is_pair() const;
};

}  // namespace warren::sim::multi_node
