#include "shard/routing/shard_sender.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace warren::shard {
namespace {

constexpr std::size_t kItemsOfOneRead = 4096;

// Null: the event has none.
const broker::Message* message_of(const broker::QueueEvent& event) {
  if (const auto* delivery = std::get_if<broker::Delivery>(&event)) return delivery->message.get();
  const auto* reply = std::get_if<broker::GetReply>(&event);
  return reply == nullptr ? nullptr : reply->message.get();
}

std::int64_t bulk_bytes_of(const broker::QueueEvent& event) {
  const broker::Message* message = message_of(event);
  return message == nullptr ? 0 : static_cast<std::int64_t>(message->footprint_bytes());
}

// Null: it is no batch, or has none.
const broker::PeerRecords* records_of(const mirror::ReplicationMessage& message) {
  const auto* batch = std::get_if<mirror::ReplicationBatch>(&message.content);
  return batch == nullptr ? nullptr : batch->records.get();
}

// As if it shared nothing with other items.
std::int64_t replicated_bytes(const mirror::ReplicationMessage& message) {
  // A node that ignores the start of a replication must count as stalled, or confirms would wait for it without end.
  if (std::holds_alternative<mirror::StartReplication>(message.content)) return 1;
  const broker::PeerRecords* records = records_of(message);
  return records == nullptr ? 0 : static_cast<std::int64_t>(records->whole_bytes());
}

}  // namespace

// Each batch has new lists. They begin with the size that lists have had lately, and grow in few steps, because
// doubling would move each item once more.
template <class Item>
void ShardSender::append_item(std::vector<Item>& list, std::type_identity_t<Item>&& item) {
  constexpr std::size_t kFactor = 8;
  if (list.size() == list.capacity() && list.size() < kItemsOfOneRead)
    list.reserve(list.empty() ? usual_items_ : list.size() * kFactor);
  list.push_back(std::move(item));
}

ShardSender::RemoteBatch& ShardSender::remote_batch(ShardAddress to) {
  if (last_remote_ == nullptr || last_remote_->first != to) last_remote_ = &*remote_batches_.try_emplace(to).first;
  return last_remote_->second;
}

// Two batches are what two steps would have sent, so the receiver needs no knowledge of the split.
template <class Item>
std::int64_t ShardSender::make_room(ShardAddress to, const Item& item) {
  RemoteBatch& open = remote_batch(to);
  std::size_t bytes = open.size.add(item);
  if (open.size.later_bytes() > peer_batch_bytes_) [[unlikely]] {
    full_batches_.emplace_back(to, std::exchange(open, {}).batch);
    bytes = open.size.add(item);
  }
  return static_cast<std::int64_t>(bytes);
}

void ShardSender::make_room(ShardAddress to, const broker::AddressedEvent& addressed) {
  const broker::Message* message = message_of(addressed.event);
  if (message != nullptr && message->is_large()) (void)make_room(to, *message);
}

std::int64_t ShardSender::make_room(ShardAddress to, const mirror::ReplicationMessage& message) {
  const broker::PeerRecords* records = records_of(message);
  return records == nullptr ? replicated_bytes(message) : make_room(to, *records);
}

void ShardSender::charge_publish(ShardAddress to, const broker::Message& message) {
  if (to.node != node_ && message.is_large()) [[unlikely]]
    return use_credit(to, make_room(to, message) + limits::kDeliveryOverheadBytes);
  const auto footprint = static_cast<std::int64_t>(message.footprint_bytes());
  use_credit(to, std::max(broker::delivery_window_bytes(message), footprint));
}

void ShardSender::send(ShardAddress to, broker::AddressedCommand&& addressed) {
  if (auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command)) {
    // A peer is not told the generation of a route, and would take it for its own.
    if (to.node != node_ && enqueue->route.explain_absence(generation_) == broker::Absence::unknown)
      enqueue->route = {};
    charge_publish(to, *enqueue->message);
    if (enqueue->sequence == 0 && to.node != node_) windows_.add_unconfirmed(to.node, addressed.to.id);
  }
  append_item(batch(to).queue_commands, std::move(addressed));
}

bool ShardSender::send(ShardAddress to, broker::AddressedEvent&& addressed) {
  // Confirms need no order with deliveries, so a client's consumers do not delay its publishes.
  if (to.node == node_ || std::holds_alternative<broker::PublishConfirmed>(addressed.event) ||
      std::holds_alternative<broker::PublishRejected>(addressed.event) ||
      std::holds_alternative<broker::ResendRequested>(addressed.event)) {
    append_item(batch(to).session_events, std::move(addressed));
    return false;
  }
  BulkWindow& window = bulk_window(to.node);
  const BulkWindow::Receiver receiver{.session = addressed.to.id};
  const std::int64_t bytes = bulk_bytes_of(addressed.event);
  if (window.must_hold(receiver, bytes, now_ms_)) {
    window.hold(receiver, {to.shard, bytes, 0, std::move(addressed)});
    return window.is_backlogged(receiver);
  }
  make_room(to, addressed);
  append_item(on_sent(to, window, bytes, 0).session_events, std::move(addressed));
  return false;
}

bool ShardSender::is_backlogged(const SessionRef& session) const {
  const auto found = bulk_windows_.find(session.node);
  return found != bulk_windows_.end() && found->second.is_backlogged({.session = session.id});
}

void ShardSender::send(ShardAddress to, mirror::ReplicationMessage message, bool is_catch_up) {
  const std::int64_t bulk_bytes = is_catch_up ? replicated_bytes(message) : 0;
  BulkWindow& window = bulk_window(to.node);
  const BulkWindow::Receiver receiver{.mirror = message.queue.id};
  const bool must_hold = window.must_hold(receiver, bulk_bytes, now_ms_);
  // It is unknown what a held item will share with its batch.
  const std::int64_t bytes = must_hold ? replicated_bytes(message) : make_room(to, message);
  const std::int64_t publish_bytes = is_catch_up ? 0 : bytes;
  if (publish_bytes != 0) windows_.charge(to, publish_bytes);
  if (must_hold) return window.hold(receiver, {to.shard, bulk_bytes, publish_bytes, std::move(message)});
  on_sent(to, window, bulk_bytes, publish_bytes).replication.push_back(std::move(message));
}

void ShardSender::send(ShardAddress to, broker::SessionMessage message) {
  if (const auto* reply = std::get_if<broker::DirectReply>(&message.content)) charge_publish(to, *reply->message);
  batch(to).session_messages.push_back(std::move(message));
}

void ShardSender::send(ShardIndex to, broker::HistoryMessage history) {
  charge_publish({node_, to}, *history.message);
  batches_[to].history.push_back(std::move(history));
}

void ShardSender::use_credit(ShardAddress to, std::int64_t bytes) {
  batch(to).publish_bytes += bytes;
  windows_.charge(to, bytes);
  if (to.node != node_) bulk_window(to.node).on_publishes_sent(bytes);
}

ShardBatch& ShardSender::on_sent(ShardAddress to, BulkWindow& window, std::int64_t bulk_bytes,
                                 std::int64_t publish_bytes) {
  const std::int64_t asked_bytes = bulk_bytes == 0 ? 0 : window.on_bulk_sent(bulk_bytes);
  windows_.add_bulk(to.node, asked_bytes);
  if (publish_bytes != 0) window.on_publishes_sent(publish_bytes);
  ShardBatch& sent = batch(to);
  sent.publish_bytes += asked_bytes + publish_bytes;
  return sent;
}

void ShardSender::on_credit(ShardAddress from, std::int64_t bytes) {
  if (from.node == node_ || bytes == 0) return windows_.on_processed(from, bytes);
  BulkWindow& window = bulk_window(from.node);
  const std::int64_t for_bulk = window.on_credit(bytes, now_ms_);
  windows_.add_bulk(from.node, -for_bulk);
  windows_.on_processed(from, bytes - for_bulk);
  while (std::optional<BulkWindow::Item> item = window.release(now_ms_)) {
    const ShardAddress to{from.node, item->to};
    std::visit([&](const auto& content) { (void)make_room(to, content); }, item->content);
    ShardBatch& sent = on_sent(to, window, item->bulk_bytes, item->publish_bytes);
    if (auto* event = std::get_if<broker::AddressedEvent>(&item->content))
      append_item(sent.session_events, std::move(*event));
    else
      sent.replication.push_back(std::get<mirror::ReplicationMessage>(std::move(item->content)));
  }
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

void ShardSender::announce_peers(const broker::PeerStates& peers) {
  announced_peers_ = peers;
  for (ShardIndex to = 0; to < batches_.size(); ++to)
    if (to != self_) batches_[to].peer_states = peers;
}

void ShardSender::announce_cluster_state(const broker::ClusterState& cluster_state) {
  for (ShardIndex to = 0; to < batches_.size(); ++to)
    if (to != self_) batches_[to].cluster_state = cluster_state;
}

bool ShardSender::announce_unhealthy_disks(const UnhealthyDisks& disks) {
  if (disks == announced_unhealthy_disks_) return false;
  announced_unhealthy_disks_ = disks;
  for (ShardIndex to = 0; to < batches_.size(); ++to)
    if (to != self_) batches_[to].unhealthy_disks = disks;
  return true;
}

void ShardSender::reset(NodeId node) {
  std::erase_if(owed_credit_, [node](const auto& owed) { return owed.first.node == node; });
  std::erase_if(remote_batches_, [node](const auto& entry) { return entry.first.node == node; });
  std::erase_if(full_batches_, [node](const auto& entry) { return entry.first.node == node; });
  last_remote_ = nullptr;
  windows_.reset(node);
  bulk_windows_.erase(node);
}

void ShardSender::flush(Revision revision, std::uint64_t catalog_number, ShardEffects& effects) {
  for (ShardIndex to = 0; to < batches_.size(); ++to) {
    if (batches_[to].empty()) continue;
    ShardBatch batch = std::exchange(batches_[to], ShardBatch{});
    batch.from = self_;
    batch.catalog_revision = revision;
    batch.catalog_number = catalog_number;
    effects.shard_batches.push_back({to, std::move(batch)});
  }
  const auto send_to_peer = [&](ShardAddress to, ShardBatch& batch) {
    if (batch.empty()) return;
    batch.from = self_;
    batch.catalog_revision = revision;
    const std::size_t items = std::max(batch.queue_commands.size(), batch.session_events.size());
    usual_items_ = std::min(std::max(items, usual_items_ - usual_items_ / 8), kItemsOfOneRead);
    effects.peer_batches.push_back({to.node, to.shard, std::move(batch)});
  };
  for (auto& [to, batch] : std::exchange(full_batches_, {})) send_to_peer(to, batch);
  for (auto& [to, open] : remote_batches_) send_to_peer(to, open.batch);
  remote_batches_.clear();
  last_remote_ = nullptr;
  effects.peer_resets.insert(effects.peer_resets.end(), connection_resets_.begin(), connection_resets_.end());
  connection_resets_.clear();
}

}  // namespace warren::shard
