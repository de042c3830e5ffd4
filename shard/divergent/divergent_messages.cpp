#include "shard/divergent/divergent_messages.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <tuple>
#include <vector>

namespace warren::shard {
namespace {

// Moves the items for which `wanted` is true to the result. Both lists keep their order.
template <class Item, class Wanted>
std::vector<Item> take_items(std::vector<Item>& items, const Wanted& wanted) {
  const auto first = std::stable_partition(items.begin(), items.end(), [&](const Item& one) { return !wanted(one); });
  std::vector<Item> taken(std::make_move_iterator(first), std::make_move_iterator(items.end()));
  items.erase(first, items.end());
  return taken;
}

}  // namespace

HeldMessages& DivergentMessages::add(DivergentQueue queue, const broker::QueueSettings& settings,
                                     broker::QueueContents contents) {
  const QueueId id = queue.definition.ref.id;
  const auto added =
      held_.emplace(std::piecewise_construct, std::tuple(id), std::forward_as_tuple(std::move(queue), settings));
  HeldMessages& held = added->second;
  held.messages.load(std::move(contents));
  const broker::PositionSet positions = held.messages.positions();
  // Positions are reserved from the beginning of each epoch, so that no chunk of a mirror can span these messages.
  std::vector<broker::PositionRange> reserved;
  for (const broker::PositionRange& range : positions.ranges())
    reserved.push_back({broker::first_position(broker::epoch_of(range.first)), range.last});
  held.reserved = broker::PositionSet::from_ranges(std::move(reserved));
  held.count = positions.count();
  count_ += held.count;
  paging_.update(held.paged);
  return held;
}

void DivergentMessages::remove(HeldMessages& held, const broker::PositionSet& positions, const Now& now,
                               mirror::MirrorHostEffects effects) {
  std::vector<mirror::ReplicationMessage> replies;
  mirror::MirrorEffects out{effects.wal, effects.next_write, replies, effects.erased_chunks};
  held.messages.discard(positions, now, out);
  held.count -= positions.count();
  count_ -= positions.count();
  paging_.update(held.paged);
}

void DivergentMessages::erase(HeldMessages& held) {
  paging_.remove(held.paged);
  const auto [first, end] = held_.equal_range(held.queue.definition.ref.id);
  held_.erase(std::find_if(first, end, [&](const auto& entry) { return &entry.second == &held; }));
}

broker::PositionSet DivergentMessages::reserved(QueueId queue) const {
  if (held_.empty()) return {};
  std::vector<broker::PositionRange> ranges;
  for (auto [at, end] = held_.equal_range(queue); at != end; ++at)
    std::ranges::copy(at->second.reserved.ranges(), std::back_inserter(ranges));
  return broker::PositionSet::from_ranges(std::move(ranges));
}

bool DivergentMessages::needs_record(const DivergentQueue& queue) const {
  const auto [first, end] = held_.equal_range(queue.definition.ref.id);
  return std::any_of(first, end, [&](const auto& entry) { return entry.second.queue.key == queue.key; });
}

broker::QueueContents take_divergent(broker::QueueContents& contents, const DivergentQueue& queue) {
  broker::QueueContents taken;
  taken.next_position = contents.next_position;
  taken.messages =
      take_items(contents.messages, [&](const broker::QueuedMessage& one) { return queue.is_divergent(one.position); });
  if (contents.storage == nullptr) return taken;
  taken.storage = std::make_unique<broker::QueueStorage>();
  contents.storage->chunks().move_to(taken.storage->chunks(),
                                     [&](Position first) { return queue.is_divergent(first); });
  return taken;
}

broker::RecoveredQueue take_divergent(broker::RecoveredQueue& recovered, const DivergentQueue& queue) {
  return {recovered.meta,
          take_items(recovered.chunks, [&](const broker::ChunkMeta& one) { return queue.is_divergent(one.key.first); }),
          take_items(recovered.messages,
                     [&](const broker::StoredMessage& one) { return queue.is_divergent(one.position); })};
}

}  // namespace warren::shard
