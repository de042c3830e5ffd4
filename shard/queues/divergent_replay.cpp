#include "shard/queues/divergent_replay.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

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
constexpr broker::ChannelRef kChannel{1, 1};

}  // namespace

void DivergentReplay::add(DivergentMessages divergent) {
  if (divergent.messages.empty() && divergent.on_disk.empty()) return;
  QueueReplay& replay = replays_.emplace_back(QueueReplay{std::move(divergent.vhost), std::move(divergent.queue)});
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
  std::erase_if(replays_, [this](const QueueReplay& replay) {
    if (!replay.empty()) return false;
    return report(replay), true;
  });
}

void DivergentReplay::publish(QueueReplay& replay, const broker::Catalog& catalog, SessionRef publisher, Instant now,
                              std::vector<broker::AddressedCommand>& commands) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(replay.vhost);
  const broker::QueueDefinition* queue = vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, replay.queue);
  if (queue == nullptr) return drop(replay);
  retry_timed_out(replay, now);
  const broker::NodeDefinition* owner = catalog.node(queue->owner);
  if (owner != nullptr) replay.owner = owner->name;
  // Publishes to an unreachable owner are rejected, and a message that is rejected kRejectionsMax times is lost.
  if (now >= replay.retry_at && catalog.node_reachable(queue->owner)) {
    for (; !replay.pending.empty() && !replay.chunk_is_next() && replay.in_flight.size() < kUnconfirmedMax;
         replay.pending.pop_front()) {
      ReplayMessage& message = replay.pending.front();
      const std::uint64_t sequence = ++last_sequence_;
      commands.push_back(
          {queue->ref, broker::Enqueue{message.message, publisher, kChannel, sequence, message.redelivered}});
      replay.in_flight.emplace(sequence, InFlight{std::move(message), now});
    }
  }
  if (!replay.in_flight.empty())
    next_publish_ms_ = std::min(next_publish_ms_, replay.in_flight.begin()->second.sent_at + kConfirmTimeout_ms);
  const bool room = replay.in_flight.size() < kUnconfirmedMax;
  if (!replay.pending.empty() && !replay.chunk_is_next() && room)
    next_publish_ms_ = std::min(next_publish_ms_, std::max(replay.retry_at, now + kRetry_ms));
}

// Publishes again what is not confirmed in time.
void DivergentReplay::retry_timed_out(QueueReplay& replay, Instant now) {
  const auto old = [now](const auto& one) { return one.second.sent_at + kConfirmTimeout_ms <= now; };
  auto late = std::find_if_not(replay.in_flight.begin(), replay.in_flight.end(), old);
  // The last ones first, so that they keep their order.
  while (late != replay.in_flight.begin()) {
    retry(replay, std::move((--late)->second.message));
    late = replay.in_flight.erase(late);
  }
}

void DivergentReplay::drop(QueueReplay& replay) {
  replay.lost += replay.pending.size() + replay.in_flight.size() + replay.on_disk.count();
  replay.pending.clear();
  replay.in_flight.clear();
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
    ReplayMessage message{one.message, one.redelivered || one.position <= seen_to, 0, one.position};
    const auto at = std::ranges::upper_bound(replay.pending, one.position, {}, &ReplayMessage::position);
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

void DivergentReplay::retry(QueueReplay& replay, ReplayMessage message) {
  // The queue may have the message even after a rejection: a broken link and silent mirrors cause one too.
  message.redelivered = true;
  replay.pending.push_front(std::move(message));
}

void DivergentReplay::on_reply(const broker::QueueEvent& event, Instant now) {
  const auto* confirmed = std::get_if<broker::PublishConfirmed>(&event);
  const auto* rejected = std::get_if<broker::PublishRejected>(&event);
  if (confirmed == nullptr && rejected == nullptr) return;
  const std::uint64_t first = confirmed != nullptr ? confirmed->first : rejected->first;
  const std::uint64_t last = confirmed != nullptr ? confirmed->last : rejected->last;
  for (QueueReplay& replay : replays_) {
    const auto begin = replay.in_flight.lower_bound(first);
    const auto end = replay.in_flight.upper_bound(last);
    // The last ones first, so that they keep their order.
    for (auto at = end; at != begin;) {
      InFlight& one = (--at)->second;
      if (confirmed != nullptr)
        ++replay.confirmed;
      else if (++one.message.rejections >= kRejectionsMax)
        ++replay.lost;
      else
        retry(replay, std::move(one.message)), replay.retry_at = now + kRetry_ms;
    }
    replay.in_flight.erase(begin, end);
  }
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
  for (const ReplayMessage& message : messages) all.push_back({message.position, message.position});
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
    found.emplace(queued.position, DivergentReplay::ReplayMessage{queued.message, seen, 0, queued.position});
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
