#include "shard/shard_sender.hpp"

#include <utility>
#include <variant>

namespace warren::shard {
namespace {

// Each batch has new lists. They grow in few steps, because doubling would move each item once more.
template <class Item>
void append_item(std::vector<Item>& list, Item&& item) {
  constexpr std::size_t kFactor = 8;
  constexpr std::size_t kItemsOfOneRead = 4096;
  if (list.size() == list.capacity() && list.size() < kItemsOfOneRead) list.reserve(list.size() * kFactor);
  list.push_back(std::move(item));
}

}  // namespace

void ShardSender::send(ShardAddress to, broker::AddressedCommand&& addressed) {
  if (const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command))
    use_credit(to, broker::delivery_window_bytes(*enqueue->message));
  append_item(batch(to).queue_commands, std::move(addressed));
}

void ShardSender::send(ShardAddress to, broker::AddressedEvent&& addressed) {
  append_item(batch(to).session_events, std::move(addressed));
}

void ShardSender::send(ShardAddress to, mirror::ReplicationMessage message) {
  const auto* replicated = std::get_if<mirror::ReplicationBatch>(&message.content);
  if (replicated != nullptr && replicated->records != nullptr)
    use_credit(to, static_cast<std::int64_t>(replicated->records->size()));
  // A node that ignores the start of a replication must count as stalled, or confirms would wait for it without end.
  if (std::holds_alternative<mirror::StartReplication>(message.content)) use_credit(to, 1);
  batch(to).replication.push_back(std::move(message));
}

void ShardSender::send(ShardIndex to, broker::HistoryMessage history) {
  use_credit({node_, to}, broker::delivery_window_bytes(*history.message));
  batches_[to].history.push_back(std::move(history));
}

void ShardSender::use_credit(ShardAddress to, std::int64_t bytes) {
  batch(to).publish_bytes += bytes;
  windows_.charge(to, bytes);
}

void ShardSender::broadcast(const broker::Command& command) {
  for (ShardIndex to = 0; to < batches_.size(); ++to)
    if (to != self_) batches_[to].catalog_commands.push_back(command);
}

void ShardSender::broadcast(const std::shared_ptr<const broker::CatalogImage>& image) {
  for (ShardIndex to = 0; to < batches_.size(); ++to) {
    if (to == self_) continue;
    batches_[to].catalog_commands.clear();
    batches_[to].catalog_image = image;
  }
}

void ShardSender::announce_alarms(std::uint8_t elsewhere) {
  for (ShardIndex to = 0; to < batches_.size(); ++to)
    if (to != self_) batches_[to].peer_alarms = elsewhere;
}

void ShardSender::announce_unreachable(const std::vector<NodeId>& nodes) {
  if (nodes == announced_unreachable_) return;
  announced_unreachable_ = nodes;
  windows_.set_unreachable(nodes);
  for (ShardIndex to = 0; to < batches_.size(); ++to)
    if (to != self_) batches_[to].unreachable = nodes;
}

void ShardSender::announce_unavailable(const std::vector<NodeId>& nodes) {
  for (ShardIndex to = 0; to < batches_.size(); ++to)
    if (to != self_) batches_[to].unavailable = nodes;
}

void ShardSender::reset(NodeId node) {
  std::erase_if(owed_credit_, [node](const auto& owed) { return owed.first.node == node; });
  std::erase_if(remote_batches_, [node](const auto& entry) { return entry.first.node == node; });
  windows_.reset(node);
}

void ShardSender::flush(Revision revision, ShardEffects& effects) {
  for (ShardIndex to = 0; to < batches_.size(); ++to) {
    if (batches_[to].empty()) continue;
    ShardBatch batch = std::exchange(batches_[to], ShardBatch{});
    batch.from = self_;
    batch.catalog_revision = revision;
    effects.shard_batches.push_back({to, std::move(batch)});
  }
  for (auto& [to, batch] : remote_batches_) {
    if (batch.empty()) continue;
    batch.from = self_;
    batch.catalog_revision = revision;
    effects.peer_batches.push_back({to.node, to.shard, std::move(batch)});
  }
  remote_batches_.clear();
  effects.peer_resets.insert(effects.peer_resets.end(), stream_resets_.begin(), stream_resets_.end());
  stream_resets_.clear();
}

}  // namespace warren::shard
