#include "shard/queues/dead_letter_publisher.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/dead_letter.hpp"
#include "broker/queue/fifo/dead_messages.hpp"

namespace warren::shard {
namespace {

using broker::AddressedCommand;
using broker::QueueDefinition;
using broker::RemovalReason;
using Outcome = DeadLetterAttempt::Outcome;

// A target queue that rejects dead letters gets one after the first delay, then after twice as long, and so on.
constexpr Instant kBacklogDelayMin_ms = 50;
constexpr Instant kBacklogDelayMax_ms = 2000;
// Each confirm lets this many waiting dead letters go.
constexpr std::size_t kSentPerConfirm = 2;

// Whether the other members may have continued without this node, and changed definitions that it does not know.
bool is_without_majority(const broker::Catalog& catalog) {
  std::size_t reachable = 0;
  catalog.for_each_node(
      [&](const broker::NodeDefinition& node) { reachable += catalog.node_reachable(node.id) ? 1 : 0; });
  return 2 * reachable <= catalog.node_count();
}

// Whether the nodes that this one does not reach may be running, and are enough to change definitions.
bool may_others_continue(const broker::Catalog& catalog) {
  std::size_t others = 0;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    others += (node.running || node.may_return) && !catalog.node_reachable(node.id) ? 1 : 0;
  });
  return 2 * others >= catalog.node_count();
}

// Whether a definition is missing without which no dead letter for this target reaches a queue, whatever its keys.
bool is_undefined(const broker::Catalog& catalog, VhostId vhost, const broker::DeadLetterTarget& target) {
  const broker::Exchange* exchange = catalog.find_exchange(vhost, target.exchange);
  if (exchange == nullptr) return true;
  if (exchange->is_default()) return target.routing_key && catalog.find_queue(vhost, *target.routing_key) == nullptr;
  return exchange->outgoing.empty() && catalog.alternate_of(*exchange) == nullptr;
}

}  // namespace

std::optional<DeadLetterPublisher::Route> DeadLetterPublisher::route(const broker::DeadLetter& letter,
                                                                     const DeadLetterSource& source, const Now& now,
                                                                     Rng& rng, DeadLetterEffects effects) {
  const broker::DeadLetterTarget& target = source.target;
  const broker::Exchange* exchange = catalog_.find_exchange(source.vhost, target.exchange);
  if (exchange == nullptr) return Route();
  Route found{broker::make_dead_letter(*letter.message, source.queue_name, letter.reason, target, now.wall_s)};
  const auto queues = effects.route.find(router_, *exchange, found.message,
                                         broker::dead_letter_keys(*letter.message, target), rng, effects.work);
  if (!queues) return std::nullopt;
  std::set<std::string> cycle_queues;
  if (letter.reason != broker::DeathReason::rejected) cycle_queues = broker::cycle_queues(*found.message);
  const bool is_overlong = broker::has_overlong_history(*found.message);
  for (const QueueRef& queue : *queues) {
    const QueueDefinition* to = catalog_.queue(queue.id);
    if (to == nullptr) continue;
    if (is_overlong || (!to->is_delayed() && cycle_queues.contains(to->name)))
      ++found.cycles;
    else
      found.queues.push_back(to);
  }
  for (const ExchangeId history : router_.history_exchanges()) found.histories.push_back(history);
  return found;
}

DeadLetterAttempt DeadLetterPublisher::begin_publish(const std::optional<Route>& found,
                                                     const DeadLetterEffects& effects) {
  if (!found) return {Outcome::searching};
  if (effects.is_busy != nullptr)
    for (const QueueDefinition* to : found->queues)
      if ((*effects.is_busy)(to->ref.id)) return {Outcome::held, to->ref.id};
  for (const ExchangeId history : found->histories) effects.history.push_back({history, found->message});
  return {};
}

// A dead letter has no client that could publish it again, so it is also kept where a client's message is dropped: the
// other node of a pair may continue too, and declare the target or bind it for this key. But many kept messages hold up
// those with other keys. That must not last for as long as one of two nodes is stopped, so when that node counts as
// ended, messages are kept only if no key has a route.
bool DeadLetterPublisher::must_keep(QueueId source, const broker::DeadLetterTarget& target, Instant now) const {
  if (target.is_mandatory) return true;
  const QueueDefinition* queue = catalog_.queue(source);
  if (queue == nullptr) return false;
  if (!catalog_.standing().allows(broker::Activity::drop, now)) return true;
  if (!is_without_majority(catalog_)) return false;
  return may_others_continue(catalog_) || is_undefined(catalog_, queue->vhost, target);
}

void DeadLetterPublisher::record_undelivered(QueueId source, const Route& route) {
  if (route.cycles != 0)
    removals_.record(RemovalReason::dead_letter_cycle, source, route.cycles);
  else if (route.queues.empty())
    removals_.record(RemovalReason::dead_letter_unroutable, source);
}

void DeadLetterPublisher::record_unconfirmed(const ConfirmedPublisher::EndedPublishes& ended) {
  for (const ConfirmedPublisher::EndedPublish& one : ended)
    if (one.outcome != ConfirmedPublisher::Outcome::confirmed)
      removals_.record(RemovalReason::dead_letter_unconfirmed, one.queue);
}

DeadLetterAttempt DeadLetterPublisher::publish_at_most_once(const broker::DeadLetter& letter,
                                                            const DeadLetterSource& source, const Now& now, Rng& rng,
                                                            DeadLetterEffects effects) {
  std::optional<Route> found = route(letter, source, now, rng, effects);
  const DeadLetterAttempt attempt = begin_publish(found, effects);
  if (attempt.outcome != Outcome::done) return attempt;
  // A cycle ends only when a letter returns to a queue in which it has died. Among n queues that takes n! letters.
  if (effects.is_overflowing && letter.message->traits().recent_deaths != 0 && found->queues.size() > 1)
    found->cycles += std::exchange(found->queues, {}).size();
  record_undelivered(letter.queue, *found);
  for (const QueueDefinition* to : found->queues)
    once_publisher_.publish_once(self_, *to, {.message = found->message, .route = catalog_.route_basis(now.instant_ms)},
                                 now.instant_ms, effects.queue_commands);
  return attempt;
}

DeadLetterAttempt DeadLetterPublisher::publish_at_least_once(const broker::Delivery& dead,
                                                             const std::shared_ptr<const DeadLetterSource>& source,
                                                             const Now& now, Rng& rng, DeadLetterEffects effects) {
  const QueueDefinition* queue = catalog_.queue(dead.queue.id);
  if (queue != nullptr && queue->is_delayed()) return publish_delayed(dead, *queue, now.instant_ms, rng, effects);
  if (dead.consumer == broker::kRecalledDead) {
    publish_recalled(dead, now.instant_ms, effects.queue_commands);
    return {};
  }
  const auto reason = static_cast<broker::DeathReason>(dead.channel.number);
  if (source == nullptr) {
    removals_.record(removal_reason(reason), dead.queue.id);
    ack({dead.queue, dead.position, dead.channel}, effects.queue_commands);
    return {};
  }
  const std::optional<Route> found = route({dead.message, dead.queue.id, reason}, *source, now, rng, effects);
  // The letter can wait in the backlog of a durable target queue, which does not hold up the letters behind it.
  const auto is_busy = [&](QueueId id) { return effects.is_busy != nullptr && (*effects.is_busy)(id); };
  const BusyTargets holds_line = [&](QueueId id) { return is_busy(id) && !catalog_.queue(id)->survives_restart(); };
  DeadLetterEffects checked = effects;
  if (effects.is_busy != nullptr) checked.is_busy = &holds_line;
  const DeadLetterAttempt attempt = begin_publish(found, checked);
  if (attempt.outcome != Outcome::done) return attempt;
  for (const QueueDefinition* to : found->queues)
    if (is_busy(to->ref.id)) backlog_of(to->ref.id, now.instant_ms);
  publish_routed(dead, source, *found, now, effects);
  return attempt;
}

void DeadLetterPublisher::publish_routed(const broker::Delivery& dead,
                                         const std::shared_ptr<const DeadLetterSource>& from, const Route& found,
                                         const Now& now, DeadLetterEffects effects) {
  const QueueId source = dead.queue.id;
  Letter letter{dead.queue, dead.position, dead.channel};
  if (found.queues.empty() && must_keep(source, from->target, now.instant_ms)) {
    removals_.record_kept(found.cycles != 0 ? RemovalReason::dead_letter_cycle : RemovalReason::dead_letter_unroutable,
                          source);
    return ack(letter, effects.queue_commands, broker::AckOutcome::undelivered);
  }
  record_undelivered(source, found);
  letter.message = found.message;
  letter.route = catalog_.route_basis(now.instant_ms);
  std::vector<const QueueDefinition*> durable;
  for (const QueueDefinition* to : found.queues)
    if (to->survives_restart())
      durable.push_back(to);
    else
      once_publisher_.publish_once(self_, *to,
                                   {.message = found.message, .redelivered = dead.redelivered, .route = letter.route},
                                   now.instant_ms, effects.queue_commands);
  if (durable.empty()) return ack(letter, effects.queue_commands);
  letter.unconfirmed = static_cast<std::uint32_t>(durable.size());
  letter.origin = from;
  letter.vhost = from->vhost;
  letter.footprint_bytes = static_cast<std::uint32_t>(letter.message->footprint_bytes());
  letter.died_at_s = now.wall_s;
  bytes_.add(letter.vhost, letter.footprint_bytes);
  const LetterId id = ++last_letter_;
  letters_.emplace(id, std::move(letter));
  for (const QueueDefinition* to : durable) {
    if (backlogs_.contains(to->ref.id))
      defer(to->ref.id, id, dead.redelivered, now.instant_ms);
    else
      send(id, *to, dead.redelivered, now.instant_ms, effects.queue_commands);
  }
}

void DeadLetterPublisher::send(LetterId id, const QueueDefinition& target, bool repeated, Instant now,
                               std::vector<AddressedCommand>& queue_commands) {
  const Letter& letter = letters_.at(id);
  publisher_.publish_unkept(self_, target,
                            {.message = letter.message, .redelivered = repeated, .tag = id, .route = letter.route}, now,
                            queue_commands);
}

// ---- confirms and rejections ----

void DeadLetterPublisher::on_reply(const broker::QueueEvent& event, Instant now,
                                   std::vector<AddressedCommand>& queue_commands) {
  record_unconfirmed(once_publisher_.on_reply(event));
  for (const auto& [publish, target, outcome] : publisher_.on_reply(event)) {
    end_resend(target, publish.tag);
    if (outcome == ConfirmedPublisher::Outcome::confirmed) {
      on_confirmed(target, publish.tag, now, queue_commands);
      continue;
    }
    // An owner whose mirrors do not respond rejects messages that it has stored.
    const QueueDefinition* queue = catalog_.queue(target);
    defer(target, publish.tag, publish.redelivered || (queue != nullptr && !queue->mirrors.empty()), now);
  }
}

void DeadLetterPublisher::on_confirmed(QueueId target, LetterId id, Instant now,
                                       std::vector<AddressedCommand>& queue_commands) {
  finish(id, true, queue_commands);
  const auto backlog = backlogs_.find(target);
  if (backlog == backlogs_.end()) return;
  if (!backlog->second.has_letters()) {
    backlogs_.erase(backlog);
    return;
  }
  backlog->second.delay = kBacklogDelayMin_ms;
  backlog->second.due = now + kBacklogDelayMin_ms;
  next_due_ = std::min(next_due_, backlog->second.due);
  send_deferred(target, kSentPerConfirm, now, queue_commands);
}

void DeadLetterPublisher::on_target_gone(QueueId target, LetterId id, std::vector<AddressedCommand>& queue_commands) {
  Letter& letter = letters_.at(id);
  letter.needs_new_route = catalog_.explain_absence(letter.route) == broker::Absence::unknown;
  if (!letter.needs_new_route) removals_.record(RemovalReason::queue_gone, target);
  finish(id, !letter.needs_new_route, queue_commands);
}

void DeadLetterPublisher::finish(LetterId id, bool complete, std::vector<AddressedCommand>& queue_commands) {
  const auto letter = letters_.find(id);
  letter->second.incomplete |= !complete;
  if (--letter->second.unconfirmed != 0) return;
  const std::optional<Due>& due = letter->second.due;
  if (due && !due->refused.empty()) return schedule_retry(id);
  if (due && due->is_kept) kept_weight_ -= broker::due_weight(*letter->second.message);
  if (letter->second.is_aside) aside_bytes_.remove(letter->second.vhost, kAsideRecordBytes);
  if (!letter->second.message) {
    if (!letter->second.source_moved) aside_.erase({letter->second.source.id, letter->second.position});
  } else if (!due) {
    bytes_.remove(letter->second.vhost, letter->second.footprint_bytes);
    if (letter->second.is_aside) kept_aside_bytes_ -= letter->second.footprint_bytes;
  }
  if (letter->second.needs_new_route && !letter->second.source_moved)
    ack(letter->second, queue_commands, broker::AckOutcome::undelivered);
  else if (!letter->second.incomplete)
    ack(letter->second, queue_commands);
  letters_.erase(letter);
}

// Merges acks of adjacent positions.
void DeadLetterPublisher::ack(const Letter& letter, std::vector<AddressedCommand>& queue_commands,
                              broker::AckOutcome outcome) {
  constexpr SessionRef kSession{broker::kDeadLetterSession, {}, 0};
  auto* last = queue_commands.empty() ? nullptr : std::get_if<broker::Ack>(&queue_commands.back().command);
  if (last != nullptr && queue_commands.back().to == letter.source && last->session == kSession &&
      last->outcome == outcome && last->last + 1 == letter.position) {
    last->last = letter.position;
    return;
  }
  queue_commands.push_back(
      {letter.source, broker::Ack{kSession, letter.channel, letter.position, letter.position, outcome}});
}

// ---- target queues that do not confirm ----

void DeadLetterPublisher::defer(QueueId target, LetterId id, bool repeated, Instant now) {
  if (leave_to_retry(target, id, repeated)) return;
  Backlog& backlog = backlog_of(target, now);
  if (backlog.due == kNever) backlog.due = now + backlog.delay;
  backlog.deferred.emplace(id, repeated);
  next_due_ = std::min(next_due_, backlog.due);
  if (backlog.is_stuck)
    to_set_aside_.push_back(id);
  else
    check_stuck(backlog, now);
}

DeadLetterPublisher::Backlog& DeadLetterPublisher::backlog_of(QueueId target, Instant now) {
  const auto [at, is_new] = backlogs_.try_emplace(target);
  if (is_new) at->second = {.delay = kBacklogDelayMin_ms, .stuck_at = now + kStuckAfter_ms};
  return at->second;
}

void DeadLetterPublisher::repeat_now(const ConfirmedPublisher::EndedPublishes& lost, Instant now) {
  for (const ConfirmedPublisher::EndedPublish& one : lost) {
    end_resend(one.queue, one.publish.tag);
    defer(one.queue, one.publish.tag, one.publish.redelivered, now);
    if (backlogs_.contains(one.queue)) backlogs_.at(one.queue).due = next_due_ = now;
  }
}

void DeadLetterPublisher::on_peer_reset(NodeId node, Instant now) {
  record_unconfirmed(once_publisher_.on_peer_reset(node));
  repeat_now(publisher_.on_peer_reset(node), now);
}

void DeadLetterPublisher::on_forwarded_lost(NodeId node, Instant now) {
  record_unconfirmed(once_publisher_.on_forwarded_lost(node));
  repeat_now(publisher_.on_forwarded_lost(node), now);
}

void DeadLetterPublisher::on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed, Instant now) {
  record_unconfirmed(once_publisher_.on_owner_changes(moves, missed, catalog_, self_.node));
  repeat_now(publisher_.on_owner_changes(moves, missed, catalog_, self_.node), now);
  for (const broker::OwnerChanged& move : moves) on_source_left(move.queue);
  for (auto& [id, letter] : letters_)
    letter.source_moved |= std::ranges::find(moves, letter.source.id, &broker::OwnerChanged::queue) != moves.end();
}

Instant DeadLetterPublisher::deadline() const {
  if (!retries_.empty()) return 0;
  const Instant sent_at = publisher_.first_unreported_at();
  return sent_at == kNever ? next_due_ : std::min(next_due_, sent_at + kStuckAfter_ms);
}

void DeadLetterPublisher::publish_due(Instant now, std::vector<AddressedCommand>& queue_commands) {
  send_retries(now, queue_commands);
  find_late_publishes(now);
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
    check_stuck(backlog, now);
    send_deferred(target, 1, now, queue_commands);
  }
  next_due_ = kNever;
  for (const auto& [target, backlog] : backlogs_) next_due_ = std::min(next_due_, backlog.due);
}

// Sends the oldest first. Nothing waits for a target queue that was deleted.
void DeadLetterPublisher::send_deferred(QueueId target, std::size_t count, Instant now,
                                        std::vector<AddressedCommand>& queue_commands) {
  const QueueDefinition* queue = catalog_.queue(target);
  if (queue != nullptr && queue->owner != self_.node && !catalog_.node_reachable(queue->owner)) return;
  const auto backlog = backlogs_.find(target);
  std::map<LetterId, bool>& waiting = backlog->second.deferred;
  if (queue == nullptr) waiting.merge(backlog->second.recalled);
  std::vector<std::tuple<QueueId, LetterId, bool>> moved;
  while (!waiting.empty() && (count != 0 || queue == nullptr)) {
    const auto [id, repeated] = *waiting.begin();
    const Letter& letter = letters_.at(id);
    const bool is_void =
        queue == nullptr || letter.source_moved || (letter.due && catalog_.queue(letter.source.id) == nullptr);
    if (!is_void && !may_leave(letter, backlog->second)) break;
    waiting.erase(waiting.begin());
    if (is_void) {
      queue == nullptr ? on_target_gone(target, id, queue_commands) : finish(id, false, queue_commands);
      continue;
    }
    if (!letter.message) {
      recall(id, target, repeated);
      --count;
      continue;
    }
    // The slot may have moved to another partition.
    const QueueDefinition& current = broker::current_partition(catalog_, *queue, *letters_.at(id).message);
    if (&current != queue) {
      moved.emplace_back(current.ref.id, id, repeated);
      continue;
    }
    send(id, *queue, repeated, now, queue_commands);
    --count;
  }
  if (queue == nullptr) backlogs_.erase(backlog);
  for (const auto& [partition, id, repeated] : moved) defer(partition, id, repeated, now);
}

}  // namespace warren::shard
