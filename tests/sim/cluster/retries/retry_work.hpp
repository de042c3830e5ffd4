// The mix `retries`: publishers resend their unconfirmed messages to queues that deduplicate, while nodes crash, links
// are cut and queues move. Deduplication must lose no message, and enqueue each key once as far as the guide promises.
#pragma once

#include <cstdint>
#include <deque>

#include "tests/sim/cluster/retries/retry_client.hpp"
#include "tests/sim/cluster/scripts/script.hpp"

namespace warren::sim::multi_node {

class RetryWork : private Script {
 public:
  // Requires: the world has two or three members, and outlives this.
  RetryWork(World& world, std::uint64_t seed);

  // The whole run, with its checks.
  void run();
  // Call after every step of a node.
  void observe(const Member& member);

 private:
  // A queue and its two clients.
  struct Flow {
    Flow(SimContext& sim, std::string queue, Rng& rng, bool uses_message_id);

    RetryLedger ledger;
    RetryClient publisher;
    RetryClient consumer;
  };

  void add_flow();
  // Adds the deduplication arguments, and returns what they promise without regard to the faults.
  RetryLedger::Promises choose_window(amqp::Table& arguments, bool is_consumed);
  void cause_fault();
  void disturb_queue(Member& at, const broker::QueueDefinition& queue);
  void crash(Member& member);
  void finish(Flow& flow);
  bool is_pair() const;

  std::deque<Flow> flows_;
  bool has_power_losses_;
  bool is_short_of_memory_;  // for keys
};

}  // namespace warren::sim::multi_node
