// Moves queues of this shard to in-sync mirrors on other nodes while the owner is running, for example for a rebalance
// or before a shutdown. docs/internals/failover.md describes the unplanned case.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/proposals.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "mirror/held_commands.hpp"
#include "mirror/replicator.hpp"

namespace warren::mirror {

// Requires: the referenced objects outlive the call.
struct TransferEffects {
  std::vector<broker::AddressedCommand>& queue_commands;
  std::vector<broker::AddressedCommand>& requeued_commands;  // were held back; older than queue_commands
  broker::OwnerProposals proposals;
};

// A plain change of the owner would nack the publishes that wait for mirrors, and repeat the last deliveries. A
// transfer avoids that by bringing the queue to rest first:
//
//   1. It holds all new commands of the queue. Its host also holds the chunks that arrive from the store.
//   2. It waits until no confirm or event is pending, and the mirror has every batch on its disk.
//   3. It proposes TransferOwner.
//   4. When that is committed, the host calls end(), and the held commands go to the new owner.
//
// Every transfer ends. If the queue has not moved after two seconds, it gets the held commands itself, and continues.
class OwnerTransfers {
 public:
  // Requires: the catalog outlives this.
  explicit OwnerTransfers(const broker::Catalog& catalog) : catalog_(catalog) {}

  // Whether the node can become the queue's owner now.
  bool is_possible(const broker::QueueDefinition& definition, NodeId to) const;
  // `begin`: until then the queue works as usual. Requires: the queue is not being transferred.
  void start(QueueId queue, NodeId to, Instant begin, const Now& now);
  // Proposes the transfer as soon as the mirror has everything, and ends it if it takes too long or has become
  // impossible. `replicator`: null if the queue has no mirrors.
  void step(QueueRef queue, const Replicator* replicator, const Now& now, TransferEffects effects);
  // Delivers waiting commands again, here or to the new owner, and before all newer ones.
  void end(QueueId queue, TransferEffects effects);
  // Keeps the commands if the queue is being transferred. Returns whether it is.
  bool hold(QueueId queue, std::span<broker::AddressedCommand> commands);

  bool empty() const { return running_.empty(); }
  bool contains(QueueId queue) const { return running_.contains(queue); }
  // Whether a transfer of the queue has begun, so that its commands wait.
  bool holds_commands(QueueId queue) const {
    const Transfer* transfer = running_.find(queue);
    return transfer != nullptr && transfer->begun;
  }
  // The new owner; none: the queue is not being transferred.
  NodeId target(QueueId queue) const {
    const Transfer* transfer = running_.find(queue);
    return transfer == nullptr ? NodeId() : transfer->to;
  }
  // When step() is due for the queue.
  Instant deadline(QueueId queue) const {
    const Transfer* transfer = running_.find(queue);
    if (transfer == nullptr) return kNever;
    return transfer->begun ? transfer->deadline_ms : transfer->begin_ms;
  }
  std::size_t size() const { return running_.size(); }
  void check_invariants() const;

 private:
  struct Transfer {
    NodeId to;
    Instant begin_ms = 0;
    Instant deadline_ms = kNever;  // after begin_ms, and finite
    bool begun = false;            // only then are commands held and the transfer proposed
    bool proposed = false;
    HeldCommands held_commands = {};
  };

  const broker::Catalog& catalog_;
  FlatMap<QueueId, Transfer> running_;
};

}  // namespace warren::mirror
