// The base of the mixes that follow a script: a scenario causes one fault at a time, and states what must happen.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "base/rng.hpp"
#include "tests/sim/cluster/scripts/scripted_client.hpp"

namespace warren::sim::multi_node {

class World;

class Script {
 protected:
  static constexpr const char* kAnswered = "without faults every request gets a reply";
  static constexpr Micros kSetUpWithin = 30 * kSecond;

  // Gives the nodes the default wait limit, a fast network and fast disks. Requires: the world outlives this.
  Script(World& world, std::uint64_t seed);

  // These functions return false if a check has failed.
  bool form_cluster();
  bool converge();

  void propose(broker::Command command);
  // Declares a durable queue.
  void declare(std::string_view name, MemberIndex owner, amqp::Table arguments = {},
               broker::QueueType type = broker::QueueType::classic);
  void bind(std::string_view exchange, std::string_view destination, std::string_view key,
            broker::DestinationKind kind = broker::DestinationKind::queue);
  // Sets a policy that mirrors the classic queues whose names match the pattern to all nodes.
  void mirror_queues(std::string_view pattern);
  // Returns false if the queue has no in-sync replica on some node in time.
  bool wait_for_replicas(std::string_view queue);
  // Cuts all links of the node.
  void isolate(const Member& member);
  QueueId id_of(std::string_view queue) const;
  ScriptedClient& connect(std::string name, MemberIndex node);
  void send_output(ScriptedClient& client);
  // Runs until the condition holds. If that takes longer than `time`, the check with this name fails.
  bool expect(const char* check, Micros time, const std::function<bool()>& condition, std::string_view otherwise);
  bool expect_confirms(const char* check, Micros time, const ScriptedClient& publisher);
  // Also checks that no message arrives twice without a flag.
  bool expect_messages(const char* check, Micros time, const ScriptedClient& consumer, std::size_t count);

  Member& node(MemberIndex index) const;
  MemberIndex any_node();

  World& world_;
  Rng rng_;

 private:
  std::deque<ScriptedClient> clients_;
};

}  // namespace warren::sim::multi_node
