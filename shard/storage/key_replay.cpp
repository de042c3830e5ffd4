#include "shard/storage/key_replay.hpp"

#include <algorithm>
#include <utility>

namespace warren::shard {

bool KeyReplay::add(std::string_view encoded, std::uint64_t change) {
  decoded_.clear();
  if (!broker::decode_keys(encoded, {}, decoded_)) return false;
  for (const broker::DeduplicationKey& key : decoded_) added_.push_back({key, change});
  return true;
}

bool KeyReplay::add_block(Position block, std::string_view encoded) {
  result_.blocks.push_back(block);
  return add(encoded, 0);
}

bool KeyReplay::apply(const broker::WalRecord& record) {
  ++last_change_;
  if (record.tag == broker::RecordTag::keys_expired) {
    // Replaying every expiry would take quadratic time. The last one suffices, because an expired key may return.
    last_expiry_ = {{1, record.last}, last_change_};
    return true;
  }
  if (record.tag == broker::RecordTag::keys_forgotten) {
    forgotten_.push_back({{record.first, record.last}, last_change_});
    result_.in_wal.cover(forgotten_.back().range);
    return true;
  }
  if (!add(record.value, last_change_)) return false;
  if (!decoded_.empty()) result_.in_wal.cover({decoded_.front().position, decoded_.back().position});
  return true;
}

broker::RecoveredKeys KeyReplay::finish(const broker::PositionSet& lost, bool& has_dropped) {
  const auto position_of = [](const AddedKey& added) { return added.key.position; };
  std::ranges::sort(added_, {}, [](const AddedKey& added) { return std::pair(added.key.position, added.change); });
  forgotten_.push_back(last_expiry_);
  std::vector<bool> is_gone(added_.size());
  for (const Forgotten& forgotten : forgotten_) {
    auto at = std::ranges::lower_bound(added_, forgotten.range.first, {}, position_of);
    for (; at != added_.end() && at->key.position <= forgotten.range.last; ++at)
      if (at->change < forgotten.change) is_gone[static_cast<std::size_t>(at - added_.begin())] = true;
  }
  for (std::size_t at = 0; at < added_.size(); ++at) {
    const Position position = added_[at].key.position;
    const bool is_replaced = at + 1 < added_.size() && added_[at + 1].key.position == position;
    if (is_gone[at] || is_replaced) continue;
    if (lost.contains(position))
      has_dropped = true;
    else
      result_.keys.push_back(added_[at].key);
  }
  return std::move(result_);
}

}  // namespace warren::shard
