#include "shard/divergent/divergent_replay.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <variant>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/effective_settings.hpp"

namespace warren::shard {
namespace {

using manage::ReplayObstacle;

// Unconfirmed messages per queue.
constexpr std::size_t kUnconfirmedMax = 64;
constexpr std::size_t kReplaysPerStepMax = 16;
// An owner that has not confirmed a message by then may never do so.
constexpr Instant kConfirmTimeout_ms = 5000;
constexpr Instant kRetry_ms = 250;
// For a queue that dead-letters a copy of each message that it rejects.
constexpr Instant kSlowRetry_ms = 30'000;
constexpr Instant kDeclareRetry_ms = 1000;
// Sequence numbers begin with the time, so that a late confirm for a former process confirms nothing.
constexpr int kSequenceTimeShift = 20;

// A queue without a length limit is never full, so its rejections come from a congested link or a failover.
Instant retry_delay_ms(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const broker::QueueSettings settings = effective_settings(catalog, queue);
  const bool may_be_full = settings.max_length || settings.max_length_bytes;
  return may_be_full && settings.overflow == broker::Overflow::reject_publish_dlx ? kSlowRetry_ms : kRetry_ms;
}

bool is_deleted_when_unused(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  return queue.auto_delete || effective_settings(catalog, queue).expires_ms;
}

// The queue probably contains most messages of a whole replica already, because the winner or another replica has
// supplied them. Such duplicates must wait for room, instead of pushing confirmed messages out of a full queue.
broker::PublishOrigin origin_of(const broker::Catalog& catalog, const DivergentQueue& queue) {
  const bool is_whole_replica =
      queue.is_new || std::ranges::any_of(queue.epochs, [](const EpochSpan& span) { return !span.after; });
  return is_whole_replica && catalog.has_feature(kGuardedMoves) ? broker::PublishOrigin::moved
                                                                : broker::PublishOrigin::broker;
}

// Returns the chunk that has this message.
std::optional<broker::ChunkKey> find_chunk(const mirror::Mirror& messages, Position position) {
  for (std::size_t number = 0; number < messages.levels() && messages.chunks() != nullptr; ++number) {
    const auto priority = static_cast<broker::Priority>(number);
    if (const std::optional<Position> first = messages.chunks()->find_holding(priority, position))
      return broker::ChunkKey{messages.ref().id, priority, *first};
  }
  return std::nullopt;
}

// A delayed message waits for its whole delay again.
const broker::QueueDefinition* find_successor(const broker::Catalog& catalog, VhostId vhost,
                                              const broker::QueueDefinition& former) {
  return former.is_delayed() ? catalog.find_delayed_queue(vhost, former.name) : catalog.find_queue(vhost, former.name);
}

broker::DeclareQueue declaration_like(const broker::QueueDefinition& former, VhostId vhost, SessionRef by) {
  broker::QueueDefinition queue;
  queue.vhost = vhost;
  queue.name = former.name;
  queue.durable = former.durable;
  queue.auto_delete = former.auto_delete;
  queue.arguments = former.arguments;
  queue.controls = former.controls;
  queue.owner = by.node;
  queue.declared_on = by.shard;
  queue.type = former.type;
  // Clients may still declare the type that the queue had before a conversion.
  if (former.group->is_converted) queue.group.edit().is_converted = true;
  if (former.partitioning->count != 0) queue.partitioning.edit().count = former.partitioning->count;
  return {std::move(queue)};
}

}  // namespace

void DivergentReplay::add(HeldMessages& held, const Now& now, const HostEffects& effects) {
  // Erases chunks that recovery has found empty. They would return once the WAL no longer has their removals.
  messages_.remove(held, {}, now, effects.of_mirrors());
  if (held.count == 0) return release(held, effects);
  const std::uint32_t channel = ++last_channel_;
  const std::uint64_t sequence = static_cast<std::uint64_t>(now.wall_ms()) << kSequenceTimeShift;
  QueueReplay& replay =
      replays_.emplace(channel, QueueReplay{held, ConfirmedPublisher({channel, 1}, sequence)}).first->second;
  const broker::PositionSet positions = held.messages.positions();
  replay.unsent.assign(positions.ranges().begin(), positions.ranges().end());
  replay.window = kUnconfirmedMax;
  replay.result.vhost = held.queue.vhost;
  replay.result.queue = held.queue.definition.name;
  results_.log.push_back(
      fmt::format("recovery: queue '{}' in vhost '{}': {} divergent messages are waiting to be republished",
                  replay.result.queue, replay.result.vhost, held.count));
  schedule(channel, replay, 0);
}

void DivergentReplay::on_queue_changed(const broker::QueueDefinition& queue) {
  for (auto& [channel, replay] : replays_) {
    const HeldMessages& held = replay.held;
    if (held.obstacle != ReplayObstacle::no_queue || held.queue.definition.name != queue.name) continue;
    const broker::VhostDefinition* vhost = catalog_.find_vhost(held.queue.target_vhost(catalog_));
    if (vhost != nullptr && vhost->id == queue.vhost) schedule(channel, replay, 0);
  }
}

void DivergentReplay::schedule(std::uint32_t channel, QueueReplay& replay, Instant at) {
  due_.erase({std::exchange(replay.due_at, at), channel});
  if (at != kNever) due_.emplace(at, channel);
}

void DivergentReplay::step(const Now& now, std::vector<broker::AddressedCommand>& commands,
                           const HostEffects& effects) {
  for (std::size_t left = kReplaysPerStepMax; left > 0 && deadline() <= now.instant_ms; --left) {
    const std::uint32_t channel = due_.begin()->second;
    QueueReplay& replay = replays_.at(channel);
    const Instant next = step(replay, now, commands, effects);
    schedule(channel, replay, replay.held.count == 0 ? kNever : next);
    if (replay.held.count != 0) continue;
    report(replay);
    release(replay.held, effects);
    replays_.erase(channel);
  }
}

Instant DivergentReplay::step(QueueReplay& replay, const Now& now, std::vector<broker::AddressedCommand>& commands,
                              const HostEffects& effects) {
  HeldMessages& held = replay.held;
  messages_.remove(held, broker::PositionSet::from_ranges(std::exchange(replay.settled, {})), now,
                   effects.of_mirrors());
  if (held.count == 0) return kNever;
  ConfirmedPublisher::EndedPublishes overdue = replay.publisher.take_sent_until(now.instant_ms - kConfirmTimeout_ms);
  const bool has_timed_out = !overdue.empty();
  on_ended(replay, std::move(overdue), now.instant_ms);
  const broker::VhostDefinition* vhost = catalog_.find_vhost(held.queue.target_vhost(catalog_));
  const broker::QueueDefinition* queue =
      vhost == nullptr ? nullptr : find_successor(catalog_, vhost->id, held.queue.definition);
  if (queue == nullptr) return on_missing_target(replay, now, effects);
  replay.result.vhost = vhost->name;
  queue = &broker::partition_at(catalog_, *queue, held.queue.definition.partitioning->number);
  if (const broker::NodeDefinition* owner = catalog_.node(queue->owner)) replay.result.owner = owner->name;
  if (!catalog_.node_reachable(queue->owner)) {
    held.obstacle = ReplayObstacle::owner_away;
    return now.instant_ms + kRetry_ms;
  }
  // The mirror here cannot catch up while these messages have its positions, and the confirms of these messages may
  // need that very mirror for their majority. To end the deadlock, this node stops counting as a member until it has
  // caught up. With a short wait limit, the owner rejects the messages before they time out.
  const bool is_refused = replay.rejected_since <= now.instant_ms - kConfirmTimeout_ms;
  if (is_refused) replay.rejected_since = kNever;
  const bool is_stuck = has_timed_out || (is_refused && !contains(queue->in_sync, self_.node));
  if (is_stuck && queue->has_members() && queue->mirrored_by(self_.node) && has_majority(catalog_, *queue))
    effects.proposals.push_back(
        {{},
         {},
         broker::SetMember{.queue = queue->ref.id, .node = self_.node, .is_member = true, .joins_again = true}});
  if (held.obstacle != ReplayObstacle::rejected) held.obstacle = ReplayObstacle::none;
  return publish(replay, *queue, now.instant_ms, commands, effects.loads);
}

// No queue has the name. A durable queue is always declared again: whoever deleted it did not know of these messages.
// Any other queue has ended with its generation, and its messages are dropped.
Instant DivergentReplay::on_missing_target(QueueReplay& replay, const Now& now, const HostEffects& effects) {
  HeldMessages& held = replay.held;
  const broker::QueueDefinition& former = held.queue.definition;
  const broker::VhostDefinition* vhost = catalog_.find_vhost(held.queue.target_vhost(catalog_));
  if (!former.survives_restart()) {
    removals_.record(broker::RemovalReason::divergent_discarded, former, held.queue.vhost, held.count);
    replay.result.lost += held.count;
    replay.result.owner.clear();
    messages_.remove(held, held.messages.positions(), now, effects.of_mirrors());
    return kNever;
  }
  held.obstacle = vhost == nullptr ? ReplayObstacle::no_vhost : ReplayObstacle::no_queue;
  // Two kinds of queue are not declared here, and wait for their application. A delayed exchange without its bindings
  // would drop the messages. A queue whose arguments an older version has not stored would lack its limits and its
  // dead-letter exchange, and refuse the application's own declaration.
  if (vhost != nullptr && !former.is_delayed() && !former.lacks_arguments)
    effects.proposals.push_back({{}, {}, declaration_like(former, vhost->id, self_)});
  return now.instant_ms + kDeclareRetry_ms;
}

Instant DivergentReplay::publish(QueueReplay& replay, const broker::QueueDefinition& queue, Instant now,
                                 std::vector<broker::AddressedCommand>& commands,
                                 std::vector<broker::ChunkRequest>& loads) {
  // Even during a long pause, the replay looks every second whether the queue was deleted.
  if (now < replay.retry_at) return std::min(replay.retry_at, now + kDeclareRetry_ms);
  // Like a client, the replay declares the queue before it publishes. Otherwise a queue that this side has long found
  // unused would be deleted just after it has confirmed the messages.
  bool must_declare = is_deleted_when_unused(catalog_, queue);
  while (replay.publisher.unconfirmed() < replay.window) {
    std::optional<ConfirmedPublisher::Publish> next = take_next(replay, loads);
    if (!next) break;
    if (std::exchange(must_declare, false))
      commands.push_back({queue.ref, broker::Inspect{.session = self_, .channel = {}, .declared = true}});
    next->origin = origin_of(catalog_, replay.held.queue);
    replay.publisher.publish(self_, queue, *std::move(next), now, commands);
  }
  return replay.publisher.unconfirmed() == 0 ? kNever : replay.publisher.oldest_sent_at() + kConfirmTimeout_ms;
}

std::optional<ConfirmedPublisher::Publish> DivergentReplay::take_next(QueueReplay& replay,
                                                                      std::vector<broker::ChunkRequest>& loads) {
  if (!replay.repeats.empty()) return std::move(replay.repeats.extract(replay.repeats.begin()).mapped());
  const mirror::Mirror& messages = replay.held.messages;
  while (!replay.unsent.empty() && !replay.reading) {
    const Position position = replay.unsent.front().first;
    broker::MessageRef message;
    if (auto loaded = replay.loaded.extract(position)) message = std::move(loaded.mapped());
    messages.for_each_in_memory(position, position, [&](Position, const broker::MessageRef& found) {
      message = found;
      return false;
    });
    if (!message) replay.reading = find_chunk(messages, position);
    if (replay.reading) {
      loads.push_back({.queue = messages.ref(),
                       .priority = replay.reading->priority,
                       .first = replay.reading->first,
                       .purpose = broker::ForReplay{}});
      break;
    }
    if (replay.unsent.front().first++ == replay.unsent.front().last) replay.unsent.pop_front();
    if (message) return ConfirmedPublisher::Publish{std::move(message), true, position};
  }
  return std::nullopt;
}

void DivergentReplay::on_chunk_loaded(const broker::ChunkRequest& load,
                                      const std::vector<broker::StoredMessage>& messages) {
  const broker::ChunkKey key{load.queue.id, load.priority, load.first};
  const auto found = std::ranges::find_if(replays_, [&](const auto& entry) { return entry.second.reading == key; });
  if (found == replays_.end()) return;
  QueueReplay& replay = found->second;
  replay.reading.reset();
  const broker::ChunkIndex& chunks = *replay.held.messages.chunks();
  const Position next = replay.unsent.front().first;
  for (const broker::StoredMessage& one : messages)
    if (one.position >= next && chunks.find_holding(load.priority, one.position))
      replay.loaded.emplace(one.position, one.message);
  // The index has these messages, but the read has not returned them: they are lost to damage.
  const Position last = chunks.last_of(load.priority, load.first);
  for (Position position = next; position <= last; ++position) {
    if (!chunks.find_holding(load.priority, position) || replay.loaded.contains(position)) continue;
    replay.settled.push_back({position, position});
    removals_.record(broker::RemovalReason::damaged, replay.held.queue.definition, replay.held.queue.vhost, 1);
    ++replay.result.lost;
  }
  schedule(found->first, replay, 0);
}

void DivergentReplay::on_reply(const broker::QueueEvent& event, Instant now) {
  const auto* confirmed = std::get_if<broker::PublishConfirmed>(&event);
  const auto* rejected = std::get_if<broker::PublishRejected>(&event);
  if (confirmed == nullptr && rejected == nullptr) return;
  const auto found = replays_.find((confirmed != nullptr ? confirmed->channel : rejected->channel).serial);
  if (found == replays_.end()) return;
  on_ended(found->second, found->second.publisher.on_reply(event), now);
  schedule(found->first, found->second, std::min(found->second.due_at, now));
}

void DivergentReplay::on_ended(QueueReplay& replay, ConfirmedPublisher::EndedPublishes ended, Instant now) {
  using enum ConfirmedPublisher::Outcome;
  for (ConfirmedPublisher::EndedPublish& one : ended) {
    const Position position = one.publish.tag;
    // A confirm does not count if the queue is gone by now: its deletion has not waited for these messages.
    const broker::QueueDefinition* queue = catalog_.queue(one.queue);
    if (one.outcome == confirmed && queue != nullptr) {
      replay.settled.push_back({position, position});
      ++replay.result.messages;
      replay.rejected_since = kNever;
      replay.window = std::min(replay.window + 1, kUnconfirmedMax);
      // A confirm waits for the disk, so it can follow the rejection of a later message.
      if (replay.retry_at <= now) replay.held.obstacle = ReplayObstacle::none;
      continue;
    }
    replay.repeats.emplace(position, std::move(one.publish));
    if (one.outcome != rejected || queue == nullptr) continue;
    // A rejected message may still be in a queue with mirrors, so each attempt may add a duplicate. Only one at a time
    // is tried until the queue confirms again.
    replay.window = 1;
    replay.rejected_since = std::min(replay.rejected_since, now);
    replay.held.obstacle = ReplayObstacle::rejected;
    if (replay.retry_at <= now) replay.retry_at = now + retry_delay_ms(catalog_, *queue);
  }
}

void DivergentReplay::report(const QueueReplay& replay) {
  const cluster::DivergentReplayed& result = replay.result;
  std::string text = fmt::format("recovery: queue '{}' in vhost '{}': {} divergent messages republished", result.queue,
                                 result.vhost, result.messages);
  if (result.owner.empty())
    text += fmt::format("; {} dropped, because the queue no longer exists", result.lost);
  else
    text += fmt::format(" to owner {}", result.owner);
  if (!result.owner.empty() && result.lost != 0) text += fmt::format("; {} unreadable and lost", result.lost);
  results_.log.push_back(std::move(text));
  results_.finished.push_back(result);
}

void DivergentReplay::release(HeldMessages& held, const HostEffects& effects) {
  const DivergentQueue queue = held.queue;
  messages_.erase(held);
  if (!queue.definition.survives_restart() || messages_.needs_record(queue)) return;
  obsolete_.push_back({queue.key, effects.wal.touched().empty() ? effects.next_write - 1 : effects.next_write});
}

DivergentReplay::Results DivergentReplay::take_results(std::uint64_t durable_write) {
  for (; !obsolete_.empty() && obsolete_.front().write <= durable_write; obsolete_.pop_front())
    results_.obsolete_keys.push_back(std::move(obsolete_.front().key));
  return std::exchange(results_, {});
}

}  // namespace warren::shard
