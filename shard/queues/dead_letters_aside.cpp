// How DeadLetterPublisher keeps the letters for a stuck target queue from holding up those for other queues.
#include <algorithm>
#include <ranges>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/dead_letter.hpp"
#include "broker/queue/fifo/dead_messages.hpp"
#include "shard/queues/dead_letter_publisher.hpp"

namespace warren::shard {

using broker::DeadMessages;

// ---- setting messages aside ----

// A paused node or a hung disk rejects nothing. Later letters for its queues wait in the backlog from now on.
void DeadLetterPublisher::find_late_publishes(Instant now) {
  publisher_.report_late(now - kStuckAfter_ms, [&](LetterId id, QueueId target) {
    if (letters_.at(id).due) return;
    to_set_aside_.push_back(id);
    Backlog& backlog = backlog_of(target, now);
    backlog.stuck_at = now;
    if (!backlog.is_stuck) check_stuck(backlog, now);
  });
}

void DeadLetterPublisher::check_stuck(Backlog& backlog, Instant now) {
  if (now < backlog.stuck_at) return;
  const bool was_stuck = std::exchange(backlog.is_stuck, true);
  for (const LetterId id : backlog.deferred | std::views::keys | std::views::reverse) {
    // A later call only repeats the newest requests, which may have failed for lack of memory.
    if (was_stuck && letters_.at(id).is_aside) return;
    to_set_aside_.push_back(id);
  }
}

void DeadLetterPublisher::ask_sources(const std::function<bool(const SourceRequest&)>& ask) {
  std::ranges::sort(to_set_aside_);
  for (const LetterId id : std::exchange(to_set_aside_, {})) set_aside(id, ask);
  bool is_any_lost = false;
  for (const LetterId id : std::exchange(to_recall_, {})) {
    const auto found = letters_.find(id);
    if (found == letters_.end() || found->second.source_moved) continue;
    Letter& letter = found->second;
    if (ask({SourceRequest::Kind::recall, letter.source, letter.position})) continue;
    aside_.erase({letter.source.id, letter.position});
    letter.source_moved = is_any_lost = true;
  }
  if (is_any_lost) drop_abandoned();
}

void DeadLetterPublisher::set_aside(LetterId id, const std::function<bool(const SourceRequest&)>& ask) {
  const auto found = letters_.find(id);
  if (found == letters_.end()) return;
  Letter& letter = found->second;
  if (letter.is_aside || letter.due || letter.source_moved) return;
  if (aside_bytes_.must_give_way(letter.vhost, thresholds_.dead_aside_bytes)) return;
  if (!ask({SourceRequest::Kind::set_aside, letter.source, letter.position})) return;
  letter.is_aside = true;
  aside_bytes_.add(letter.vhost, kAsideRecordBytes);
  // The other half of the limit stays free for the letters of healthy targets.
  if (kept_aside_bytes_ + letter.footprint_bytes <= thresholds_.dead_unconfirmed_bytes / 2) {
    kept_aside_bytes_ += letter.footprint_bytes;
    return;
  }
  letter.message = {};
  bytes_.remove(letter.vhost, letter.footprint_bytes);
  aside_[{letter.source.id, letter.position}] = id;
}

// ---- recalling them ----

// The recalls for one target have the same limits as the first publishes of one source queue.
std::size_t DeadLetterPublisher::resend_weight(const Letter& letter) {
  return std::max<std::size_t>(letter.footprint_bytes, DeadMessages::kSentBytesMax / DeadMessages::kSentMax);
}

bool DeadLetterPublisher::may_leave(const Letter& letter, const Backlog& backlog) {
  return letter.message ? backlog.recalled.empty() : backlog.resend_bytes < DeadMessages::kSentBytesMax;
}

void DeadLetterPublisher::recall(LetterId id, QueueId target, bool repeated) {
  Letter& letter = letters_.at(id);
  Backlog& backlog = backlogs_.at(target);
  backlog.recalled.emplace(id, repeated);
  backlog.resend_bytes += resend_weight(letter);
  letter.recalled_for.push_back(target);
  to_recall_.push_back(id);
}

void DeadLetterPublisher::repeat_recalls(QueueId source) {
  for (auto at = aside_.lower_bound({source, 0}); at != aside_.end() && at->first.first == source; ++at)
    if (!letters_.at(at->second).recalled_for.empty()) to_recall_.push_back(at->second);
}

void DeadLetterPublisher::publish_recalled(const broker::Delivery& dead, Instant now,
                                           std::vector<broker::AddressedCommand>& queue_commands) {
  const auto found = aside_.find({dead.queue.id, dead.position});
  if (found == aside_.end()) return;
  const LetterId id = found->second;
  Letter& letter = letters_.at(id);
  const std::size_t weight = resend_weight(letter);
  const auto reason = static_cast<broker::DeathReason>(dead.channel.number);
  const broker::MessageRef message = broker::make_dead_letter(*dead.message, letter.origin->queue_name, reason,
                                                              letter.origin->target, letter.died_at_s);
  // The letter may finish in this loop.
  for (const QueueId target : std::exchange(letter.recalled_for, {})) {
    const auto backlog = backlogs_.find(target);
    if (backlog == backlogs_.end()) continue;
    const auto recalled = backlog->second.recalled.extract(id);
    if (recalled.empty()) continue;
    const broker::QueueDefinition* queue = catalog_.queue(target);
    const broker::QueueDefinition* current =
        queue == nullptr ? nullptr : &broker::current_partition(catalog_, *queue, *message);
    if (queue != nullptr && current == queue) {
      backlog->second.resent.insert(id);
      publisher_.publish_unkept(
          self_, *queue,
          {.message = message, .redelivered = recalled.mapped(), .tag = id, .route = letters_.at(id).route}, now,
          queue_commands);
      continue;
    }
    backlog->second.resend_bytes -= weight;
    if (current != nullptr) {
      defer(current->ref.id, id, recalled.mapped(), now);
    } else {
      on_target_gone(target, id, queue_commands);
    }
    // No confirm will let the next letter go.
    send_deferred(target, 1, now, queue_commands);
  }
}

void DeadLetterPublisher::end_resend(QueueId target, LetterId id) {
  const auto backlog = backlogs_.find(target);
  if (backlog != backlogs_.end() && backlog->second.resent.erase(id) != 0)
    backlog->second.resend_bytes -= resend_weight(letters_.at(id));
}

// ---- losing their source ----

void DeadLetterPublisher::on_source_left(QueueId source) {
  auto at = aside_.lower_bound({source, 0});
  if (at == aside_.end() || at->first.first != source) return;
  std::size_t count = 0;
  for (; at != aside_.end() && at->first.first == source; at = aside_.erase(at), ++count)
    letters_.at(at->second).source_moved = true;
  // A queue that has moved sends these messages again.
  if (catalog_.queue(source) == nullptr)
    removals_.record(broker::RemovalReason::dead_letter_unconfirmed, source, count);
  drop_abandoned();
}

void DeadLetterPublisher::drop_abandoned() {
  std::vector<LetterId> dropped;
  const auto drop = [&](const auto& entry) {
    const Letter& letter = letters_.at(entry.first);
    if (letter.message || !letter.source_moved) return false;
    dropped.push_back(entry.first);
    return true;
  };
  for (auto& [target, backlog] : backlogs_) {
    std::erase_if(backlog.deferred, drop);
    const std::size_t first_recalled = dropped.size();
    std::erase_if(backlog.recalled, drop);
    for (const LetterId id : dropped | std::views::drop(first_recalled))
      backlog.resend_bytes -= resend_weight(letters_.at(id));
  }
  std::vector<broker::AddressedCommand> no_acks;
  for (const LetterId id : dropped) finish(id, false, no_acks);
}

}  // namespace warren::shard
