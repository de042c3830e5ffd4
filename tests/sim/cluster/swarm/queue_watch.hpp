// Follows the queues of a swarm through the committed catalogs, and checks that each deletion has a true cause.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "tests/sim/cluster/member.hpp"
#include "tests/sim/cluster/swarm/history.hpp"

namespace warren::sim::multi_node::swarm {

// Returns the queue of the default vhost with this name, or null.
const broker::QueueDefinition* find_queue(const broker::Catalog& catalog, std::string_view name);
// Zero: the generation that the cluster began with.
std::uint64_t generation_of(const broker::Catalog& catalog);
// Whether a shard of the node answers publishes without waiting for their final route.
bool answers_early(const Member& server);
// Returns the queues to which the message's exchange routes every message at once, on all shards of the node.
std::set<BoundQueue> bound_queues(const History& history, const MessageHistory& message, const Member& server);

class QueueWatch {
 public:
  // Whether this session of this node still belongs to a connection that its client has not lost or closed.
  using IsOpen = std::function<bool(const SessionRef&)>;

  QueueWatch(SimContext& sim, History& history, IsOpen is_open)
      : sim_(sim), history_(history), is_open_(std::move(is_open)) {}

  // Call after each step of a shard, before clients get its output.
  void observe(const Member& member, ShardIndex index);
  // Call before the process of the node ends.
  void on_process_end(const Member& member);

 private:
  // A queue as the newest catalog has it.
  struct Present {
    broker::QueueDefinition definition;
    std::vector<NodeId> owners = {};                   // of all partitions
    std::vector<broker::NodeDefinition> holders = {};  // the owner and the in-sync mirrors
    // The owner or in-sync mirrors whose processes have ended. The catalog may delete a transient queue before it
    // shows that, or in the same step in which such a mirror takes over.
    std::vector<NodeId> ended = {};
    bool is_failing_over = false;  // the owner of this epoch has not begun to serve
    std::uint64_t consumers = 0;   // after the last step of the owner of this epoch
  };

  void forget_consumers(const Member& owner);
  void advance(const broker::Catalog& catalog);
  void update(std::size_t queue, const broker::QueueDefinition& definition, const broker::Catalog& catalog);
  DeletionCauses causes_of_deletion(QueueHistory& queue, const Present& last, const broker::Catalog& catalog) const;

  SimContext& sim_;
  History& history_;
  IsOpen is_open_;
  Revision newest_;  // the highest revision that any node has applied
  std::size_t nodes_ = 0;
  std::map<std::size_t, Present> present_;  // by index in History::queues
};

}  // namespace warren::sim::multi_node::swarm
