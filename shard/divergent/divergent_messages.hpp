// Keeps the divergent messages of one shard apart from their queues until they are republished
// (docs/internals/two-node-split.md, step 4).
//
// They keep the id of their queue and their positions, and with them their WAL records and chunks, so setting them
// aside writes nothing and cannot fail half-way. The price is that the queue or its mirror may be on this shard at the
// same time, under the same id. It must leave the *reserved* positions alone: a removal of one of them in the WAL would
// remove the divergent message at the next recovery.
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
  broker::PositionSet reserved;                                    // includes all positions that `messages` ever had
  std::uint64_t count = 0;                                         // of `messages`
  manage::ReplayObstacle obstacle = manage::ReplayObstacle::none;  // why the replay waits, for `doctor`
};

// Only holds the messages; DivergentReplay republishes them. A queue may have several entries, one for each generation
// that was discarded.
class DivergentMessages {
 public:
  // Requires: the lists outlive this.
  explicit DivergentMessages(broker::PagingLists& paging) : paging_(paging) {}

  // Takes the divergent messages of a queue. The result is valid until erase().
  HeldMessages& add(DivergentQueue queue, const broker::QueueSettings& settings, broker::QueueContents contents);
  // Removes messages for good. Requires: `held` has all of them.
  void remove(HeldMessages& held, const broker::PositionSet& positions, const Now& now,
              mirror::MirrorHostEffects effects);
  // Requires: it has no messages.
  void erase(HeldMessages& held);

  // The positions of this queue that neither the queue nor its mirror may add or remove.
  broker::PositionSet reserved(QueueId queue) const;
  // Whether the stored record with the key of `queue` is needed for messages here.
  bool needs_record(const DivergentQueue& queue) const;
  // The number of all messages.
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

// Move the divergent messages out of the contents of a queue. No chunk has messages of two epochs.
broker::QueueContents take_divergent(broker::QueueContents& contents, const DivergentQueue& queue);
broker::RecoveredQueue take_divergent(broker::RecoveredQueue& recovered, const DivergentQueue& queue);

}  // namespace warren::shard
