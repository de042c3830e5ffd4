#include "node/forced_recovery/divergent_replay.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/queue/storage/contents.hpp"

namespace warren::node {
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
  QueueReplay& line = replays_.emplace_back(QueueReplay{std::move(divergent.vhost), std::move(divergent.queue)});
  for (ReplayMessage& message : divergent.messages) line.pending.push_back(std::move(message));
  line.id = divergent.id;
  line.chunks.assign(divergent.chunks.begin(), divergent.chunks.end());
  line.on_disk = std::move(divergent.on_disk);
  line.delivered_to = std::move(divergent.delivered_to);
  next_publish_ms_ = 0;
}

void DivergentReplay::publish(const broker::Catalog& catalog, SessionRef publisher, Instant now,
                              std::vector<broker::AddressedCommand>& commands,
                              std::vector<broker::ChunkRequest>& loads) {
  next_publish_ms_ = kNever;
  for (QueueReplay& line : replays_) {
    publish(line, catalog, publisher, now, commands);
    if (!line.chunk_is_next() || std::exchange(line.is_reading, true)) continue;
    const Chunk& chunk = line.chunks.front();
    loads.push_back({{line.id, {}}, chunk.level, chunk.first, {}, false, true});
  }
  std::erase_if(replays_, [this](const QueueReplay& line) {
    if (!line.empty()) return false;
    return report(line), true;
  });
}

void DivergentReplay::publish(QueueReplay& line, const broker::Catalog& catalog, SessionRef publisher, Instant now,
                              std::vector<broker::AddressedCommand>& commands) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(line.vhost);
  const broker::QueueDefinition* queue = vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, line.queue);
  if (queue == nullptr) return drop(line);
  retry_timed_out(line, now);
  const broker::NodeDefinition* owner = catalog.node(queue->owner);
  if (owner != nullptr) line.owner = owner->name;
  // Publishes to an unreachable owner are rejected, and a message that is rejected kRejectionsMax times is lost.
  if (now >= line.retry_at && catalog.node_reachable(queue->owner)) {
    for (; !line.pending.empty() && !line.chunk_is_next() && line.in_flight.size() < kUnconfirmedMax;
         line.pending.pop_front()) {
      ReplayMessage& message = line.pending.front();
      const std::uint64_t sequence = ++last_sequence_;
      commands.push_back(
          {queue->ref, broker::Enqueue{message.message, publisher, kChannel, sequence, message.redelivered}});
      line.in_flight.emplace(sequence, InFlight{std::move(message), now});
    }
  }
  if (!line.in_flight.empty())
    next_publish_ms_ = std::min(next_publish_ms_, line.in_flight.begin()->second.sent_at + kConfirmTimeout_ms);
  const bool room = line.in_flight.size() < kUnconfirmedMax;
  if (!line.pending.empty() && !line.chunk_is_next() && room)
    next_publish_ms_ = std::min(next_publish_ms_, std::max(line.retry_at, now + kRetry_ms));
}

// Publishes again what is not confirmed in time.
void DivergentReplay::retry_timed_out(QueueReplay& line, Instant now) {
  const auto old = [now](const auto& one) { return one.second.sent_at + kConfirmTimeout_ms <= now; };
  auto late = std::find_if_not(line.in_flight.begin(), line.in_flight.end(), old);
  // The last ones first, so that they keep their order.
  while (late != line.in_flight.begin()) {
    retry(line, std::move((--late)->second.message));
    late = line.in_flight.erase(late);
  }
}

void DivergentReplay::drop(QueueReplay& line) {
  line.lost += line.pending.size() + line.in_flight.size() + line.on_disk.count();
  line.pending.clear();
  line.in_flight.clear();
  line.chunks.clear();
  line.on_disk = {};
}

void DivergentReplay::on_chunk_loaded(const broker::ChunkRequest& load,
                                      const std::vector<broker::StoredMessage>& messages, Instant now) {
  const auto reads = [&](const QueueReplay& line) {
    return line.is_reading && line.id == load.queue.id && !line.chunks.empty() &&
           line.chunks.front().level == load.level && line.chunks.front().first == load.first;
  };
  const auto line = std::ranges::find_if(replays_, reads);
  if (line == replays_.end()) return;
  add_chunk_messages(*line, load.level, messages);
  line->chunks.pop_front();
  line->is_reading = false;
  next_publish_ms_ = std::min(next_publish_ms_, now);
}

void DivergentReplay::add_chunk_messages(QueueReplay& line, broker::Level level,
                                         const std::vector<broker::StoredMessage>& messages) {
  const Position seen_to = level < line.delivered_to.size() ? line.delivered_to[level] : 0;
  std::vector<broker::PositionRange> found;
  for (const broker::StoredMessage& one : messages) {
    if (!line.on_disk.contains(one.position)) continue;
    found.push_back({one.position, one.position});
    ReplayMessage message{one.message, one.redelivered || one.position <= seen_to, 0, one.position};
    const auto at = std::ranges::upper_bound(line.pending, one.position, {}, &ReplayMessage::position);
    line.pending.insert(at, std::move(message));
  }
  line.on_disk = line.on_disk.without(broker::PositionSet::from_ranges(std::move(found)));
}

bool DivergentReplay::needs_chunk(const broker::ChunkKey& key) const {
  const auto has = [&](const QueueReplay& line) {
    return line.id == key.queue && std::ranges::any_of(line.chunks, [&](const Chunk& chunk) {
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

void DivergentReplay::retry(QueueReplay& line, ReplayMessage message) {
  // The queue may have the message even after a rejection: a broken link and silent mirrors cause one too.
  message.redelivered = true;
  line.pending.push_front(std::move(message));
}

void DivergentReplay::on_reply(const broker::QueueEvent& event, Instant now) {
  const auto* confirmed = std::get_if<broker::PublishConfirmed>(&event);
  const auto* rejected = std::get_if<broker::PublishRejected>(&event);
  if (confirmed == nullptr && rejected == nullptr) return;
  const std::uint64_t first = confirmed != nullptr ? confirmed->first : rejected->first;
  const std::uint64_t last = confirmed != nullptr ? confirmed->last : rejected->last;
  for (QueueReplay& line : replays_) {
    const auto begin = line.in_flight.lower_bound(first);
    const auto end = line.in_flight.upper_bound(last);
    // The last ones first, so that they keep their order.
    for (auto at = end; at != begin;) {
      InFlight& one = (--at)->second;
      if (confirmed != nullptr)
        ++line.confirmed;
      else if (++one.message.rejections >= kRejectionsMax)
        ++line.lost;
      else
        retry(line, std::move(one.message)), line.retry_at = now + kRetry_ms;
    }
    line.in_flight.erase(begin, end);
  }
  next_publish_ms_ = std::min(next_publish_ms_, now);
}

void DivergentReplay::report(const QueueReplay& line) {
  std::string text = fmt::format("recovery: queue '{}' in vhost '{}': {} divergent messages republished", line.queue,
                                 line.vhost, line.confirmed);
  text += line.owner.empty() ? " to its owner" : fmt::format(" to owner {}", line.owner);
  if (line.lost != 0) text += fmt::format("; {} rejected and lost", line.lost);
  if (!line.on_disk.empty()) text += fmt::format("; {} unreadable and lost", line.on_disk.count());
  log_.push_back(std::move(text));
  finished_.push_back({line.vhost, line.queue, line.owner, line.confirmed, line.lost + line.on_disk.count()});
}

std::vector<std::string> DivergentReplay::take_log() { return std::exchange(log_, {}); }
std::vector<DivergentReplayed> DivergentReplay::take_finished() { return std::exchange(finished_, {}); }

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

}  // namespace warren::node
