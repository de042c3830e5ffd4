#include "shard/queues/dead_letter_publisher.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "amqp/properties.hpp"
#include "broker/queue/dead_letter.hpp"
#include "broker/queue/state/dead_messages.hpp"

namespace warren::shard {
namespace {

using broker::AddressedCommand;
using broker::QueueDefinition;

constexpr broker::ChannelRef kConfirmChannel{1, 1};
// A target queue that rejects dead letters gets one after the first delay, then after twice as long, and so on.
constexpr Instant kBacklogDelayMin_ms = 50;
constexpr Instant kBacklogDelayMax_ms = 2000;
// Each confirm lets this many waiting dead letters go.
constexpr std::size_t kSentPerConfirm = 2;

}  // namespace

template <class Visit>
void DeadLetterPublisher::route(const broker::DeadLetter& letter, const broker::DeadLetterTarget& target,
                                const Now& now, Rng& rng, DeadLetterEffects effects, Visit&& visit) {
  const QueueDefinition* source = catalog_.queue(letter.queue);
  const broker::Exchange* exchange =
      source == nullptr ? nullptr : catalog_.find_exchange(source->vhost, target.exchange);
  if (exchange == nullptr) return;
  const std::vector<std::string> keys = broker::dead_letter_keys(*letter.message, target);
  const broker::MessageRef message =
      broker::make_dead_letter(*letter.message, source->name, letter.reason, target, now.wall_s);
  amqp::PropertiesView properties;
  amqp::scan_properties(message->properties(), properties);
  const std::vector<std::string_view> more_keys(keys.begin() + 1, keys.end());
  for (const QueueRef& queue : router_.route(*exchange, keys.front(), {more_keys, &properties}, rng)) {
    const QueueDefinition* to = catalog_.queue(queue.id);
    const bool cycle = letter.reason != broker::DeathReason::rejected && to != nullptr &&
                       broker::is_dead_letter_cycle(*message, to->name);
    if (to != nullptr && !cycle) visit(message, *to);
  }
  for (const ExchangeId history : router_.history_exchanges()) effects.history.push_back({history, message});
}

void DeadLetterPublisher::publish_at_most_once(const broker::DeadLetter& letter, const broker::DeadLetterTarget& target,
                                               const Now& now, Rng& rng, DeadLetterEffects effects) {
  route(letter, target, now, rng, effects, [&](const broker::MessageRef& message, const QueueDefinition& to) {
    effects.queue_commands.push_back({to.ref, broker::Enqueue{message, {}, {}, 0}});
  });
}

void DeadLetterPublisher::publish_at_least_once(const broker::Delivery& dead, const broker::DeadLetterTarget* target,
                                                const Now& now, Rng& rng, DeadLetterEffects effects) {
  Letter letter{dead.queue, dead.position, dead.channel};
  std::vector<const QueueDefinition*> durable;
  const auto reason = static_cast<broker::DeathReason>(dead.channel.number);
  if (target != nullptr)
    route({dead.message, dead.queue.id, reason}, *target, now, rng, effects,
          [&](const broker::MessageRef& message, const QueueDefinition& to) {
            if (!to.survives_restart())
              return effects.queue_commands.push_back({to.ref, broker::Enqueue{message, {}, {}, 0, dead.redelivered}});
            letter.message = message;
            durable.push_back(&to);
          });
  if (durable.empty()) return ack(letter, effects.queue_commands);
  letter.unconfirmed = static_cast<std::uint32_t>(durable.size());
  bytes_ += letter.message->footprint_bytes();
  const LetterId id = ++last_letter_;
  letters_.emplace(id, std::move(letter));
  for (const QueueDefinition* to : durable) {
    if (backlogs_.contains(to->ref.id))
      defer(to->ref.id, id, dead.redelivered, now.instant_ms);
    else
      send(id, *to, dead.redelivered, effects.queue_commands);
  }
}

void DeadLetterPublisher::send(LetterId id, const QueueDefinition& target, bool repeated,
                               std::vector<AddressedCommand>& queue_commands) {
  sent_.emplace(++last_sequence_, SentLetter{id, target.ref.id, target.owner, {}, repeated});
  queue_commands.push_back(
      {target.ref, broker::Enqueue{letters_.at(id).message, self_, kConfirmChannel, last_sequence_, repeated}});
}

// ---- confirms and rejections ----

void DeadLetterPublisher::on_reply(const broker::QueueEvent& event, Instant now,
                                   std::vector<AddressedCommand>& queue_commands) {
  const auto* confirmed = std::get_if<broker::PublishConfirmed>(&event);
  const auto* rejected = std::get_if<broker::PublishRejected>(&event);
  if (confirmed == nullptr && rejected == nullptr) return;
  const std::uint64_t first = confirmed != nullptr ? confirmed->first : rejected->first;
  const std::uint64_t last = confirmed != nullptr ? confirmed->last : rejected->last;
  // The loop below may send more, with higher numbers.
  std::vector<SentLetter> finished;
  for (auto at = sent_.lower_bound(first); at != sent_.end() && at->first <= last; at = sent_.erase(at))
    finished.push_back(at->second);
  for (const SentLetter& sent : finished) {
    if (confirmed != nullptr)
      on_confirmed(sent, now, queue_commands);
    else
      defer(sent.target, sent.letter, sent.repeated || may_have_stored(sent), now);
  }
}

// A former owner may have forwarded a message that it rejects. An owner whose mirrors do not respond rejects messages
// that it has stored.
bool DeadLetterPublisher::may_have_stored(const SentLetter& rejected) const {
  const QueueDefinition* target = catalog_.queue(rejected.target);
  return rejected.former_owner || (target != nullptr && !target->mirrors.empty());
}

void DeadLetterPublisher::on_confirmed(const SentLetter& sent, Instant now,
                                       std::vector<AddressedCommand>& queue_commands) {
  finish(sent.letter, true, queue_commands);
  const auto backlog = backlogs_.find(sent.target);
  if (backlog == backlogs_.end()) return;
  if (backlog->second.deferred.empty()) return (void)backlogs_.erase(backlog);
  backlog->second.delay = kBacklogDelayMin_ms;
  backlog->second.due = now + kBacklogDelayMin_ms;
  next_due_ = std::min(next_due_, backlog->second.due);
  send_deferred(sent.target, kSentPerConfirm, queue_commands);
}

void DeadLetterPublisher::finish(LetterId id, bool complete, std::vector<AddressedCommand>& queue_commands) {
  const auto letter = letters_.find(id);
  letter->second.incomplete |= !complete;
  if (--letter->second.unconfirmed != 0) return;
  bytes_ -= letter->second.message->footprint_bytes();
  if (!letter->second.incomplete) ack(letter->second, queue_commands);
  letters_.erase(letter);
}

// Merges acks of adjacent positions.
void DeadLetterPublisher::ack(const Letter& letter, std::vector<AddressedCommand>& queue_commands) {
  constexpr SessionRef kSession{broker::kDeadLetterSession, {}, 0};
  auto* last = queue_commands.empty() ? nullptr : std::get_if<broker::Ack>(&queue_commands.back().command);
  if (last != nullptr && queue_commands.back().to == letter.source && last->session == kSession &&
      last->last + 1 == letter.position) {
    last->last = letter.position;
    return;
  }
  queue_commands.push_back({letter.source, broker::Ack{kSession, letter.channel, letter.position, letter.position,
                                                       broker::AckOutcome::acked}});
}

// ---- target queues that do not confirm ----

void DeadLetterPublisher::defer(QueueId target, LetterId id, bool repeated, Instant now) {
  const auto [at, is_new] = backlogs_.try_emplace(target);
  Backlog& backlog = at->second;
  if (is_new) backlog.delay = kBacklogDelayMin_ms;
  if (backlog.due == kNever) backlog.due = now + backlog.delay;
  backlog.deferred.emplace(id, repeated);
  next_due_ = std::min(next_due_, backlog.due);
}

template <class Lost>
void DeadLetterPublisher::defer_unconfirmed(Instant now, Lost&& lost) {
  for (auto at = sent_.begin(); at != sent_.end();) {
    const auto one = at++;
    if (!lost(one->second)) continue;
    const SentLetter sent = one->second;
    sent_.erase(one);
    defer(sent.target, sent.letter, true, now);
    backlogs_.at(sent.target).due = next_due_ = now;
  }
}

void DeadLetterPublisher::on_peer_reset(NodeId node, Instant now) {
  defer_unconfirmed(now, [node](const SentLetter& sent) { return sent.owner == node || sent.former_owner == node; });
}

void DeadLetterPublisher::on_node_restart(NodeId node, Instant now) {
  defer_unconfirmed(now, [node](const SentLetter& sent) { return sent.owner == node && sent.former_owner; });
}

void DeadLetterPublisher::on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed, Instant now) {
  if (letters_.empty()) return;
  const auto move_of = [&](QueueId id) { return std::ranges::find(moves, id, &broker::OwnerChanged::queue); };
  // A single former owner that runs forwards what it did not accept. After several moves the outcome is unknown.
  const auto is_forwarded = [&](const SentLetter& sent, const broker::OwnerChanged& move) {
    const bool runs = move.from == self_.node || catalog_.node_running(move.from);
    return !missed && runs && move.from != move.to && move.from == sent.owner && !sent.former_owner;
  };
  defer_unconfirmed(now, [&](SentLetter& sent) {
    const auto move = move_of(sent.target);
    if (move == moves.end()) return false;
    if (!is_forwarded(sent, *move)) return true;
    sent.former_owner = std::exchange(sent.owner, move->to);
    return false;
  });
  for (auto& [id, letter] : letters_) letter.source_moved |= move_of(letter.source.id) != moves.end();
}

void DeadLetterPublisher::publish_due(Instant now, std::vector<AddressedCommand>& queue_commands) {
  if (next_due_ > now) return;
  std::vector<QueueId> due;
  for (const auto& [target, backlog] : backlogs_)
    if (backlog.due <= now) due.push_back(target);
  for (const QueueId target : due) {
    Backlog& backlog = backlogs_.at(target);
    if (backlog.deferred.empty()) {  // the last confirm is late
      backlog.due = kNever;
      continue;
    }
    backlog.due = now + backlog.delay;
    backlog.delay = std::min(2 * backlog.delay, kBacklogDelayMax_ms);
    send_deferred(target, 1, queue_commands);
  }
  next_due_ = kNever;
  for (const auto& [target, backlog] : backlogs_) next_due_ = std::min(next_due_, backlog.due);
}

// Sends the oldest first. Nothing waits for a target queue that was deleted.
void DeadLetterPublisher::send_deferred(QueueId target, std::size_t count,
                                        std::vector<AddressedCommand>& queue_commands) {
  const QueueDefinition* queue = catalog_.queue(target);
  if (queue != nullptr && queue->owner != self_.node && !catalog_.node_reachable(queue->owner)) return;
  const auto backlog = backlogs_.find(target);
  std::map<LetterId, bool>& waiting = backlog->second.deferred;
  while (!waiting.empty() && (count != 0 || queue == nullptr)) {
    const auto [id, repeated] = *waiting.begin();
    waiting.erase(waiting.begin());
    if (queue == nullptr || letters_.at(id).source_moved) {
      finish(id, queue == nullptr, queue_commands);
      continue;
    }
    send(id, *queue, repeated, queue_commands);
    --count;
  }
  if (queue == nullptr) backlogs_.erase(backlog);
}

}  // namespace warren::shard
