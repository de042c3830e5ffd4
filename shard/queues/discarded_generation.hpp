// Collects the messages that only a discarded generation had accepted, until the new log is complete.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "shard/queues/divergent_replay.hpp"
#include "shard/queues/ownership.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {

class DiscardedGeneration {
 public:
  // A snapshot has replaced the catalog. `former` and `last` describe the catalog before, `present` the new one.
  void on_catalog_replaced(const broker::CatalogCounters& former, Epoch last, const broker::CatalogCounters& present,
                           const QueueHost& host, Instant now);
  // Whether a generation was discarded and the new log is not complete yet.
  bool is_pending() const { return former_.has_value(); }
  // Whether the new log has reached the former epochs, which this node reports to the controller.
  bool has_reached(Epoch epoch) const { return is_pending() && epoch >= last_epoch_; }
  // When the new log counts as complete, even if it has not said that this node is up.
  Instant deadline() const { return deadline_ms_; }
  // The new log is complete, and the queues that it lacks were collected.
  void end() { former_.reset(), queues_ = {}, deadline_ms_ = kNever; }

  // The new log knew this node as the queue's owner, too: the present owner may have its messages.
  void on_still_owner(QueueId queue) {
    if (DivergentQueue* known = queues_.find(queue)) known->was_owner = true;
  }
  // The catalog does not have this queue yet.
  void add_undeclared(QueueOwnership ownership) { undeclared_.push_back(std::move(ownership)); }
  std::vector<QueueOwnership> take_undeclared() { return std::exchange(undeclared_, {}); }

  // Gives the divergent messages of a queue on this shard to replay(), and returns their positions. The queue's owner
  // has all others.
  broker::PositionSet collect(const QueueOwnership& ownership, const QueueHost& host) {
    return collect(ownership, host, false);
  }
  // Does the same for a queue that the catalog does not have any more.
  void collect_deleted(const QueueOwnership& ownership, const QueueHost& host) {
    collect(ownership, host, is_pending() && ownership.queue.id > former_->generations.queues);
  }
  // Whether collected messages can be published now.
  bool is_replay_due(Instant now) const { return !is_pending() && replay_.is_due(now); }
  DivergentReplay& replay() { return replay_; }
  const DivergentReplay& replay() const { return replay_; }

 private:
  // A queue that was on this shard when the generation was discarded.
  struct DivergentQueue {
    Position end = 0;  // lower positions were taken before
    bool was_owner = false;
  };

  broker::PositionSet collect(const QueueOwnership& ownership, const QueueHost& host, bool all);

  std::optional<broker::CatalogCounters> former_;
  Epoch last_epoch_;
  Instant deadline_ms_ = kNever;
  FlatMap<QueueId, DivergentQueue> queues_;
  std::vector<QueueOwnership> undeclared_;
  DivergentReplay replay_;
};

}  // namespace warren::shard
