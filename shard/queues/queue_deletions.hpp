// Deletes queues of this shard: at a client's request, or because they are unused (decision 71).
//
// The owner decides, proposes the deletion in its epoch, and gets the result. A queue is in one of four states:
//
//   serving    it has no entry here
//   draining   the queue passes on its dead letters before it sees a client's request (DeadLetterDrains)
//   deleting   the deletion is proposed. The queue keeps its messages and consumers, but publishes and requests wait
//              at its gate, so that nothing is confirmed that the deletion would take with it. If the controller
//              refuses, they go to the queue, which is serving again
//   deleted    the catalog has dropped the queue. The client's reply waits until the other nodes have done so too
//
// A partition cannot decide alone, so it only *agrees*, and the client's session proposes the deletion. The partition
// keeps serving until a publish or a consumer would break a condition of the client. Then it proposes a *veto*, and
// waits for the result as if it were deleting. The order in the controller's log decides between deletion and veto.
//
// When the controller does not know whether the deletion will be applied, the deletion is *in doubt*, and nothing waits
// for it any more.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/proposals.hpp"
#include "broker/session/session_messages.hpp"
#include "shard/queues/dead_letter_drains.hpp"

namespace warren::shard {

// The outputs of QueueDeletions. Requires: the referenced objects outlive the call.
struct DeletionEffects {
  std::vector<broker::AddressedEvent>& events;
  broker::OwnerProposals proposals;
};

class QueueDeletions {
 public:
  // A drain takes at most half of `wait_limit_ms`, so that the gate refuses nothing because of it. Requires: the
  // catalog outlives this.
  QueueDeletions(const broker::Catalog& catalog, NodeId self, ShardIndex shard,
                 Instant wait_limit_ms = broker::timeouts::kDefaultWaitLimit_ms)
      : catalog_(catalog), self_{{}, self, shard}, drains_(wait_limit_ms / 2) {}

  bool empty() const { return running_.empty() && agreements_.empty(); }
  // Whether the queue's clients must wait: the queue is draining, or this shard has proposed its deletion or, for a
  // partition, a veto that would stop the deletion of the whole partitioned queue.
  bool contains(QueueId queue) const { return running_.contains(queue) || drains_.contains(queue); }
  bool is_in_doubt(QueueId queue) const { return running_.contains(queue) && running_.find(queue)->is_in_doubt; }

  DeadLetterDrains& drains() { return drains_; }
  const DeadLetterDrains& drains() const { return drains_; }
  // Logs that the queue's deletion goes ahead although it loses dead letters.
  void on_drain_abandoned(QueueId queue);

  // Proposes the queue's deletion to the controller, unless one is already in progress. Either way, the reply to the
  // request waits for the result. A partition only agrees to the deletion, and replies immediately. A conditional
  // deletion is refused while another node may have messages or consumers of which the queue does not know.
  void start(broker::DeletionRequest request, DeletionEffects effects);
  // Whether the partition has agreed to a deletion, and one of the commands would violate its if-empty or if-unused
  // condition.
  bool needs_veto(QueueId queue, std::span<const broker::AddressedCommand> commands);
  // Proposes a veto against the deletion to which the partition had agreed. Requires: needs_veto().
  void veto(QueueRef queue, DeletionEffects effects);
  void on_result(const broker::DeletionResult& result, DeletionEffects effects);

  // Call when the catalog has dropped the queue, which contained `messages` messages. Returns the cause of the deletion
  // that this shard proposed, or DeletionCause::request if this shard proposed none.
  broker::DeletionCause on_deleted(QueueId queue, std::uint64_t messages);
  // Call when the queue is missing from a snapshot. The snapshot does not show whether this shard's proposal or an
  // earlier request deleted the queue, so on_deleted() will neither log nor return the proposal's cause.
  void forget_cause(QueueId queue);
  // Call with the queue's current epoch in the catalog. Forgets a deletion from another epoch, which can no longer be
  // applied; sessions repeat their requests.
  void on_epoch(QueueRef queue);
  // Drops the pending replies to the node's sessions, which consider their requests to this queue lost after the reset.
  void on_peer_reset(QueueId queue, NodeId node);

  LogLines take_log() { return std::exchange(log_, {}); }

 private:
  struct Deletion {
    QueueRef queue;
    broker::DeletionCause cause = broker::DeletionCause::request;
    // What to log when the queue is deleted; empty if a client requested the deletion, or the queue is transient.
    std::string log_text = {};
    std::vector<broker::AddressedEvent> replies = {};  // DeleteReply and CancelOk events that await the result
    bool is_in_doubt = false;  // the controller does not know the outcome; `replies` is then empty
  };

  // The promise of a partition to keep the conditions of a deletion true.
  struct Agreement {
    QueueRef queue;
    // How many deletions of the partitioned queue had been vetoed by its partitions when this promise was made. The
    // next veto stops this deletion too, and so ends the promise.
    std::uint64_t vetoes = 0;
    bool if_unused = false;
    bool if_empty = false;
  };

  void agree(broker::DeletionRequest request, const broker::QueueDefinition& first, DeletionEffects effects);
  // Returns partition 0 of the partitioned queue that `queue` belongs to. Null if `queue` is gone or is not a
  // partition.
  const broker::QueueDefinition* first_partition(QueueId queue) const;

  const broker::Catalog& catalog_;
  SessionRef self_;  // this node and shard
  FlatMap<QueueId, Deletion> running_;
  FlatMap<QueueId, Agreement> agreements_;  // each partition's agreement to a deletion; some may have ended
  DeadLetterDrains drains_;
  LogLines log_;
};

}  // namespace warren::shard
