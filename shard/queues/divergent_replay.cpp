#include "shard/queues/divergent_replay.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/queue/storage/contents.hpp"

namespace warren::shard {
namespace {

// Unconfirmed messages per queue.
constexpr std::size_t kUnconfirmedMax = 64;
// An owner that has not confirmed a message by then may never do so.
constexpr Instant kConfirmTimeout_ms = 5000;
constexpr Instant kRetry_ms = 250;
// A queue that rejects a message this often is full, and will stay full.
constexpr int kRejectionsMax = 40;

}  // namespace

void DivergentReplay::add(DivergentMessages divergent) {
  if (divergent.messages.empty() && divergent.on_disk.empty()) return;
  QueueReplay& replay = replays_.emplace_back(QueueReplay{.vhost = std::move(divergent.vhost),
                                                          .queue = std::move(divergent.queue),
                                                          .publisher = ConfirmedPublisher({++last_channel_, 1})});
  for (ReplayMessage& message : divergent.messages) replay.pending.push_back(std::move(message));
  replay.id = divergent.id;
  replay.chunks.assign(divergent.chunks.begin(), divergent.chunks.end());
  replay.on_disk = std::move(divergent.on_disk);
  replay.delivered_to = std::move(divergent.delivered_to);
  next_publish_ms_ = 0;
}

void DivergentReplay::publish(const broker::Catalog& catalog, SessionRef publisher, Instant now,
                              std::vector<broker::AddressedCommand>& commands,
                              std::vector<broker::ChunkRequest>& loads) {
  next_publish_ms_ = kNever;
  for (QueueReplay& replay : replays_) {
    publish(replay, catalog, publisher, now, commands);
    if (!replay.chunk_is_next() || std::exchange(replay.is_reading, true)) continue;
    const Chunk& chunk = replay.chunks.front();
    loads.push_back({{replay.id, {}}, chunk.level, chunk.first, {}, false, true});
  }
  for (const QueueReplay& replay : replays_)
    if (replay.empty()) report(replay);
  std::erase_if(replays_, [](const QueueReplay& replay) { return replay.empty(); });
}

void DivergentReplay::publish(QueueReplay& replay, const broker::Catalog& catalog, SessionRef publisher, Instant now,
                              std::vector<broker::AddressedCommand>& commands) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(replay.vhost);
  const broker::QueueDefinition* queue = vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, replay.queue);
  if (queue == nullptr) return drop(replay);
  on_ended(replay, replay.publisher.take_sent_until(now - kConfirmTimeout_ms), now);
  const broker::NodeDefinition* owner = catalog.node(queue->owner);
  if (owner != nullptr) replay.owner = owner->name;
  const auto has_next = [&] {
    return !replay.pending.empty() && !replay.chunk_is_next() && replay.publisher.unconfirmed() < kUnconfirmedMax;
  };
  // Publishes to an unreachable owner are rejected, and a message that is rejected kRejectionsMax times is lost.
  if (now >= replay.retry_at && catalog.node_reachable(queue->owner))
    for (; has_next(); replay.pending.pop_front())
      replay.publisher.publish(publisher, *queue, std::move(replay.pending.front()), now, commands);
  if (replay.publisher.unconfirmed() != 0)
    next_publish_ms_ = std::min(next_publish_ms_, replay.publisher.oldest_sent_at() + kConfirmTimeout_ms);
  if (has_next()) next_publish_ms_ = std::min(next_publish_ms_, std::max(replay.retry_at, now + kRetry_ms));
}

void DivergentReplay::drop(QueueReplay& replay) {
  replay.lost += replay.pending.size() + replay.publisher.take_sent_until(kNever).size() + replay.on_disk.count();
  replay.pending.clear();
  replay.chunks.clear();
  replay.on_disk = {};
}

void DivergentReplay::on_chunk_loaded(const broker::ChunkRequest& load,
                                      const std::vector<broker::StoredMessage>& messages, Instant now) {
  const auto reads = [&](const QueueReplay& replay) {
    return replay.is_reading && replay.id == load.queue.id && !replay.chunks.empty() &&
           replay.chunks.front().level == load.level && replay.chunks.front().first == load.first;
  };
  const auto replay = std::ranges::find_if(replays_, reads);
  if (replay == replays_.end()) return;
  add_chunk_messages(*replay, load.level, messages);
  replay->chunks.pop_front();
  replay->is_reading = false;
  next_publish_ms_ = std::min(next_publish_ms_, now);
}

void DivergentReplay::add_chunk_messages(QueueReplay& replay, broker::Level level,
                                         const std::vector<broker::StoredMessage>& messages) {
  const Position seen_to = level < replay.delivered_to.size() ? replay.delivered_to[level] : 0;
  std::vector<broker::PositionRange> found;
  for (const broker::StoredMessage& one : messages) {
    if (!replay.on_disk.contains(one.position)) continue;
    found.push_back({one.position, one.position});
    ReplayMessage message{one.message, one.redelivered || one.position <= seen_to, one.position};
    const auto at = std::ranges::upper_bound(replay.pending, one.position, {}, &ReplayMessage::tag);
    replay.pending.insert(at, std::move(message));
  }
  replay.on_disk = replay.on_disk.without(broker::PositionSet::from_ranges(std::move(found)));
}

bool DivergentReplay::needs_chunk(const broker::ChunkKey& key) const {
  const auto has = [&](const QueueReplay& replay) {
    return replay.id == key.queue && std::ranges::any_of(replay.chunks, [&](const Chunk& chunk) {
             return chunk.level == key.level && chunk.first == key.first;
           });
  };
  return std::ranges::any_of(replays_, has);
}

void DivergentReplay::keep_unread(std::vector<broker::ChunkKey>& erased) {
  if (idle() && unread_chunks_.empty()) return;
  std::vector<broker::ChunkKey> kept;
  for (std::vector<broker::ChunkKey>* keys : {&erased, &unread_chunks_})
    std::erase_if(*keys, [&](const broker::ChunkKey& key) { return needs_chunk(key) && (kept.push_back(key), true); });
  erased.insert(erased.end(), unread_chunks_.begin(), unread_chunks_.end());
  unread_chunks_ = std::move(kept);
}

// Messages to repeat go before all that wait, the last one first, so that they keep their order.
void DivergentReplay::on_ended(QueueReplay& replay, ConfirmedPublisher::EndedPublishes ended, Instant now) {
  using enum ConfirmedPublisher::Outcome;
  for (auto one = ended.rbegin(); one != ended.rend(); ++one) {
    if (one->outcome == confirmed) {
      ++replay.confirmed;
    } else if (one->publish.rejections >= kRejectionsMax) {
      ++replay.lost;
    } else {
      // The queue may have the message even after a rejection: a broken link and silent mirrors cause one too.
      one->publish.redelivered = true;
      replay.pending.push_front(std::move(one->publish));
      if (one->outcome == rejected) replay.retry_at = now + kRetry_ms;
    }
  }
}

void DivergentReplay::on_reply(const broker::QueueEvent& event, Instant now) {
  for (QueueReplay& replay : replays_) on_ended(replay, replay.publisher.on_reply(event), now);
  next_publish_ms_ = std::min(next_publish_ms_, now);
}

void DivergentReplay::report(const QueueReplay& replay) {
  std::string text = fmt::format("recovery: queue '{}' in vhost '{}': {} divergent messages republished", replay.queue,
                                 replay.vhost, replay.confirmed);
  text += replay.owner.empty() ? " to its owner" : fmt::format(" to owner {}", replay.owner);
  if (replay.lost != 0) text += fmt::format("; {} rejected and lost", replay.lost);
  if (!replay.on_disk.empty()) text += fmt::format("; {} unreadable and lost", replay.on_disk.count());
  log_.push_back(std::move(text));
  finished_.push_back(
      {replay.vhost, replay.queue, replay.owner, replay.confirmed, replay.lost + replay.on_disk.count()});
}

std::vector<std::string> DivergentReplay::take_log() { return std::exchange(log_, {}); }
std::vector<cluster::DivergentReplayed> DivergentReplay::take_finished() { return std::exchange(finished_, {}); }

broker::PositionSet DivergentReplay::DivergentMessages::positions() const {
  std::vector<broker::PositionRange> all = on_disk.ranges();
  for (const ReplayMessage& message : messages) all.push_back({message.tag, message.tag});
  return broker::PositionSet::from_ranges(std::move(all));
}

void DivergentReplay::DivergentMessages::mark_all_redelivered() {
  for (ReplayMessage& message : messages) message.redelivered = true;
  for (Position& position : delivered_to) position = ~Position{0};
}

DivergentReplay::DivergentMessages find_divergent(const broker::QueueMessages& queue,
                                                  const broker::CatalogCounters& former, Position end, bool all) {
  const auto wanted = [&](Position position) {
    return position < end && (all || broker::is_epoch_of(former, broker::epoch_of(position)));
  };
  std::map<Position, DivergentReplay::ReplayMessage> found;
  DivergentReplay::DivergentMessages divergent;
  divergent.id = queue.ref().id;
  divergent.delivered_to = queue.meta().delivered;
  const auto take = [&](const broker::QueuedMessage& queued, bool with_client) {
    if (!wanted(queued.position)) return;
    const std::size_t level = broker::level_of(*queued.message, queue.levels());
    const bool marked = level < divergent.delivered_to.size() && queued.position <= divergent.delivered_to[level];
    const bool seen = with_client || queued.redelivered != 0 || marked;
    found.emplace(queued.position, DivergentReplay::ReplayMessage{queued.message, seen, queued.position});
  };
  queue.for_each_in_memory(take);
  std::vector<broker::PositionRange> there;
  const broker::PositionSet live = queue.positions().below(end);
  std::ranges::copy_if(live.ranges(), std::back_inserter(there),
                       [&](const auto& range) { return wanted(range.first); });
  std::vector<broker::PositionRange> in_memory;
  for (auto& [position, message] : found) {
    in_memory.push_back({position, position});
    divergent.messages.push_back(std::move(message));
  }
  divergent.on_disk = broker::PositionSet::from_ranges(std::move(there))
                          .without(broker::PositionSet::from_ranges(std::move(in_memory)));
  if (const broker::ChunkIndex* chunks = queue.chunks(); chunks != nullptr && !divergent.on_disk.empty())
    chunks->for_each([&](broker::Level level, Position first, const broker::ChunkIndex::Chunk& chunk) {
      if (chunk.stored && divergent.on_disk.intersects(first, chunk.last)) divergent.chunks.push_back({level, first});
    });
  std::ranges::sort(divergent.chunks, {}, &DivergentReplay::Chunk::first);
  return divergent;
}

}  // namespace warren::shard
