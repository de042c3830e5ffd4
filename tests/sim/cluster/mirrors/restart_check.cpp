#include "tests/sim/cluster/mirrors/restart_check.hpp"

#include <vector>

#include "broker/queue/storage/contents.hpp"

namespace warren::sim::multi_node {

broker::PositionSet positions_of(const mirror::Mirror& replica) {
  std::vector<broker::PositionRange> ranges;
  const auto all = [](broker::Priority, Position) { return true; };
  if (replica.chunks() != nullptr) broker::append_live_positions(*replica.chunks(), all, ranges);
  replica.for_each_in_memory([&](const broker::QueuedMessage& queued, bool) {
    ranges.push_back({queued.position, queued.position});
  });
  return broker::PositionSet::from_ranges(std::move(ranges));
}

broker::PositionSet positions_of(const broker::RecoveredQueue& recovered) {
  constexpr std::size_t kLevels = 1;
  const broker::QueueContents contents = broker::load_contents(recovered, kLevels, {});
  std::vector<broker::PositionRange> ranges;
  broker::append_live_positions(
      contents.storage->chunks(), [](broker::Priority, Position) { return true; }, ranges);
  for (const broker::QueuedMessage& queued : contents.messages) ranges.push_back({queued.position, queued.position});
  return broker::PositionSet::from_ranges(std::move(ranges));
}

void RestartCheck::forget(const Member& member) {
  std::erase_if(positions_, [&](const auto& one) { return one.first.first == member.index; });
}

void RestartCheck::crashes(const Member& member, CrashKind kind) {
  forget(member);
  if (kind == CrashKind::power || member.storage->failed()) return;
  for (const ShardThread& thread : member.threads) {
    const shard::QueueHost& host = thread.shard->queues();
    host.for_each([&](QueueId id) {
      // While a node may have been replaced, its queues expire messages but do not end their batch. Neither the disk
      // nor any client knows of these removals yet.
      if (host.has(id) && host.has_work()) return;
      positions_[{member.index, id}] =
          host.has(id) ? host.queue(id).messages().positions() : positions_of(*host.mirrors().find(id));
    });
    host.divergent().for_each([&](const shard::HeldMessages& held) {
      if (host.has(held.queue.definition.ref.id) && host.has_work()) return;
      broker::PositionSet& all = positions_[{member.index, held.queue.definition.ref.id}];
      std::vector<broker::PositionRange> ranges = positions_of(held.messages).ranges();
      ranges.insert(ranges.end(), all.ranges().begin(), all.ranges().end());
      all = broker::PositionSet::from_ranges(std::move(ranges));
    });
  }
}

void RestartCheck::starts(const Member& member, const shard::RecoveredNode& recovered) {
  for (const auto& of_shard : recovered.shards)
    for (const broker::RecoveredQueue& queue : of_shard.queues) {
      const auto before = positions_.find({member.index, queue.meta.queue});
      if (before == positions_.end()) continue;
      const broker::PositionSet back = positions_of(queue).without(before->second);
      if (!back.empty())
        sim_.fail("removed messages stay removed", "{} finds {} messages of queue {} that it had dropped, from {:x} on",
                  member.identity.name, back.count(), queue.meta.queue.value,
                  std::uint64_t{back.ranges().front().first});
    }
}

}  // namespace warren::sim::multi_node
