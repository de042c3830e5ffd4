// Checks after each step of a shard that its paused queues have delivered nothing, and that rate limits hold.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

#include "tests/sim/cluster/member.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node::swarm {

class ControlWatch {
 public:
  explicit ControlWatch(SimContext& sim) : sim_(sim) {}

  void observe(const Member& member, ShardIndex index);
  // Call before the process of the node ends.
  void on_process_end(const Member& member);

 private:
  // A queue or partition after a step of its owner.
  struct Sample {
    QueueRef ref;
    Micros at = 0;
    bool is_paused = false;
    std::optional<double> rate;  // for a partition, an equal share
    std::int64_t deliveries = 0;
    std::int64_t deliveries_to_ack = 0;
    std::int64_t acks = 0;
    std::int64_t unacked = 0;
    double allowance = 0;  // the deliveries that the rate allows from now on
  };

  Sample sample_of(const broker::QueueDefinition& queue, const broker::Catalog& catalog,
                   const shard::QueueHost& host) const;
  // Sets the allowance of `next`.
  void compare(const Sample& last, Sample& next, const std::string& name);

  SimContext& sim_;
  std::map<std::tuple<MemberIndex, ShardIndex>, std::map<QueueId, Sample>> samples_;
};

}  // namespace warren::sim::multi_node::swarm
