#include "shard/routing/publish_windows.hpp"

#include <algorithm>
#include <utility>

#include "broker/catalog/assignment/members.hpp"

namespace warren::shard {

template <class Change>
void PublishWindows::change(Window& window, const Change& change) {
  change(window);
  const bool is_full = window.bytes > thresholds_.window_bytes && !window.stalled;
  const bool was_full = std::exchange(window.is_full, is_full);
  full_count_ += static_cast<int>(is_full) - static_cast<int>(was_full);
  freed_ |= was_full && !is_full;
}

void PublishWindows::on_thresholds_changed() {
  for (Window& window : local_) change(window, [](Window&) {});
  for (auto& [node, window] : remote_) change(window, [](Window&) {});
}

void PublishWindows::charge(ShardAddress to, std::int64_t bytes) {
  change(window(to), [bytes](Window& window) {
    window.progressed |= !window.is_busy();
    window.bytes += bytes;
    window.total_bytes += bytes;
  });
}

void PublishWindows::on_processed(ShardAddress from, std::int64_t bytes) {
  if (bytes == 0) return;
  change(window(from), [&](Window& window) {
    window.progressed = true;
    // Another node may still return bytes from before reset().
    window.bytes = from.node == self_ ? window.bytes - bytes : std::max<std::int64_t>(0, window.bytes - bytes);
    Ring<Run>& runs = window.unconfirmed;
    while (!runs.empty() && runs.front().end_bytes <= window.total_bytes - window.bytes) runs.pop_front();
  });
}

void PublishWindows::add_unconfirmed(NodeId node, QueueId queue) {
  Window& window = remote_[node];
  Ring<Run>& runs = window.unconfirmed;
  if (!std::exchange(window.is_run_open, true) || runs.empty() || runs.back().queue != queue) runs.push_back({queue});
  ++runs.back().count;
  runs.back().end_bytes = window.total_bytes;
}

void PublishWindows::add_bulk(NodeId node, std::int64_t bytes) {
  if (bytes == 0) return;
  Window& window = remote_[node];
  window.progressed |= bytes < 0 || !window.is_busy();
  window.bulk_bytes += bytes;
}

void PublishWindows::reset(NodeId node) {
  const auto found = remote_.find(node);
  if (found == remote_.end()) return;
  change(found->second, [](Window& window) {
    window.progressed = true;
    window.bytes = window.bulk_bytes = 0;
    window.unconfirmed.clear();
  });
}

const PublishWindows::Window* PublishWindows::find(ShardAddress to) const {
  if (to.node == self_) return &local_[to.shard];
  const auto found = remote_.find(to.node);
  return found == remote_.end() ? nullptr : &found->second;
}

bool PublishWindows::full(ShardAddress to) const {
  const Window* window = find(to);
  return window != nullptr && window->is_full;
}

bool PublishWindows::is_flooded(NodeId node) const {
  const auto found = remote_.find(node);
  return found != remote_.end() && found->second.bytes > thresholds_.flooded_bytes();
}

bool PublishWindows::is_any_shard_overwhelmed() const {
  return any_full() && std::ranges::any_of(local_, [this](const Window& window) { return is_overwhelmed(window); });
}

bool PublishWindows::is_any_node_overwhelmed() const {
  return any_full() && std::ranges::any_of(remote_, [this](const auto& entry) { return is_overwhelmed(entry.second); });
}

bool PublishWindows::needs_overwhelmed_node(const broker::QueueDefinition& queue,
                                            const broker::Catalog& catalog) const {
  const auto is_far_behind = [this](ShardAddress to) { return full(to) && is_overwhelmed(*find(to)); };
  if (queue.owner != self_) return is_far_behind({queue.owner});
  return std::ranges::any_of(full_mirror_windows(queue, catalog), is_far_behind);
}

bool PublishWindows::take_freed() { return std::exchange(freed_, false); }

void PublishWindows::set_unreachable(const std::vector<NodeId>& nodes) {
  for (const NodeId node : nodes) (void)remote_[node];
  for (auto& [node, window] : remote_) {
    const bool unreachable = contains(nodes, node);
    window.progressed |= unreachable && !window.is_busy();
    window.unreachable = unreachable;
  }
}

PublishWindows::Changes PublishWindows::update(Instant now_ms) {
  Changes changes;
  for (auto& [node, one] : remote_) {
    one.is_run_open = false;
    if (one.bytes > thresholds_.overloaded_bytes() && !contains(overloaded_, node)) overloaded_.push_back(node);
    if (one.bytes <= thresholds_.window_bytes && std::erase(overloaded_, node) != 0) changes.relieved.push_back(node);
    const bool moved = std::exchange(one.progressed, false) || !one.is_busy();
    if (moved) one.since_ms = now_ms;
    const bool timed_out = now_ms - one.since_ms >= stalled_after_ms_;
    const bool recovered = moved && !one.unreachable && one.bytes <= thresholds_.window_bytes;
    const bool stalled = one.stalled ? !recovered : timed_out;
    if (stalled == one.stalled) continue;
    change(one, [stalled](Window& window) { window.stalled = stalled; });
    (stalled ? changes.stalled : changes.recovered).push_back(node);
  }
  for (const NodeId node : changes.stalled) stalled_.push_back(node);
  std::erase_if(stalled_, [&](NodeId node) { return contains(changes.recovered, node); });
  return changes;
}

Instant PublishWindows::deadline(Instant now_ms) const {
  Instant due = kNever;
  for (const auto& [node, window] : remote_)
    if (window.is_busy() && !window.stalled)
      due = std::min(due, (window.progressed ? now_ms : window.since_ms) + stalled_after_ms_);
  return due;
}

bool PublishWindows::stalled(NodeId node) const { return !stalled_.empty() && contains(stalled_, node); }

NodeId PublishWindows::stalled_for(const broker::QueueDefinition& queue, bool confirmed) const {
  if (queue.owner != self_) return stalled(queue.owner) ? queue.owner : NodeId();
  if (!confirmed) return {};
  const auto is_stalled = [this](NodeId node) { return stalled(node); };
  const std::vector<NodeId> awaited = queue.has_members() ? broker::members_of(queue) : queue.in_sync;
  const auto mirror = std::ranges::find_if(awaited, is_stalled);
  if (mirror == awaited.end()) return {};
  const auto responding = awaited.size() - static_cast<std::size_t>(std::ranges::count_if(awaited, is_stalled));
  return queue.has_members() && responding >= broker::majority_of(queue) ? NodeId() : *mirror;
}

std::vector<ShardAddress> PublishWindows::full_mirror_windows(const broker::QueueDefinition& queue,
                                                              const broker::Catalog& catalog) const {
  const auto counts = [&](NodeId node) { return !contains(queue.group->joining, node); };
  const auto has_room = [&](NodeId node) { return counts(node) && catalog.node_reachable(node) && !full({node}); };
  if (queue.has_members() &&
      1 + static_cast<std::size_t>(std::ranges::count_if(queue.mirrors, has_room)) >= broker::majority_of(queue))
    return {};
  std::vector<ShardAddress> windows;
  for (const NodeId node : queue.mirrors)
    if (counts(node) && (!queue.has_members() || catalog.node_reachable(node)) && full({node}))
      windows.push_back({node, queue.declared_on});
  return windows;
}

}  // namespace warren::shard
