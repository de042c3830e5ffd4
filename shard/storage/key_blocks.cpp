#include "shard/storage/key_blocks.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace warren::shard {
namespace {

// Positions begin at 1.
Position block_of(Position position) { return position - (position - 1) % KeyBlocks::kBlockPositions; }
broker::PositionRange positions_of_block(Position block) { return {block, block + KeyBlocks::kBlockPositions - 1}; }

}  // namespace

broker::PositionRange KeyBlocks::written_positions(broker::PositionRange changed, const broker::KeyTable& keys) {
  if (changed.first == 0 || keys.empty()) return {};
  const Position first = std::max(block_of(changed.first), keys.oldest().position);
  const Position last = std::min(positions_of_block(block_of(changed.last)).last, keys.newest().position);
  return first <= last ? broker::PositionRange{first, last} : broker::PositionRange{};
}

void KeyBlocks::restore(QueueId queue, std::span<const Position> blocks) {
  if (!blocks.empty()) stored_[queue].insert(blocks.begin(), blocks.end());
}

void KeyBlocks::update(QueueId queue, const broker::KeyTable* keys, broker::PositionRange changed, const Now& now,
                       StoreJob& job) {
  if (keys == nullptr && !stored_.contains(queue)) return;
  std::vector<broker::DeduplicationKey> found;
  const auto collect = [&](broker::PositionRange range, std::size_t count_max) {
    found.clear();
    if (keys != nullptr) keys->collect(range, count_max, found);
    return !found.empty();
  };
  // A job erases before it writes, so a changed block is erased here even if it is written again below.
  std::set<Position>& stored = stored_[queue];
  std::erase_if(stored, [&](Position block) {
    const broker::PositionRange range = positions_of_block(block);
    const bool is_obsolete = (range.first <= changed.last && range.last >= changed.first) || !collect(range, 1);
    if (is_obsolete) job.erased_key_blocks.push_back({queue, block});
    return is_obsolete;
  });
  broker::PositionRange rest = keys == nullptr ? broker::PositionRange() : written_positions(changed, *keys);
  while (rest.first != 0 && collect(rest, 1)) {
    const Position block = block_of(found.front().position);
    rest.first = block + kBlockPositions;
    collect(positions_of_block(block), kBlockPositions);
    std::erase_if(found, [](const broker::DeduplicationKey& key) { return !key.is_persistent; });
    if (found.empty()) continue;
    ByteBuffer encoded;
    broker::encode_keys(found, now, encoded);
    job.key_blocks.push_back({{queue, block}, std::string(encoded.view())});
    stored.insert(block);
  }
  if (stored.empty()) stored_.erase(queue);
}

}  // namespace warren::shard
