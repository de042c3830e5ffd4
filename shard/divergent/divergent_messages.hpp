// Keeps the divergent messages of one shard apart from their queues until they are republished
// (docs/internals/two-node-split.md, step 4).
//
// Divergent messages keep their queue id and positions, and thus their WAL records and chunks, so holding them writes
// nothing and cannot fail halfway. However, the queue or its mirror may be on this shard at the same time, under the
// same id. It must not use the *reserved* positions: a WAL record that removes one of them would remove the divergent
// message at the next recovery.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/ids.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/storage/paging_list.hpp"
#include "manage/core/rules.hpp"
#include "mirror/mirror_host.hpp"
#include "shard/divergent/divergent_queue.hpp"

namespace warren::shard {

// The divergent messages of one queue. A Mirror holds them, because it does just what they need: it pages messages out
// and records their removal, but never delivers them or lets them expire.
struct HeldMessages {
  HeldMessages(DivergentQueue from, const broker::QueueSettings& settings)
      : queue(std::move(from)), messages(queue.definition.ref, settings.levels(), settings.durable) {}

  DivergentQueue queue;
  mirror::Mirror messages;
  broker::PagedMessages paged{messages};
  // Positions that the queue and its mirror must not use; covers every position that `messages` ever held.
  broker::PositionSet reserved;
  std::uint64_t count = 0;                                         // the number of messages in `messages`
  manage::ReplayObstacle obstacle = manage::ReplayObstacle::none;  // why the replay waits, for `doctor`
};

// Stores a shard's divergent messages, which only a discarded Raft generation accepted; DivergentReplay republishes
// them. A queue may have several entries, one for each discarded generation.
class DivergentMessages {
 public:
  // Requires: `paging` outlives this object.
  explicit DivergentMessages(broker::PagingLists& paging) : paging_(paging) {}

  // Takes ownership of the divergent messages of a queue. The returned reference is valid until erase().
  HeldMessages& add(DivergentQueue queue, const broker::QueueSettings& settings, broker::QueueContents contents);
  // Permanently removes the messages at `positions`. Requires: `held` contains all of them.
  void remove(HeldMessages& held, const broker::PositionSet& positions, const Now& now,
              mirror::MirrorHostEffects effects);
  // Destroys the entry. Requires: `held` contains no messages.
  void erase(HeldMessages& held);

  // The positions that belong to divergent messages of `queue`. Neither the queue nor its mirror may add or remove a
  // message at these positions.
  broker::PositionSet reserved(QueueId queue) const;
  // Whether an entry held here still depends on the stored DivergentQueue record with the key `queue.key`.
  bool needs_record(const DivergentQueue& queue) const;
  // The total number of divergent messages, over all queues.
  std::uint64_t count() const { return count_; }

  // Calls visit(PagedMessages&) for the messages of this queue, once for each generation that was discarded.
  template <class Visit>
  void for_each_of(QueueId queue, Visit&& visit) {
    for (auto [at, end] = held_.equal_range(queue); at != end; ++at) visit(at->second.paged);
  }
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [id, held] : held_) visit(held);
  }

 private:
  broker::PagingLists& paging_;
  std::multimap<QueueId, HeldMessages> held_;
  std::uint64_t count_ = 0;
};

// Both overloads move the divergent messages out of a queue's contents and return them. Chunks move as a whole, because
// no chunk contains messages of two epochs.
broker::QueueContents take_divergent(broker::QueueContents& contents, const DivergentQueue& queue);
broker::RecoveredQueue take_divergent(broker::RecoveredQueue& recovered, const DivergentQueue& queue);

}  // namespace warren::shard
