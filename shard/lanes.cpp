#include "shard/lanes.hpp"

#include <algorithm>
#include <utility>

namespace warren::shard {

template <class Change>
void Lanes::change(Lane& lane, const Change& change) {
  const bool was_full = lane.full();
  change(lane);
  const bool is_full = lane.full();
  full_count_ += static_cast<int>(is_full) - static_cast<int>(was_full);
  freed_ |= was_full && !is_full;
}

void Lanes::charge(ShardAddress to, std::int64_t bytes) {
  change(lane(to), [bytes](Lane& lane) {
    lane.progressed |= !lane.is_busy();
    lane.bytes += bytes;
  });
}

void Lanes::on_processed(ShardAddress from, std::int64_t bytes) {
  if (bytes == 0) return;
  change(lane(from), [&](Lane& lane) {
    lane.progressed = true;
    // Another node may still return bytes from before forget().
    lane.bytes = from.node == self_ ? lane.bytes - bytes : std::max<std::int64_t>(0, lane.bytes - bytes);
  });
}

void Lanes::reset(NodeId node) {
  const auto found = remote_.find(node);
  if (found == remote_.end()) return;
  change(found->second, [](Lane& lane) {
    lane.progressed = true;
    lane.bytes = 0;
  });
}

const Lanes::Lane* Lanes::find(ShardAddress to) const {
  if (to.node == self_) return &local_[to.shard];
  const auto found = remote_.find(to.node);
  return found == remote_.end() ? nullptr : &found->second;
}

bool Lanes::full(ShardAddress to) const {
  const Lane* lane = find(to);
  return lane != nullptr && lane->full();
}

bool Lanes::take_freed() { return std::exchange(freed_, false); }

void Lanes::set_unreachable(const std::vector<NodeId>& nodes) {
  for (const NodeId node : nodes) (void)remote_[node];
  for (auto& [node, lane] : remote_) {
    const bool unreachable = contains(nodes, node);
    lane.progressed |= unreachable && !lane.is_busy();
    lane.unreachable = unreachable;
  }
}

Lanes::Changes Lanes::update(Instant now_ms) {
  Changes changes;
  for (auto& [node, one] : remote_) {
    const bool moved = std::exchange(one.progressed, false) || !one.is_busy();
    if (moved) one.since_ms = now_ms;
    const bool timed_out = now_ms - one.since_ms >= stalled_after_ms_;
    const bool recovered = moved && !one.unreachable && one.bytes <= limits::kPublishWindowBytes;
    const bool stalled = one.stalled ? !recovered : timed_out || one.bytes > kStalledLaneBytes;
    if (stalled == one.stalled) continue;
    change(one, [stalled](Lane& lane) { lane.stalled = stalled; });
    (stalled ? changes.stalled : changes.recovered).push_back(node);
  }
  for (const NodeId node : changes.stalled) stalled_.push_back(node);
  std::erase_if(stalled_, [&](NodeId node) { return contains(changes.recovered, node); });
  return changes;
}

Instant Lanes::deadline(Instant now_ms) const {
  Instant due = kNever;
  for (const auto& [node, lane] : remote_)
    if (lane.is_busy() && !lane.stalled)
      due = std::min(due, (lane.progressed ? now_ms : lane.since_ms) + stalled_after_ms_);
  return due;
}

bool Lanes::stalled(NodeId node) const { return !stalled_.empty() && contains(stalled_, node); }

NodeId Lanes::stalled_for(const broker::QueueDefinition& queue, bool confirmed) const {
  if (queue.owner != self_) return stalled(queue.owner) ? queue.owner : NodeId();
  if (!confirmed) return {};
  const auto mirror = std::ranges::find_if(queue.in_sync, [this](NodeId node) { return stalled(node); });
  return mirror == queue.in_sync.end() ? NodeId() : *mirror;
}

}  // namespace warren::shard
